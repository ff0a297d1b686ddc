package node

import (
	"context"
	"errors"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

// source serves a running node's log to a damaged peer, in any role. It implements [copies.Source].
type source struct{ n *Node }

func (s source) Report(ctx context.Context) (copies.Report, error) {
	n := s.n
	var state core.State
	var voters *core.VoterSet
	var epochs []log.EpochStart
	var stands bool
	// The loop's own state is never older than a message that it has sent.
	err := n.loop.AskWithin(ctx, func(r *core.Replica) {
		state, voters, epochs = r.State(), r.VoterSet(), n.storage.Log().Epochs()
		self, listed := voters.Find(n.cfg.ID)
		isSelf := self.Key.Directory == n.cfg.Directory || self.Key.Directory == core.DirectoryID{}
		stands = listed && isSelf && state.Floor == core.Position{}
	})
	if err != nil {
		return copies.Report{}, err
	}
	report := copies.Report{
		Key: core.ReplicaKey{ID: n.cfg.ID, Directory: n.cfg.Directory}, Running: true, Leads: state.Role == core.Leader,
		Epoch: int32(state.Epoch), Least: copies.Position{End: int64(state.LogEnd), Epoch: int32(state.LastEpoch)},
		Observes: !stands, Voters: len(voters.Voters), Addresses: []string{n.addresses.Addr(state.Leader)},
		Rewrites: n.completer.rewrites.Load(),
	}
	for _, v := range voters.Voters {
		report.Addresses = append(report.Addresses, n.addresses.Likeliest(v.Key.ID))
	}
	for i, e := range epochs {
		span := copies.Span{Base: e.StartOffset, End: int64(state.LogEnd), Epoch: e.Epoch}
		if i+1 < len(epochs) {
			span.End = epochs[i+1].StartOffset
		}
		if span.Base < span.End {
			report.Spans = append(report.Spans, span)
		}
	}
	if state.Snapshot != core.NoSnapshot {
		report.Snapshots = []snapshot.ID{stored(state.Snapshot)}
	}
	if state.Floor != (core.Position{}) { // otherwise the log has all that was set aside
		names, err := n.fsys.List(n.logDir())
		if err != nil {
			return copies.Report{}, err
		}
		report.Aside = copies.AsideSegments(names)
	}
	return report, nil
}

func (s source) Batches(_ context.Context, from int64) ([]byte, error) {
	var span log.Span
	err := s.n.storage.Log().Check(&span, from, copies.ChunkBytes)
	if isCorrupt(err) {
		s.n.foundDamage(err)
	}
	return span.Bytes, err
}

func (s source) Chunk(_ context.Context, id snapshot.ID, position int64) ([]byte, error) {
	return copies.ReadChunk(s.n.fsys, s.n.logDir(), id, position)
}

func (s source) AsideChunk(_ context.Context, name string, position int64) ([]byte, error) {
	return copies.ReadAside(s.n.fsys, s.n.logDir(), name, position)
}

func (s source) Refresh(context.Context) error {
	n := s.n
	if n.cfg.CompleteSnapshot == nil {
		return errors.New("its snapshots are always complete")
	}
	if n.refreshing.CompareAndSwap(false, true) {
		n.completer.refresh <- struct{}{}
	}
	return nil
}

// refreshSnapshot takes a snapshot for a damaged peer.
func (c *completer) refreshSnapshot() error {
	n := c.n
	defer n.refreshing.Store(false)
	ctx, cancel := context.WithTimeout(n.group.Ctx, n.probeDelay())
	defer cancel()
	_, err := n.Snapshot(ctx)
	if errors.Is(err, context.DeadlineExceeded) && n.loop.State().HighWatermark < 0 {
		// The replica takes no snapshot before it has heard from a leader, and the damaged peers may be the majority that
		// a leader needs. A node that stops for a repair writes one of all that it has applied.
		cause := errors.New("a damaged peer needs a new snapshot, which takes a restart while there is no leader")
		n.damage.Store(&cause)
		n.loop.Resign()
		return nil
	}
	return err
}
