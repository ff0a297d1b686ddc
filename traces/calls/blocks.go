package calls

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/traces/internal/segments"
)

// Only the latest batches are remembered in full, so those of a node that lags far behind meet no others. This file compares them
// with a short form of four bytes. Each batch has its own, since a process may begin or end at any offset.

// A batch belongs to the block of its first offset. Its short form is its position in that block, followed by the top bits of its digest.
const (
	positionBits    = 10
	shortDigestBits = 32 - positionBits
)

// block holds the batches that begin in one range of offsets, as the first process with some key applied them.
type block struct {
	name    keyedOffset // its offset is the number of the block
	batches []uint32    // sorted
	at      position    // of the first one that was added
}

// blocks holds the latest blocks of a cluster.
type blocks struct {
	recent[keyedOffset, *block]
	// All blocks that were forgotten have numbers from forgottenFrom up to, but not including, forgottenEnd.
	forgottenFrom, forgottenEnd int64
}

// find returns a block, which may be new. It reports whether one with that name may have been forgotten.
func (t *blocks) find(name keyedOffset, at position) (_ *block, isForgotten bool) {
	if b, ok := t.get(name); ok {
		return b, false
	}
	isForgotten = t.forgottenFrom <= name.offset && name.offset < t.forgottenEnd
	if len(t.newer) == kept {
		for old := range t.older {
			if t.forgottenEnd == 0 {
				t.forgottenFrom = old.offset
			}
			t.forgottenFrom, t.forgottenEnd = min(t.forgottenFrom, old.offset), max(t.forgottenEnd, old.offset+1)
		}
	}
	b := &block{name: name, at: at}
	t.put(name, b)
	return b, isForgotten
}

// compareInBlock compares an applied batch with the short form for its offset, or adds that.
func (s *Stream) compareInBlock(it *segments.Item, n *node, digest uint64, at position) {
	base := it.Call.Base
	if name := (keyedOffset{base >> positionBits, n.key}); n.block == nil || n.block.name != name {
		var isForgotten bool
		if n.block, isForgotten = s.group(it).blocks.find(name, at); isForgotten && s.v.State.Undecided == "" {
			s.v.State.Undecided = fmt.Sprintf("the batch at offset %d in %s:%d lags too far behind to be compared: check the files of a shorter period",
				base, at.file, at.line)
		}
	}
	const spread = 0x9e3779b97f4a7c15
	b, place := n.block, uint32(base)<<shortDigestBits
	short := place | uint32(digest*spread>>(64-shortDigestBits))
	switch i, _ := slices.BinarySearch(b.batches, place); {
	case i == len(b.batches) || b.batches[i]>>shortDigestBits != place>>shortDigestBits:
		b.batches = slices.Insert(b.batches, i, short)
	case b.batches[i] != short && s.v.Violation == nil:
		s.v.reject(at, "StateIsReplay", "a different batch was applied at offset %d, in or after %s:%d", base, b.at.file, b.at.line)
	}
}
