package replicated

import (
	"cmp"
	"context"
	"iter"
	"net"
	"strconv"

	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
)

// This file has a node's reports about itself and the cluster. None waits for the state machine, so they work during a stall.

// Member is a voter.
type Member struct {
	ID   int
	Addr string
	// Directory is the id of the voter's directory. A node that joins with a new directory is another member, even
	// if it reuses an ID.
	Directory string
}

// Status is one node's view of the cluster. It may be out of date.
type Status struct {
	ID int
	// Directory is the id of this node's directory. The node votes if a Member has its ID and Directory.
	Directory string
	// Leader is -1 if none is known.
	Leader int
	// Epoch numbers the elections. At most one node leads in each, and a later leader has a higher one. See
	// [Node.ApplyAsLeader].
	Epoch  int
	Voters []Member
	// Applied is the log offset up to which this node's machine has applied commands.
	Applied int64
	// Trouble explains why the node has no leader or does not catch up, once that is known. It also reports a
	// machine that is stalled, a snapshot that has failed, why all recent writes or reads have timed out, and a voter that has
	// this node's id and address but another directory.
	Trouble string
}

// Status returns this node's view of the cluster.
func (n *Node) Status() Status {
	state := n.node.State()
	s := Status{
		ID: int(state.ID), Directory: metaprops.DirectoryID(n.cfg.Directory).String(), Leader: leaderOf(state), Applied: state.Applied,
		Epoch: int(state.Epoch), Trouble: cmp.Or(n.trouble(), n.callsTrouble(), n.formerSelfTrouble()),
	}
	for _, v := range driver.Voters(state.VoterSet.Voters) {
		s.Voters = append(s.Voters, memberOf(v))
	}
	return s
}

func memberOf(v log.Voter) Member {
	m := Member{ID: int(v.ID), Directory: metaprops.DirectoryID(v.Directory).String()}
	if len(v.Endpoints) > 0 {
		m.Addr = net.JoinHostPort(v.Endpoints[0].Host, strconv.Itoa(int(v.Endpoints[0].Port)))
	}
	return m
}

// Leaders yields the leader that this node knows, or -1, at once and then after each change, until the context ends
// or the node stops. It skips changes while the caller is busy. If it then yields the same leader again, that node's
// leadership was interrupted, and others may have led. Like Status it may be out of date, so two nodes can each be told that
// they lead: only [Node.ApplyAsLeader] rules out a write of the earlier one.
func (n *Node) Leaders(ctx context.Context) iter.Seq[int] {
	return func(yield func(int) bool) {
		goesOn := func() bool { return !n.node.Stopping() || n.node.MayWaitForVolume() }
		last := term{leader: -2} // unlike any term, so that the first is yielded
		for ctx.Err() == nil && goesOn() {
			leadership, now := n.observeLeader()
			staysWithoutLeader := now.leader == -1 && last.leader == -1
			if now != last && !staysWithoutLeader && !yield(now.leader) {
				return
			}
			last = now
			select {
			case <-leadership.Done():
			case <-ctx.Done():
			case <-n.node.Done():
			}
		}
	}
}

// Lag describes how far a voter's machine is behind.
type Lag struct {
	Member
	// Records is the number of committed log records that the machine has not applied, or -1 if Err is set.
	Records int64
	// Trouble is that of the voter's Status.
	Trouble string
	// Err is set if the voter did not answer within a request timeout.
	Err error
}

// Lags asks every voter how far its machine is behind what was committed before the call. It needs a leader, but
// waits for no machine.
func (n *Node) Lags(ctx context.Context) ([]Lag, error) {
	ctx, giveBack := borrow(ctx)
	defer giveBack()
	if err := n.awaitLog(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, n.requestTimeout())
	defer cancel()
	committed, voters := int64(n.node.State().HighWatermark), n.Status().Voters
	lags := make([]Lag, len(voters))
	for i, p := range n.askProgress(ctx, voters) {
		lags[i] = Lag{Member: voters[i], Records: max(0, committed-p.Applied), Trouble: p.Trouble, Err: p.err}
		if p.err != nil {
			lags[i].Records = -1
		}
	}
	return lags, nil
}

// trouble returns the most specific known reason why this node's calls may fail, or "".
func (n *Node) trouble() string {
	stall := n.machineTrouble()
	if impaired := n.node.now().Impairments(); stall != "" && len(impaired) > 0 {
		return impaired[0].Text + "; " + stall // a machine that waits for the node's disk is not at fault
	}
	cause, lag := cmp.Or(stall, n.node.Trouble()), n.lagTrouble()
	if cause != "" && lag != "" {
		return cause + "; " + lag
	}
	return cmp.Or(cause, lag, n.observerTrouble())
}

// observerTrouble reports a voter that is configured as an observer.
func (n *Node) observerTrouble() string {
	if v, ok := n.node.State().VoterSet.Find(n.cfg.ID); !n.observer || !ok || v.Key != n.key() {
		return ""
	}
	return "Config.Observer is set, but this node is a voter and still votes: Remove it to make it an observer"
}
