package replicated

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node"
)

// replica is the underlying node, which is replaced by a new one after each repair. It has the methods of [node.Node]
// that this package uses. During a repair they fail as at a node without a leader, so that their callers retry.
type replica struct {
	current atomic.Pointer[incarnation]
	// closing ends when the user closes the node, and ended when no further incarnation will start.
	closing context.Context
	close   context.CancelCauseFunc
	ended   chan struct{}
	err     error // set before ended is closed
	// damage describes the repair in progress, or is nil.
	damage atomic.Pointer[string]
}

// incarnation is one underlying node.
type incarnation struct {
	*node.Node
	replaced chan struct{}
}

func newReplica(first *node.Node) *replica {
	r := &replica{ended: make(chan struct{})}
	r.closing, r.close = context.WithCancelCause(context.Background())
	r.use(first)
	return r
}

func (r *replica) use(n *node.Node) {
	if before := r.current.Swap(&incarnation{n, make(chan struct{})}); before != nil {
		close(before.replaced)
	}
}

func (r *replica) now() *node.Node { return r.current.Load().Node }

// Done is closed when the replica has stopped for good.
func (r *replica) Done() <-chan struct{} { return r.ended }

// Err returns the failure that stopped the replica, or nil.
func (r *replica) Err() error {
	select {
	case <-r.ended:
		return r.err
	default:
		if n := r.now(); !n.NeedsRepair() {
			return n.Err()
		}
		return nil
	}
}

// Stopping reports whether the replica has begun to stop for good.
func (r *replica) Stopping() bool {
	select {
	case <-r.ended:
		return true
	default:
		n := r.now()
		return n.Stopping() && (!n.NeedsRepair() || r.closing.Err() != nil)
	}
}

// Close stops the replica, and ends any repair.
func (r *replica) Close() {
	r.close(ErrStopped)
	r.now().Close()
	<-r.ended
}

// Fail stops the replica with an error.
func (r *replica) Fail(err error) {
	r.close(err)
	r.now().Fail(err)
}

// State returns the state of the current node. During a repair, that has no leader.
func (r *replica) State() node.State {
	n := r.now()
	s := n.State()
	if n.NeedsRepair() {
		s.Role, s.Leader = core.Unattached, core.NoReplica
	}
	return s
}

// Trouble describes a repair in progress, or the trouble of the current node.
func (r *replica) Trouble() string {
	if text := r.damage.Load(); text != nil {
		return *text
	}
	return r.now().Trouble()
}

// again calls f with the current node, and with the next one if that has stopped for a repair.
func (r *replica) again(ctx context.Context, f func(*node.Node) error) error {
	for {
		n := r.current.Load()
		err := f(n.Node)
		if !errors.Is(err, ErrStopped) || !n.NeedsRepair() {
			return err
		}
		select {
		case <-n.replaced:
		case <-r.ended:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (r *replica) WaitApplied(ctx context.Context, offset int64) error {
	return r.again(ctx, func(n *node.Node) error { return n.WaitApplied(ctx, offset) })
}

func (r *replica) Snapshot(ctx context.Context) (end int64, err error) {
	err = r.again(ctx, func(n *node.Node) (err error) {
		end, err = n.Snapshot(ctx)
		return err
	})
	return end, err
}

func (r *replica) Leader() core.ReplicaID { return r.State().Leader }

func (r *replica) LeaderAddr() string { return r.now().LeaderAddr() }

func (r *replica) Network() node.Network { return r.now().Network() }

func (r *replica) StopWaitingForMachine() { r.now().StopWaitingForMachine() }

func (r *replica) Propose(ctx context.Context, records [][]byte) (int64, int32, error) {
	return r.now().Propose(ctx, records)
}

func (r *replica) Read(ctx context.Context) (int64, error) { return r.now().Read(ctx) }

func (r *replica) ReadIndex(ctx context.Context) (int64, error) { return r.now().ReadIndex(ctx) }

func (r *replica) CallLeader(ctx context.Context, request []byte) ([]byte, error) {
	return r.now().CallLeader(ctx, request)
}

func (r *replica) TransferLeadership(ctx context.Context, to core.ReplicaID) error {
	return r.now().TransferLeadership(ctx, to)
}

func (r *replica) AddVoter(ctx context.Context, v log.Voter) error { return r.now().AddVoter(ctx, v) }

func (r *replica) RemoveVoter(ctx context.Context, key core.ReplicaKey) error {
	return r.now().RemoveVoter(ctx, key)
}

func (r *replica) ForceRemoveVoter(ctx context.Context, key core.ReplicaKey) error {
	return r.now().ForceRemoveVoter(ctx, key)
}
