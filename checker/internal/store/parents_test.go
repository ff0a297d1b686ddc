package store

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestParentLogKeepsRefs stores and reads refs of all kinds, in memory and in a file.
func TestParentLogKeepsRefs(t *testing.T) {
	for _, onDisk := range []bool{false, true} {
		var l ParentLog
		defer l.Free()
		if onDisk {
			f, err := os.Create(filepath.Join(t.TempDir(), "log"))
			require.NoError(t, err)
			defer f.Close()
			l.File = &SpillFile{F: f}
		}
		r := rand.New(rand.NewPCG(1, 2))
		want := []Ref{MakeRef(Initial, 0), MakeRef(Initial, MaxEdge)}
		for len(want) < 300_000 {
			parent := want[len(want)-1].Parent()
			switch r.IntN(20) {
			case 0:
				parent = MakeOrdinal(r.IntN(3), r.IntN(MaxWorkers-1), r.Uint64N(MaxIndex))
			case 1:
				parent += Ordinal(r.IntN(300)) - 150
			case 2:
				parent++
			}
			edge := uint32(r.IntN(40))
			if r.IntN(100) == 0 {
				edge = uint32(r.IntN(MaxEdge + 1))
			}
			want = append(want, MakeRef(parent, edge))
		}
		for some := range slices.Chunk(want, 50) {
			l.AddSome(some, 1<<len(some)-1)
		}
		for i, ref := range want {
			if i%97 < 3 || i > len(want)-300 {
				got, err := l.At(uint64(i))
				require.NoError(t, err)
				require.Equal(t, ref, got, "ref %d", i)
			}
		}
		require.EqualValues(t, len(want), l.Used)
		assert.Less(t, l.size, int64(len(want)*5/2))
		if onDisk {
			require.NoError(t, l.File.F.Truncate(1000))
			_, err := l.At(5000)
			require.ErrorContains(t, err, "/log: ")
			_, err = l.File.F.WriteAt([]byte{1, 2, 3}, 500)
			require.NoError(t, err)
			require.NoError(t, l.File.F.Truncate(1<<20))
			_, err = l.At(100)
			require.ErrorContains(t, err, "/log: the 65")
			require.ErrorContains(t, err, "damaged")
		}
	}
	assert.Equal(t, Initial, MakeRef(Initial, 7).Parent())
	assert.NotEqual(t, Initial, MakeOrdinal(0, MaxWorkers-2, 1<<32-1), "no state may have the ordinal Initial")
}
