package maploop

import (
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// If a new release of Go fails this test, checks still work, but are slower and miss more ties in Go maps.
func TestAvailable(t *testing.T) { require.True(t, Available()) }

func firstKey(m map[string]int) (key string) {
	for key = range m {
		break
	}
	return key
}

func TestDrawsAndStarts(t *testing.T) {
	require.True(t, Available())
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	keys, m := []string{"c", "a", "b"}, map[string]int{}
	for _, key := range keys {
		m[key]++
	}
	w := NewWatch()
	for i := range 1000 { // at every position of the generator
		loops, slot := i%(MostSteered/DrawsOfLoop+1), i%len(keys)
		firsts := make([]string, loops)
		w.Steer(slot, loops*DrawsOfLoop)
		w.Begin()
		for j := range firsts {
			firsts[j] = firstKey(m)
		}
		isQuiet, draws := w.IsQuiet(), w.Draws()
		w.Release()
		require.Equal(t, loops == 0, isQuiet)
		require.Equal(t, loops*DrawsOfLoop, draws)
		for _, first := range firsts {
			require.Equal(t, keys[slot], first)
		}
	}
	for loops := 1; loops < 300; loops++ {
		w.Begin()
		for range loops {
			firstKey(m)
		}
		require.GreaterOrEqual(t, w.Draws(), DrawsOfLoop)
	}
}

// 1,000 random numbers all miss some slot less than once in 10^57 times.
func TestReleaseLeavesNoChangedNumber(t *testing.T) {
	require.True(t, Available())
	w := NewWatch()
	slots := map[uint64]bool{}
	for range 1000 {
		w.Steer(0, 4)
		w.Release()
		slots[rand.Uint64()%Slots] = true
	}
	require.Len(t, slots, Slots)
}
