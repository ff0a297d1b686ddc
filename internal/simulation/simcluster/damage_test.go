package simcluster

import (
	"path"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/impl/log"
)

func TestWhichCopiesCanReplaceDamagedBatches(t *testing.T) {
	segment := path.Join(logDir, "00000000000000000000.log")
	var batches [][]byte
	for offset, epoch := range []int32{1, 1, 2, 2} {
		batches = append(batches, log.AppendDataBatch(nil, int64(offset), epoch, [][]byte{{1}}, 0))
	}
	// without returns a disk on which the batches at some offsets are zeroed.
	without := func(offsets ...int) map[string][]byte {
		left := slices.Clone(batches)
		for _, offset := range offsets {
			left[offset] = make([]byte, len(left[offset]))
		}
		return map[string][]byte{segment: slices.Concat(left...)}
	}
	canReplace := func(first, second map[string][]byte) bool {
		a, b := new(Node), new(Node)
		return hasIntactCopy(map[*Node]map[string][]byte{a: without(), b: without()}, map[*Node]map[string][]byte{a: first, b: second})
	}
	assert.True(t, canReplace(without(0), without(1)), "the copies meet within an epoch")
	assert.True(t, canReplace(without(1, 2), without(0, 3)), "one copy spans the change of epoch")
	assert.False(t, canReplace(without(1), without(2)), "the copies meet only at the change of epoch")
	assert.False(t, canReplace(without(3), without(3)), "no copy has the last batch")
}
