package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/internal/node/leaderless"
)

// A voter set takes effect when it is appended. If most of its voters are down, it never commits, and no leader
// can be elected to undo it. The protocol allows such a change, so the node refuses it before the core sees it.

// ErrNoMajority means that a voter change was refused, because too few of the resulting voters are running.
var ErrNoMajority = errors.New("the change would leave no live majority")

// ForceTag is the tagged field of RemoveRaftVoter that requests [Node.ForceRemoveVoter]. Kafka ignores it.
const ForceTag = 0x71756f

// livenessCheck is how often the voters' fetches are examined while a change waits for a live majority.
const livenessCheck = 20 * time.Millisecond

// requireMajority waits, for at most a request timeout, until a majority of the voters that a change would leave is
// known to be live. It returns the voter set that it examined. It passes changes that the core refuses anyway.
//
// A voter is live if it has fetched recently and answers a probe now, or if it has sent a fetch since the call.
func (n *Node) requireMajority(ctx context.Context, in *core.Input) (*core.VoterSet, *OpError) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	began := n.loop.Now()
	probes := map[core.ReplicaKey]chan struct{}{} // closed when the voter has answered
	for {
		var set *core.VoterSet
		var after []core.Progress
		if err := n.loop.AskWithin(ctx, func(r *core.Replica) { set, after = r.VoterSet(), votersAfter(r, in, n.loop.Now()) }); err != nil {
			return nil, &OpError{Leader: core.NoReplica, Cause: err}
		}
		now := n.loop.Now()
		var all, down []core.ReplicaID
		for _, p := range after {
			all = append(all, p.Key.ID)
			recent := p.LastFetch != core.Never && now-p.LastFetch < n.coreCfg.FetchTimeout
			switch {
			case p.Key.ID == n.cfg.ID:
			case recent && p.Key == in.Voter.Key: // the core probes a new voter
			case recent && p.LastFetch > began+n.coreCfg.MaxFetchWait: // a parked fetch counts again when it ends
			case !recent:
				down = append(down, p.Key.ID)
			default:
				if probes[p.Key] == nil {
					probes[p.Key] = n.probeLive(ctx, p.Key)
				}
				select {
				case <-probes[p.Key]:
				default:
					down = append(down, p.Key.ID)
				}
			}
		}
		if after == nil || len(all)-len(down) > len(all)/2 {
			return set, nil
		}
		if now-began >= n.coreCfg.RequestTimeout {
			err := &OpError{Code: core.InvalidRequest, Leader: n.cfg.ID, Cause: ErrNoMajority, Reason: fmt.Sprintf(
				"%v: of the voters %s, %s are not fetching from the leader. Start them, or remove them first", ErrNoMajority, driver.IDs(all), driver.IDs(down))}
			if in.Kind == core.InputAddVoter {
				err.Code = core.RequestTimedOut // as for any new voter that is not ready
			}
			return nil, err
		}
		time.Sleep(min(livenessCheck, time.Duration(1+now-began)*time.Millisecond))
	}
}

// votersAfter returns the progress of the voters that a change would leave, or nil if the core refuses the change.
func votersAfter(r *core.Replica, in *core.Input, now core.Ticks) []core.Progress {
	voters, observers, leads := r.Describe(now)
	subject := func(p core.Progress) bool { return p.Key == in.Voter.Key }
	if !leads || !r.VoterSet().Dynamic() {
		return nil
	}
	if in.Kind == core.InputRemoveVoter {
		if len(voters) == 1 || !slices.ContainsFunc(voters, subject) {
			return nil
		}
		return slices.DeleteFunc(voters, subject)
	}
	i := slices.IndexFunc(observers, subject)
	if _, duplicate := r.VoterSet().Find(in.Voter.Key.ID); duplicate || i < 0 {
		return nil
	}
	return append(voters, observers[i])
}

// probeLive returns a channel that is closed when a voter has answered at its address, with its directory.
func (n *Node) probeLive(ctx context.Context, key core.ReplicaKey) chan struct{} {
	answered := make(chan struct{})
	go func() {
		p := leaderless.Peer{Key: key, Addr: n.addresses.Likeliest(key.ID)}
		if n.probePeer(ctx, &p) != nil {
			return
		}
		// Kafka's followers report neither their id nor their directory.
		if is := p.Says.Key; (is.ID == core.NoReplica || is.ID == key.ID) && (is.Directory == core.DirectoryID{} || is.Directory == key.Directory) {
			close(answered)
		}
	}()
	return answered
}
