package traces

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces/event"
)

// rejection alters the first event of a run for which change returns true, and returns the resulting report.
func rejection(t *testing.T, seed uint64, change func(e *event.Event) bool) (*Rejection, *event.Event) {
	t.Helper()
	all := read(t, generate(seed, three, 600, false))
	for _, events := range all {
		for i := range events {
			if e := copyEvent(&events[i]); change(e) {
				events[i] = *e
				res, err := Validate(write(all), Options{Run: three})
				require.NoError(t, err)
				require.Equal(t, Rejected, res.Verdict)
				t.Log("\n" + res.Rejection.Text())
				return res.Rejection, e
			}
		}
	}
	t.Fatal("no such event")
	return nil, nil
}

// TestReportValues checks that the report on an enabled action with a wrong value names no guard and no nearer
// action.
func TestReportValues(t *testing.T) {
	r, _ := rejection(t, 3, func(e *event.Event) bool {
		if e.Action != "Flush" || e.Seq < 20 {
			return false
		}
		e.State.Epoch++
		return true
	})
	require.Equal(t, "Flush was possible, but not with this effect", r.Why)
	require.Empty(t, r.Guard)
	require.Empty(t, r.Nearest)
	require.NotContains(t, r.Text(), "guard")
	require.NotContains(t, r.Text(), "nearest")
}

// The report names the guard that disabled an action, with its inputs.
func TestReportGuard(t *testing.T) {
	r, e := rejection(t, 3, func(e *event.Event) bool {
		if e.Action != "Flush" || e.State.Flushed != e.State.LogEnd {
			return false
		}
		e.Durable.LogEnd++
		return true
	})
	require.Equal(t, "FlushInRange", r.Guard)
	require.Contains(t, r.Why, r.GuardValues)
	require.Contains(t, r.GuardValues, "durable.logEnd")
	require.Contains(t, r.GuardValues, "log end")
	require.NotEmpty(t, r.Nearest)
	require.Equal(t, e.Seq, r.Seq)
}

// If only the action's name is wrong, the report states that.
func TestReportName(t *testing.T) {
	r, _ := rejection(t, 3, func(e *event.Event) bool {
		if e.Action != "Append" {
			return false
		}
		e.Action, e.Args.Count = "BecomeCandidate", 0
		return true
	})
	require.NotEmpty(t, r.Guard)
	require.NotContains(t, r.Text(), "1 differences")
	r, _ = rejection(t, 3, func(e *event.Event) bool {
		if e.Action != "Flush" {
			return false
		}
		e.Action = "HandleVoteRequest"
		return true
	})
	require.Equal(t, "the event cannot be a HandleVoteRequest", r.Why)
	require.Contains(t, r.Text(), "nearest enabled: Flush, which matches the event except for its name")
}

// TestReportUnnamed checks that the report on an unnamed event does not claim that a logged action was possible.
func TestReportUnnamed(t *testing.T) {
	r, _ := rejection(t, 3, func(e *event.Event) bool {
		if e.Action != "Flush" {
			return false
		}
		e.Action = ""
		e.State.Epoch += 100
		return true
	})
	require.Equal(t, "no action of the specification has this effect here", r.Why)
	require.NotEmpty(t, r.Nearest)
}

// recorded loads a recorded run from the repository.
func recorded(t *testing.T, name string) ([][]event.Event, *Run) {
	t.Helper()
	list, err := Recordings("recorded/" + name)
	require.NoError(t, err)
	require.Len(t, list, 1)
	return read(t, list[0].Inputs), list[0].Run
}

// The report names the event with a wrong correlation id, not the nodes that wait for it, and shows the message
// that was sent.
func TestReportCorrelation(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	blamed, changed := 0, 0
	for _, by := range []int32{1, -1, 9000} {
		for at := 100; at < 500; at += 40 {
			all, run := recorded(t, "seed-11")
			i := at
			for r := all[1][i].Recv; r == nil || !r.Response; r = all[1][i].Recv {
				i++
			}
			e := copyEvent(&all[1][i])
			was := e.Recv.Correlation
			e.Recv.Correlation += by
			all[1][i] = *e
			res, err := Validate(write(all), Options{Run: run})
			require.NoError(t, err)
			require.Equal(t, Rejected, res.Verdict)
			changed++
			r := res.Rejection
			if r.Node != e.Node.ID || r.Seq != e.Seq {
				t.Logf("by %d: %s", by, r.Text())
				continue
			}
			blamed++
			require.Contains(t, r.Unmatched, fmt.Sprintf("sent correlation %d (", was))
			require.Contains(t, r.Unmatched, fmt.Sprintf("the event names %d", e.Recv.Correlation))
			for _, p := range r.Waiting {
				require.NotEqual(t, r.Node, p.Node)
				require.Positive(t, p.Line)
				require.Contains(t, r.Text(), fmt.Sprintf("%s:%d", p.File, p.Line))
			}
		}
	}
	t.Logf("%d changed, %d blamed", changed, blamed)
	require.Equal(t, changed, blamed)
}

// TestReportRecords checks that records are printed as they appear in the file.
func TestReportRecords(t *testing.T) {
	r, e := rejection(t, 3, func(e *event.Event) bool {
		if e.Action != "Append" || e.Log.Appended[0].Count < 2 {
			return false
		}
		e.Log.Appended[0].Count--
		return true
	})
	epoch, n := e.State.Epoch, e.Log.Appended[0].Count
	require.Contains(t, r.Text(), fmt.Sprintf(`log.appended: specification [[%d,"Data",%d]], trace [[%d,"Data",%d]]`, epoch, n+1, epoch, n))
	r, _ = rejection(t, 3, func(e *event.Event) bool {
		if e.Action != "HandleFetchResponse" || len(e.Recv.Records) == 0 {
			return false
		}
		e.Recv.HighWatermark++
		return true
	})
	require.Contains(t, r.Received, `records [[`)
}

// TestReportDigest checks the reports on wrong digests. An event with two different digests contradicts itself.
// Other reports must not attribute a digest to the specification, which has none.
func TestReportDigest(t *testing.T) {
	for _, inLog := range []bool{true, false} {
		r, e := rejection(t, 3, func(e *event.Event) bool {
			if e.Action != "Append" {
				return false
			}
			if inLog {
				e.Log.Digest++
			} else {
				e.State.Digest++
			}
			return true
		})
		require.Contains(t, r.Why, "contradicts itself")
		require.Contains(t, r.Text(), fmt.Sprintf("digest: %016x in state, %016x in log", e.State.Digest, e.Log.Digest))
		require.NotContains(t, r.Text(), "specification")
	}
	r, _ := rejection(t, 3, func(e *event.Event) bool {
		if e.Action != "HandleFetchResponse" || e.Log == nil {
			return false
		}
		e.State.Digest++
		e.Log.Digest++
		return true
	})
	require.Regexp(t, `^the log's digest differs from the digest of the same records at node \d+ \(node:\d+\)$`, r.Why)
}
