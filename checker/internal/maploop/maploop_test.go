package maploop

import (
	"math/rand/v2"
	"runtime"
	"slices"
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
		// A thread that is preempted may start another, and draws numbers for it. That cannot happen in every attempt.
		attempt := func() (isUndisturbed bool) {
			firsts := make([]string, loops)
			w.Steer(slot, loops*DrawsOfLoop)
			w.Begin()
			for j := range firsts {
				firsts[j] = firstKey(m)
			}
			isQuiet, draws := w.IsQuiet(), w.Draws()
			w.Release()
			require.GreaterOrEqual(t, draws, loops*DrawsOfLoop, "a loop was not seen")
			if draws > loops*DrawsOfLoop {
				return false
			}
			require.Equal(t, loops == 0, isQuiet)
			require.Equal(t, slices.Repeat([]string{keys[slot]}, loops), firsts)
			return true
		}
		for attempts := 1; !attempt(); attempts++ {
			require.Less(t, attempts, 5, "%d loops always take too many numbers", loops)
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
