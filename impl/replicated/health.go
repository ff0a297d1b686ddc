package replicated

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
)

// Results come from the leader's machine, so the cluster would wait for it. A machine is stalled if it has not
// applied what was committed a fetch timeout ago. Its node then reports that, and hands the leadership to a voter
// whose machine has.
//
// For example, the high watermark was 500 two seconds ago, and is 900 now. A machine at offset 600 is only behind. One at 400 is
// stalled, and if its node leads, it hands over to the voter whose machine is furthest, provided that has reached 500.

// healthChecks is how often per fetch timeout the machine is checked. Checks are counted and not timed, so that a
// pause of the whole process is no stall.
const healthChecks = 20

// checksPerTrip is the number of checks between two measurements of the round trip, while the window limits commands.
const checksPerTrip = healthChecks / 4

// stallTimeout returns the fetch timeout, after which a node also suspects its leader.
func (n *Node) stallTimeout() time.Duration {
	return time.Duration(n.cfg.Core.WithTimes().FetchTimeout) * time.Millisecond
}

func (n *Node) requestTimeout() time.Duration {
	return time.Duration(n.cfg.Core.WithTimes().RequestTimeout) * time.Millisecond
}

// watch checks the machine until the node stops. It also does the node's other periodic work, which must go on during a stall.
func (n *Node) watch() {
	tick := time.NewTicker(max(n.stallTimeout()/healthChecks, time.Millisecond))
	defer tick.Stop()
	var committed [healthChecks]int64 // a ring: the highest high watermark at each check of the last fetch timeout
	var highest int64
	var nextHandOver time.Time
	var idle idleResults
	for i := 0; ; i = (i + 1) % healthChecks {
		select {
		case <-tick.C:
		case <-n.node.Done():
			return
		}
		n.maintain(i, &idle)
		s := n.node.State()
		due := committed[i]   // from a fetch timeout ago
		n.local.noteRefill(s) // a later query may find records that are not committed
		highest = max(highest, int64(s.HighWatermark))
		committed[i] = highest
		if s.Applied >= due {
			if n.stall.Swap(nil) != nil {
				n.log().Info("the state machine has caught up")
			}
			continue
		}
		n.reportStall(s.Applied, highest)
		if s.Role != core.Leader {
			n.node.StopWaitingForMachine() // so that these commands are retried at the leader
		} else if time.Now().After(nextHandOver) {
			n.handOver(due)
			nextHandOver = time.Now().Add(n.stallTimeout() / 4)
		}
	}
}

// maintain does the periodic work that is not about a stall. check counts from 0 in each fetch timeout.
func (n *Node) maintain(check int, idle *idleResults) {
	n.observeLeader() // a stalled machine is not notified
	n.endExplainedFailures()
	if check%checksPerTrip == 0 && n.window.Congested() {
		go n.measureTrip()
	}
	if check == 0 {
		n.releaseIdleResults(idle)
	}
}

// reportStall updates the explanation of a stall, and logs it once.
func (n *Node) reportStall(applied, committed int64) {
	why := fmt.Sprintf("the state machine is more than %v behind: it has applied the log up to offset %d of %d",
		n.stallTimeout(), applied, committed)
	if call := n.machine.Call(); call != "" {
		why += ", and is in a call of " + call
	}
	if n.stall.Swap(&why) == nil {
		n.log().Warn(why)
	}
}

// handOver transfers the leadership to the voter whose machine is furthest ahead, if that has reached an offset.
// If all machines are slow, the leader stays.
func (n *Node) handOver(offset int64) {
	ctx, cancel := context.WithTimeout(context.Background(), n.stallTimeout()/2)
	defer cancel()
	voters, to := n.Status().Voters, -1
	for i, p := range n.askProgress(ctx, voters) {
		if p.err == nil && voters[i].ID != int(n.cfg.ID) && p.Applied >= offset {
			to, offset = voters[i].ID, p.Applied
		}
	}
	if to < 0 {
		return
	}
	n.log().Warn("handing over the leadership, because the state machine is behind", "to", to)
	ctx, cancel = context.WithTimeout(context.Background(), 2*n.stallTimeout())
	defer cancel()
	if err := n.node.TransferLeadership(ctx, core.ReplicaID(to)); err != nil {
		n.log().Warn("cannot hand over the leadership", "to", to, "error", err)
	}
}

// machineTrouble explains a stall, or is empty.
func (n *Node) machineTrouble() string {
	if why := n.stall.Load(); why != nil {
		return *why
	}
	return ""
}

// progress is the response to kindProgress.
type progress struct {
	Directory string
	Applied   int64
	Trouble   string
	err       error // why there is no response
}

func (n *Node) progress() progress {
	s := n.Status()
	return progress{Directory: s.Directory, Applied: s.Applied, Trouble: s.Trouble}
}

// askProgress asks the voters at once for the progress of their machines.
func (n *Node) askProgress(ctx context.Context, voters []Member) []progress {
	all, own := make([]progress, len(voters)), n.progress()
	var asking sync.WaitGroup
	for i, v := range voters {
		if v.Directory == own.Directory {
			all[i] = own
			continue
		}
		asking.Go(func() {
			r, err := n.callNode(ctx, core.ReplicaID(v.ID), v.Addr, message{kind: kindProgress})
			switch {
			case err != nil:
			case r.kind != kindOK:
				err = errors.New(string(r.body))
			default:
				if err = json.Unmarshal(r.body, &all[i]); err == nil && all[i].Directory != v.Directory {
					err = fmt.Errorf("a node with another directory responds at %s", v.Addr)
				}
			}
			all[i].err = err
		})
	}
	asking.Wait()
	return all
}
