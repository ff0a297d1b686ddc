package replicated

import (
	"context"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/supervisor"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node"
)

// replica is the underlying node, which is replaced by a new one after each repair. It has the methods of [node.Node]
// that this package uses. During a repair they fail as at a node without a leader, so that their callers retry.
type replica struct{ *supervisor.Supervisor }

// now returns the current node, or the last one during a repair and after a stop.
func (r replica) now() *node.Node { return r.Node() }

// State returns the state of the current node. During a repair, or without its volume, that has no leader.
func (r replica) State() node.State {
	n := r.now()
	s := n.State()
	if n.NeedsRepair() || r.MayWaitForVolume() {
		s.Role, s.Leader = core.Unattached, core.NoReplica
	}
	return s
}

// Trouble describes a repair in progress, or the trouble of the current node.
func (r replica) Trouble() string {
	if text := r.Status().Impairment.Text; text != "" {
		return text
	}
	return r.now().Trouble()
}

// WaitApplied and Snapshot need no leader, so they wait for the end of a repair and go on at the next node.
func (r replica) WaitApplied(ctx context.Context, offset int64) error {
	return r.Again(ctx, func(n *node.Node) error { return n.WaitApplied(ctx, offset) })
}

func (r replica) Snapshot(ctx context.Context) (end int64, err error) {
	err = r.Again(ctx, func(n *node.Node) (err error) {
		end, err = n.Snapshot(ctx)
		return err
	})
	return end, err
}

func (r replica) Leader() core.ReplicaID { return r.State().Leader }

func (r replica) LeaderAddr() string { return r.now().LeaderAddr() }

func (r replica) Network() node.Network { return r.now().Network() }

func (r replica) StopWaitingForMachine() { r.now().StopWaitingForMachine() }

func (r replica) Propose(ctx context.Context, records [][]byte) (int64, int32, error) {
	return r.now().Propose(ctx, records)
}

func (r replica) Read(ctx context.Context) (int64, error) { return r.now().Read(ctx) }

func (r replica) ReadIndex(ctx context.Context) (int64, error) { return r.now().ReadIndex(ctx) }

func (r replica) TransferLeadership(ctx context.Context, to core.ReplicaID) error {
	return r.now().TransferLeadership(ctx, to)
}

func (r replica) AddVoter(ctx context.Context, v log.Voter) error { return r.now().AddVoter(ctx, v) }

func (r replica) RemoveVoter(ctx context.Context, key core.ReplicaKey) error {
	return r.now().RemoveVoter(ctx, key)
}

func (r replica) ForceRemoveVoter(ctx context.Context, key core.ReplicaKey) error {
	return r.now().ForceRemoveVoter(ctx, key)
}
