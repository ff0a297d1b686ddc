package explore

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
)

// colliding has only 16 distinct 64-bit fingerprints.
type colliding struct{ Spec[sample.GridState] }

func (colliding) Fingerprint(s *sample.GridState) uint64 {
	return store.HashBytes(store.BytesOf(s), 0)%16 + 1
}

func (colliding) tag(array store.Array, tags []uint32) {
	states := store.AsSlice[sample.GridState](array)
	for i := range states {
		tags[i] = store.TagOf(store.BytesOf(&states[i]))
	}
}

func TestTagsDistinguishCollidingStates(t *testing.T) {
	grid := NewGrid(sample.Grid{Side: 12})
	want, err := Run(grid, Options{KeepGoing: true})
	require.NoError(t, err)
	for bits, complete := range map[int]bool{64: false, 96: true} {
		r, err := Run(colliding{grid}, Options{KeepGoing: true, FingerprintBits: bits, SkipValidation: true})
		require.NoError(t, err)
		require.Equal(t, complete, r.Distinct == want.Distinct, "%d bits", bits)
	}
}

func TestLargeSearchesBecomeWide(t *testing.T) {
	relay := func() Spec[Tuple] {
		return Interned(&sample.Relay{Processes: 2, InFlight: 2, MaxSeq: 2, Budgets: [4]uint8{0, 1, 0, 1}})
	}
	want, err := Run(relay(), Options{KeepGoing: true})
	require.NoError(t, err)
	require.Zero(t, want.FingerprintBits)
	for expected, restarts := range map[uint64]int{0: 1, want.Distinct: 0} {
		var notes strings.Builder
		opt := Options{KeepGoing: true, largeFrom: want.Distinct / 2, ExpectedStates: expected, Notes: &notes, tableBits: 12}
		r, err := Run(relay(), opt)
		require.NoError(t, err)
		RequireSameSearch(t, want, r)
		require.Equal(t, 96, r.FingerprintBits)
		require.Less(t, r.Omission, want.Omission/1e9)
		require.Equal(t, restarts, strings.Count(notes.String(), "starting again"))
	}

	// A search resumes a 64-bit checkpoint, outgrows it and replaces it with a 96-bit checkpoint. The next search
	// resumes with 96 bits.
	dir := t.TempDir()
	for _, opt := range []Options{{MaxDepth: 2}, {Resume: dir, MaxDepth: want.Depth - 2, largeFrom: 100}, {Resume: dir}} {
		opt.KeepGoing, opt.Checkpoint, opt.CheckpointEvery = true, dir, 1<<62
		r, err := Run(relay(), opt)
		require.NoError(t, err)
		require.Equal(t, opt.Resume != "", r.FingerprintBits == 96)
		if opt.MaxDepth == 0 {
			RequireSameSearch(t, want, r)
		}
	}
	_, err = Run(relay(), Options{FingerprintBits: 96, Mem: 1 << 30})
	require.ErrorContains(t, err, "memory budget")
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) { clear(b); return len(b), nil }

// A worker can number more than 2^32 states, and can still rebuild the paths to them.
func TestWorkerNumbersMoreThan32Bits(t *testing.T) {
	if testing.Short() {
		t.Skip("the index of the log takes 128 MB")
	}
	const used = 1<<32 - 256
	s, err := newSearch(Erase(NewGrid(sample.Grid{Side: 40})), Options{Workers: 1, KeepGoing: true}, nil)
	require.NoError(t, err)
	defer s.free()
	head, _ := binary.Append(nil, binary.LittleEndian, []uint64{used, 0, 0, used / 256, 0})
	require.NoError(t, s.log(0).Restore(bufio.NewReader(io.MultiReader(bytes.NewReader(head), zeros{}))))
	more, err := s.begin()
	for more && s.distinct() < used+600 {
		require.NoError(t, err)
		require.NoError(t, s.expandLevel())
		more, err = s.nextLevel()
	}
	require.Greater(t, s.distinct(), uint64(1<<32))
	for index := s.distinct() - s.width; index < s.distinct(); index++ {
		ref, err := s.refOf(store.MakeOrdinal(0, 0, index))
		require.NoError(t, err)
		trace, err := s.Trace(ref)
		require.NoError(t, err)
		require.Len(t, trace, s.depth)
	}
}

func TestLargeSearchWithAMemoryBudgetWarnsOfItsWidth(t *testing.T) {
	for largeFrom, warnings := range map[uint64]int{100: 1, 1 << 20: 0} {
		r, err := Run(NewGrid(sample.Grid{Side: 12}), Options{KeepGoing: true, Mem: 1 << 26, Dir: t.TempDir(), largeFrom: largeFrom})
		require.NoError(t, err)
		require.Len(t, r.Warnings, warnings)
	}
}

// Among 2^32 states there are 2^63 pairs, of which one in 2^64 collides.
func TestOmissionsCountEachPairOnce(t *testing.T) {
	require.InDelta(t, 0.5, Omissions(1<<32), 1e-9)
}
