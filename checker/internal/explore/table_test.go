package explore

import (
	"math/bits"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/store"
)

// TestTableGrowsWhileInserting has goroutines insert overlapping sets into a
// table that starts too small: each fingerprint must be new exactly once.
func TestTableGrowsWhileInserting(t *testing.T) {
	for _, goroutines := range []int{1, 2, 8} {
		const each, step = 940 * ringSize, 20_000
		table := store.NewTable(1 << 12)
		var handles []*store.Handle
		for range goroutines {
			handles = append(handles, table.Handle())
		}
		var fresh atomic.Int64
		var wg sync.WaitGroup
		for g, h := range handles {
			wg.Go(func() {
				for i := 0; i < each; i += ringSize {
					var batch [ringSize]uint64
					for k := range batch {
						batch[k] = store.Mix(uint64(g*step+i+k)+1, store.HashK2) | 1
					}
					fresh.Add(int64(bits.OnesCount64(table.Insert(h, batch[:]))))
				}
			})
		}
		wg.Wait()
		want := int64((goroutines-1)*step + each)
		assert.Equal(t, want, fresh.Load(), "%d goroutines", goroutines)
		assert.Greater(t, len(table.Slots), int(want), "the table must not be more than full")
		used := 0
		for _, key := range table.Slots {
			if key != 0 {
				used++
			}
		}
		assert.Equal(t, int(want), used)
		table.Free()
	}
}

// TestWorkersInsertTheSameAtOnce repeatedly starts several goroutines that insert the same fingerprints at the same
// time, into a table that soon has to grow.
func TestWorkersInsertTheSameAtOnce(t *testing.T) {
	const goroutines, each = 4, 8192
	for round := range 60 {
		table := store.NewTable(1 << 12)
		var fresh, ready atomic.Int64
		var wg sync.WaitGroup
		for range goroutines {
			h := table.Handle()
			wg.Go(func() {
				for ready.Add(1); ready.Load() < goroutines; {
					runtime.Gosched()
				}
				var batch [ringSize]uint64
				for i := 0; i < each; i += ringSize {
					for k := range batch {
						batch[k] = store.Mix(uint64(round*each+i+k)+1, store.HashK2) | 1
					}
					fresh.Add(int64(bits.OnesCount64(table.Insert(h, batch[:]))))
				}
			})
		}
		wg.Wait()
		table.Free()
		require.EqualValues(t, each, fresh.Load(), "round %d", round)
	}
}

// Flipping any bit of the input changes the hash, for inputs of several sizes.
func TestHashCoversEveryByte(t *testing.T) {
	seen := map[uint64]bool{}
	for size := range 100 {
		content := make([]byte, size)
		for seed := range uint64(4) {
			h := store.HashBytes(content, seed)
			assert.False(t, seen[h], "size %d seed %d", size, seed)
			seen[h] = true
			for bit := range 8 * size {
				content[bit/8] ^= 1 << (bit % 8)
				h := store.HashBytes(content, seed)
				assert.False(t, seen[h], "size %d seed %d bit %d", size, seed, bit)
				seen[h] = true
				content[bit/8] ^= 1 << (bit % 8)
			}
		}
	}
}

// keysOf returns all keys of a table in ascending order.
func keysOf(t *store.Table) []uint64 {
	return slices.DeleteFunc(slices.Sorted(slices.Values(t.Slots)), func(key uint64) bool { return key == 0 })
}
