package store

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestTableGrowsInPlace grows tables with several key distributions by several factors. No key may be lost, and a
// lookup must still find each key.
func TestTableGrowsInPlace(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	kinds := map[string]func(i int) uint64{
		"even":       func(int) uint64 { return r.Uint64() | 1 },
		"ascending":  func(i int) uint64 { return uint64(i + 1) },
		"at the end": func(i int) uint64 { return ^uint64(i) },
		"in lumps":   func(i int) uint64 { return uint64(i%5)<<61 | uint64(i+1) },
		"both ends":  func(i int) uint64 { return uint64(i)<<63 | uint64(i+1)<<32 ^ -uint64(i&1) },
	}
	sizes, percents, share := []int{MinSlots, 5000, 3 * GrowPart}, []int{101, 125, 150, 200, 400}, maxLoadLarge
	if testing.Short() {
		sizes, percents, share = []int{5000, 3 * GrowPart}, []int{125, 400}, maxLoadLarge/8
	}
	for name, key := range kinds {
		for _, n := range sizes {
			share := share
			if name == "even" {
				share = maxLoadLarge
			} else if n > 10_000 {
				continue // these keys collide so often that a large table would be slow
			}
			for _, percent := range percents {
				t.Run(fmt.Sprintf("%s/%d/%d%%", name, n, percent), func(t *testing.T) {
					table := NewTable(n)
					defer table.Free()
					for range 3 {
						table.Handle()
					}
					var want []uint64
					for i := range n / 100 * share {
						if k := key(i); table.Add(k) {
							want = append(want, k)
						}
					}
					slices.Sort(want)
					table.GrowTo(n * percent / 100)
					require.Equal(t, want, keysOf(table))
					for _, k := range want {
						if table.Add(k) {
							t.Fatalf("%x is not found by a lookup", k)
						}
					}
					assert.Len(t, keysOf(table), len(want))
				})
			}
		}
	}
}

func TestScrambleIsABijection(t *testing.T) {
	const inverse = 0xf1de83e19937733d
	var n uint64 = inverse
	require.EqualValues(t, 1, n*Spread)
	r := rand.New(rand.NewPCG(3, 4))
	for range 1000 {
		fp := r.Uint64()
		back := Scramble(fp) * n
		require.Equal(t, fp, back^back>>32)
	}
	assert.Zero(t, Scramble(0))
}

// keysOf returns all keys of a table in ascending order.
func keysOf(t *Table) []uint64 {
	return slices.DeleteFunc(slices.Sorted(slices.Values(t.Slots)), func(key uint64) bool { return key == 0 })
}
