package node

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/loop"
)

// Removed reports whether the node has learned since its start that it was removed from the voters, and has not rejoined.
// An addition that was undone before its commit is no removal.
func (n *Node) Removed() bool { return n.removed.Load() }

// isIn reports whether a voter set has this node with its present directory.
func (n *Node) isIn(set *core.VoterSet) bool {
	v, ok := set.Find(n.cfg.ID)
	return ok && v.Key.Directory == n.cfg.Directory
}

// storedSpan returns the span with which the log's voter sets ended at the start, or nil if the last lacks this node.
func (n *Node) storedSpan() (span *voterSpan) {
	for _, set := range n.storage.Disk().VoterSets {
		if n.isIn(&set) {
			span = span.with(set.Offset)
		} else {
			span = nil
		}
	}
	return span
}

// noteRemoval records whether a new voter set removes this node.
func (n *Node) noteRemoval(set *core.VoterSet) {
	if n.isIn(set) {
		n.votesAt = n.votesAt.with(set.Offset)
		n.removed.Store(false)
	} else if n.votesAt != nil {
		before := *n.loop.State()
		before.Committed = max(before.Committed, n.storage.Disk().Committed) // as saved before the start
		n.removed.Store(n.votesAt.endsByRemoval(set.Offset, before))
		n.votesAt = nil
		if n.cfg.JoinOnce && n.removed.Load() {
			n.group.Log().Info("removed from the voters: this node stays an observer until it restarts", "node", int(n.cfg.ID))
		}
	}
}

// voterSpan has the offsets of the first and the latest of consecutive voter sets that contain a node.
type voterSpan struct{ first, latest core.Offset }

// with adds the next such set to s, which may be nil.
func (s *voterSpan) with(offset core.Offset) *voterSpan {
	if s == nil {
		return &voterSpan{offset, offset}
	}
	return &voterSpan{min(s.first, offset), offset}
}

// endsByRemoval reports whether the node was removed, given the offset of the next set, which lacks it, and its state before
// that. Otherwise its addition was undone: by a truncation, or by a snapshot that replaced uncommitted records.
func (s *voterSpan) endsByRemoval(next core.Offset, before loop.State) bool {
	// A snapshot that ends in the log's last epoch has the same history, since one leader wrote both.
	continuesLog := before.Fetching == core.NoSnapshot || before.Fetching.Epoch == before.LastEpoch
	// A leader changes the voters only after the previous change is committed.
	wasCommitted := s.first < max(before.Committed, before.Snapshot.End, s.latest)
	return next > s.latest && (wasCommitted || continuesLog)
}
