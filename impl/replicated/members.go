package replicated

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math"
	"net"
	"path"
	"strconv"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
)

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
	// machine that is stalled, a snapshot that has failed, and why all recent writes or reads have timed out.
	Trouble string
}

// Status returns this node's view of the cluster.
func (n *Node) Status() Status {
	state := n.node.State()
	s := Status{
		ID: int(state.ID), Directory: metaprops.DirectoryID(n.cfg.Directory).String(), Leader: leaderOf(state), Applied: state.Applied,
		Epoch: int(state.Epoch), Trouble: cmp.Or(n.trouble(), n.callsTrouble()),
	}
	for _, v := range driver.Voters(state.VoterSet.Voters) {
		m := Member{ID: int(v.ID), Directory: metaprops.DirectoryID(v.Directory).String()}
		if len(v.Endpoints) > 0 {
			m.Addr = net.JoinHostPort(v.Endpoints[0].Host, strconv.Itoa(int(v.Endpoints[0].Port)))
		}
		s.Voters = append(s.Voters, m)
	}
	return s
}

// Leaders yields the leader that this node knows, or -1, at once and then after each change, until the context ends
// or the node stops. It skips changes while the caller is busy. If it then yields the same leader again, that node's
// leadership was interrupted, and others may have led. Like Status it may be out of date, so two nodes can each be told that
// they lead: only [Node.ApplyAsLeader] rules out a write of the earlier one.
func (n *Node) Leaders(ctx context.Context) iter.Seq[int] {
	return func(yield func(int) bool) {
		goesOn := func() bool { return !n.node.Stopping() || n.node.MayWaitForVolume() }
		for last := (term{leader: -2}); ctx.Err() == nil && goesOn(); {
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
		lags[i] = (Lag{voters[i], max(0, committed-p.Applied), p.Trouble, p.err})
		if p.err != nil {
			lags[i].Records = -1
		}
	}
	return lags, nil
}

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

// change is the subject of a request about membership or leadership.
type change struct {
	ID        core.ReplicaID
	Directory core.DirectoryID
	Addr      string
	Force     bool
}

func (n *Node) change(ctx context.Context, k kind, c change) error {
	ctx, giveBack := borrow(ctx)
	defer giveBack()
	body, _ := json.Marshal(c) // strings and numbers cannot fail
	_, err := n.do(ctx, message{kind: k, body: body})
	return err
}

// changeVoters calls change, and then waits until this node's Status shows the result.
func (n *Node) changeVoters(ctx context.Context, k kind, c change) error {
	if err := n.change(ctx, k, c); err != nil {
		return err
	}
	if err := n.awaitLog(ctx); err != nil {
		return fmt.Errorf("the change is committed, but this node has not caught up with it (%w): %w", ErrUnknown, err)
	}
	return nil
}

func (n *Node) join(ctx context.Context) error {
	if err := n.catchUp(ctx); err != nil {
		return fmt.Errorf("catch up with the cluster: %w", err)
	}
	if err := n.changeVoters(ctx, kindAdd, change{ID: n.cfg.ID, Directory: n.cfg.Directory, Addr: n.cfg.Advertised}); err != nil {
		return fmt.Errorf("become a voter: %w", err)
	}
	fsys := fileSystem(&n.cfg)
	if err := fsys.Remove(path.Join(n.cfg.Dir, joiningFile)); err != nil {
		return err
	}
	return fsys.SyncDir(n.cfg.Dir)
}

// Remove removes a voter, which may be down, the leader or this node. It succeeds if the id is not a
// voter's. A removed node that keeps running is an observer. The error is ErrNoMajority if most of the
// remaining voters are down: remove those first.
func (n *Node) Remove(ctx context.Context, id int) error { return n.remove(ctx, id, false) }

// ForceRemove is [Node.Remove] even if most of the remaining voters are down. The cluster then stops until they
// return, and the call fails with ErrUnknown if its context ends before that.
func (n *Node) ForceRemove(ctx context.Context, id int) error { return n.remove(ctx, id, true) }

func (n *Node) remove(ctx context.Context, id int, force bool) error {
	if id < 0 || id > math.MaxInt32 {
		return fmt.Errorf("%d is not a node id", id)
	}
	// The request names the directory, so that a retry cannot remove a node that has joined with the id since.
	var state node.State
	if err := n.awaitLog(ctx); err != nil {
		return err
	}
	if err := n.await(ctx, "an earlier voter change", func(s node.State) bool { state = s; return s.VoterSet.Offset < s.HighWatermark }); err != nil {
		return err
	}
	v, isVoter := state.VoterSet.Find(core.ReplicaID(id))
	if !isVoter {
		return nil
	}
	return n.changeVoters(ctx, kindRemove, change{ID: v.Key.ID, Directory: v.Key.Directory, Force: force})
}

// Leave removes this node from the voters, and closes it. Its directory may then be deleted. If the removal fails,
// for example with ErrNoMajority, the node keeps running. Leave never removes another node that has this one's id.
//
// It waits at most two seconds for a busy machine, and then succeeds. Call [Node.Close] too, before you close the machine's storage.
func (n *Node) Leave(ctx context.Context) error {
	if err := n.changeVoters(ctx, kindRemove, change{ID: n.cfg.ID, Directory: n.cfg.Directory}); err != nil {
		return err
	}
	return n.closeWithin(ctx)
}

// TransferLeadership makes a voter the leader. Commands pause until it has caught up and is elected.
func (n *Node) TransferLeadership(ctx context.Context, id int) error {
	if id < 0 || id > math.MaxInt32 {
		return fmt.Errorf("%d is not a node id", id)
	}
	return n.change(ctx, kindTransfer, change{ID: core.ReplicaID(id)})
}

// serveChange makes one attempt at a change. A change that is already in effect succeeds.
func (n *Node) serveChange(ctx context.Context, k kind, c change) message {
	if _, err := n.node.ReadIndex(ctx); err != nil { // a deposed leader's voter set may be out of date
		return response(nil, err)
	}
	s := n.node.State()
	v, isVoter := s.VoterSet.Find(c.ID)
	switch {
	case s.Role != core.Leader || s.VoterSet.Offset >= s.HighWatermark:
		return failure(kindRetry, "an earlier voter change is not committed yet")
	case k == kindTransfer && !isVoter:
		return failure(kindRefused, "node %d is not a voter, so it cannot lead", c.ID)
	case k == kindTransfer:
		err := n.node.TransferLeadership(ctx, c.ID)
		if op := (*node.OpError)(nil); errors.As(err, &op) && op.Code == core.RequestTimedOut && op.Leader == n.cfg.ID {
			return failure(kindRefused, "transfer to node %d: %s", c.ID, op.Reason) // each attempt pauses the commands
		}
		return response(nil, err)
	case k == kindRemove && c.Directory != core.DirectoryID{} && v.Key.Directory != c.Directory: // already removed
	case k == kindRemove && isVoter && len(s.VoterSet.Voters) == 1:
		return failure(kindRefused, "node %d is the only voter, so it cannot be removed", c.ID)
	case k == kindRemove && isVoter && c.Force:
		return response(nil, n.node.ForceRemoveVoter(ctx, v.Key))
	case k == kindRemove && isVoter:
		return response(nil, n.node.RemoveVoter(ctx, v.Key))
	case k == kindAdd && !isVoter:
		return response(nil, n.node.AddVoter(ctx, voter(&n.cfg, c.ID, c.Directory, c.Addr)))
	case k == kindAdd && v.Key.Directory != c.Directory:
		return failure(kindRefused, "id %d belongs to a voter with another directory: choose another id, or Remove that voter", c.ID)
	}
	return message{kind: kindOK}
}
