package calls

import "github.com/quorate/quorate/traces/internal/segments"

// Only the latest batches are remembered, so those of a node that lags far behind meet no others. This file compares them in blocks,
// of which as many are remembered.

// blockOffsets is the length of a block. A batch belongs to the block of its first offset.
const blockOffsets = 1 << 10

// block is the consecutive batches that a process has applied in one block.
type block struct {
	number, end int64
	digest      uint64
	hasFirst    bool // the process has also applied the batch before them, or they begin the log
}

// addToBlock adds an applied batch to its block. If that completes the block before, it compares that one.
func (s *Stream) addToBlock(it *segments.Item, n *node, digest uint64, at position) {
	b, e := &n.block, it.Call
	number, follows := e.Base/blockOffsets, e.Base == b.end
	if follows && number > b.number && b.hasFirst {
		s.compareBlock(it, n, at)
	}
	if !follows || number != b.number || e.Base == 0 {
		*b = block{number: number, hasFirst: follows}
	}
	const prime = 0x100000001b3
	b.digest, b.end = b.digest*prime+digest, e.End
}

func (s *Stream) compareBlock(it *segments.Item, n *node, at position) {
	blocks, b := &s.group(it).blocks, &n.block
	first, found := blocks.get(b.number, n.key)
	if found != withSameKey {
		blocks.put(b.number, report{digest: b.digest, key: n.key, process: n.process, at: at})
	} else if first.digest != b.digest && s.v.Violation == nil {
		s.v.reject(at, "StateIsReplay", "different batches were applied between the offsets %d and %d in %s:%d",
			b.number*blockOffsets, b.end, first.at.file, first.at.line)
	}
}
