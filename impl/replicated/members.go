package replicated

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// Changes of the voters and of the leader. Like commands, they are retried until they have a final response, but they have no
// session. Instead each names its goal, such as "this id and directory is a voter", and succeeds if that holds already. A
// repetition is thus harmless.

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

// join makes this node a voter once it has caught up, and then removes the file that would make the next Open try again.
func (n *Node) join(ctx context.Context) error {
	if err := n.barrier(ctx); err != nil {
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
	isSettled := func(s node.State) bool {
		state = s
		return s.VoterSet.Offset < s.HighWatermark
	}
	if err := n.await(ctx, "an earlier voter change", isSettled); err != nil {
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
	if s.Role != core.Leader || s.VoterSet.Offset >= s.HighWatermark {
		return failure(kindRetry, "an earlier voter change is not committed yet")
	}
	switch k {
	case kindTransfer:
		return n.serveTransfer(ctx, s.VoterSet, c)
	case kindRemove:
		return n.serveRemove(ctx, s.VoterSet, c)
	}
	return n.serveAdd(ctx, s.VoterSet, c)
}

func (n *Node) serveTransfer(ctx context.Context, voters *core.VoterSet, c change) message {
	if _, isVoter := voters.Find(c.ID); !isVoter {
		return failure(kindRefused, "node %d is not a voter, so it cannot lead", c.ID)
	}
	err := n.node.TransferLeadership(ctx, c.ID)
	if op, ok := errors.AsType[*node.OpError](err); ok && op.Code == core.RequestTimedOut && op.Leader == n.cfg.ID {
		return failure(kindRefused, "transfer to node %d: %s", c.ID, op.Reason) // no retry, since each attempt pauses the commands
	}
	return response(nil, err)
}

func (n *Node) serveRemove(ctx context.Context, voters *core.VoterSet, c change) message {
	v, isVoter := voters.Find(c.ID)
	isAnotherDisk := c.Directory != core.DirectoryID{} && v.Key.Directory != c.Directory
	switch {
	case !isVoter || isAnotherDisk: // already removed
		return message{kind: kindOK}
	case len(voters.Voters) == 1:
		return failure(kindRefused, "node %d is the only voter, so it cannot be removed", c.ID)
	case c.Force:
		return response(nil, n.node.ForceRemoveVoter(ctx, v.Key))
	}
	return response(nil, n.node.RemoveVoter(ctx, v.Key))
}

func (n *Node) serveAdd(ctx context.Context, voters *core.VoterSet, c change) message {
	switch v, isVoter := voters.Find(c.ID); {
	case !isVoter:
		return response(nil, n.node.AddVoter(ctx, voter(&n.cfg, c.ID, c.Directory, c.Addr)))
	case v.Key.Directory != c.Directory:
		return failure(kindRefused, "id %d belongs to a voter with another directory: choose another id, or Remove that voter", c.ID)
	}
	return message{kind: kindOK} // already added
}
