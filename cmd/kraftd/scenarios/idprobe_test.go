package scenarios

import (
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/traces/history"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// idProbe records the nodes' responses to cluster id queries, with their times.
type idProbe struct {
	t     *testing.T
	began time.Time
	mu    sync.Mutex
	h     history.Objects
}

func newIDProbe(t *testing.T) *idProbe {
	return &idProbe{t: t, began: time.Now(), h: history.Objects{Object: history.ClusterID, Header: history.Header{Run: t.Name(), Clock: "ns"}}}
}

func (a *idProbe) now() int64 { return int64(time.Since(a.began)) }

// knows queries node i of a quorum once, and returns its cluster id. It returns false if the node was unreachable.
func (a *idProbe) knows(q *quorum, i int) (string, bool) {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.EndpointType = 2 // controllers
	call := a.now()
	r, err := ask[*kmsg.DescribeClusterResponse](a.t, q.addrs[i], req)
	if err != nil || r.ErrorCode != 0 {
		return "", false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.h.Ops = append(a.h.Ops, linear.ObjectOp{
		Client: int32(i + 1), Key: fmt.Sprint("node ", i+1), Call: call, Return: a.now(), Reads: true, Input: &linear.ClusterIDOp{ID: r.ClusterID},
	})
	return r.ClusterID, true
}

// learns queries all nodes of a quorum concurrently and repeatedly, until each has reported a cluster id three
// times.
func (a *idProbe) learns(q *quorum) {
	var wg sync.WaitGroup
	for i := range q.addrs {
		wg.Go(func() {
			for answers, until := 0, time.Now().Add(time.Minute); answers < 3 && time.Now().Before(until); time.Sleep(5 * time.Millisecond) {
				if id, ok := a.knows(q, i); ok && id != "" {
					answers++
				}
			}
		})
	}
	wg.Wait()
}

// check validates the responses against a model in which each node learns id at an unknown time and never forgets
// it. Set CLUSTER_ID_HISTORY to a file name to save the responses.
func (a *idProbe) check(q *quorum, id string) {
	for i := range q.addrs {
		a.h.Ops = append(a.h.Ops, linear.ObjectOp{
			Key: fmt.Sprint("node ", i+1), Return: a.now(), Outcome: linear.Unknown, Input: &linear.ClusterIDOp{Set: true, ID: id},
		})
	}
	if to := os.Getenv("CLUSTER_ID_HISTORY"); to != "" {
		f, err := os.Create(to)
		require.NoError(a.t, err)
		require.NoError(a.t, a.h.Write(f))
		require.NoError(a.t, f.Close())
	}
	res, err := a.h.Check(linear.Limits{}, "")
	require.NoError(a.t, err)
	require.Equal(a.t, linear.Linearizable, res.Verdict, "%s %+v", res.Reason, res.Violation)
	answers := make(map[string]int)
	for _, op := range a.h.Ops {
		if op.Input.(*linear.ClusterIDOp).ID == id && op.Reads {
			answers[op.Key]++
		}
	}
	require.Len(a.t, answers, len(q.addrs), "each said what it knows")
}
