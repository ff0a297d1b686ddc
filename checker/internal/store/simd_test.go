package store

import (
	"bufio"
	"bytes"
	"encoding/json"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// withAndWithoutSIMD runs f with the assembly code, if it is available, and again with the portable code.
func withAndWithoutSIMD(f func()) {
	defer func(was bool) { useSIMD = was }(useSIMD)
	f()
	useSIMD = false
	f()
}

// Packing a batch gives the same bytes as packing its states one by one. Checkpoints depend on this encoding.
func TestBatchesPackAsSingleStates(t *testing.T) {
	withAndWithoutSIMD(func() {
		packsAsSingleStates[[1]uint64](t)
		packsAsSingleStates[[4]uint64](t)
		packsAsSingleStates[[8]uint64](t)
		packsAsSingleStates[[9]uint64](t)
		packsAsSingleStates[[16]uint64](t)
		packsAsSingleStates[[13]uint8](t)
	})
}

func packsAsSingleStates[S comparable](t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	c := TypeOf[S]().Codec()
	for range 100 {
		var s, one, batch S
		var states, kept []S
		mask, want := r.Uint64()|1, make([]byte, 0, 64*c.MaxSize())
		for i := range 64 {
			for b, n := BytesOf(&s), r.IntN(1<<r.IntN(9)); n > 0; n-- {
				b[r.IntN(len(b))] = byte(r.Uint32())
			}
			if states = append(states, s); mask>>i&1 == 1 {
				kept, want = append(kept, s), c.Pack(want, StateOf(&one), StateOf(&s))
			}
		}
		packed := c.PackSome(make([]byte, 0, bits.OnesCount64(mask)*c.MaxSize()), StateOf(&batch), ArrayOf(states), mask)
		require.Equal(t, want, packed)
		require.Equal(t, one, batch)
		for _, src := range [][]byte{packed, slices.Clip(packed)} {
			got, last := make([]S, len(kept)), new(S)
			require.Equal(t, []byte{}, c.UnpackAll(src, StateOf(last), ArrayOf(got)))
			require.Equal(t, kept, got)
			require.Equal(t, one, *last)
			require.Nil(t, c.UnpackAll(src[:len(src)-1], StateOf(new(S)), ArrayOf(got)), "cut short")
		}
	}
}

func TestWordBeyondTheStateIsRefused(t *testing.T) {
	withAndWithoutSIMD(func() {
		states := make([][3]uint64, 2)
		src := append(make([]byte, 0, 100), 1<<3, 1, 7)
		require.Nil(t, TypeOf[[3]uint64]().Codec().UnpackAll(src, StateOf(new([3]uint64)), ArrayOf(states[:1])))
		require.Zero(t, states[1])
	})
}

func TestHashStatesMatchesHashWords(t *testing.T) {
	words := make([]uint64, 60)
	for i := range words {
		words[i] = Scramble(uint64(i))
	}
	for size := 1; size <= 6; size++ {
		fps := make([]uint64, 10)
		HashStates(fps, words, size)
		for i, fp := range fps {
			require.Equal(t, HashWords(words[i*size:][:size]), fp)
		}
	}
}

// Narrow and wide tables agree with a map, including while they grow and when probes wrap around.
func TestInsertAgreesWithMap(t *testing.T) {
	const inverse = 0xf1de83e19937733d
	withAndWithoutSIMD(func() {
		for _, table := range []*Table{NewTable(0), NewWideTable(0)} {
			r, h, seen := rand.New(rand.NewPCG(3, 4)), table.Handle(), map[entry]bool{}
			for range 1000 {
				fps, tags, want := make([]uint64, r.IntN(65)), make([]uint32, 64), uint64(0)
				for i := range fps {
					e := entry{Scramble(1 + r.Uint64N(20_000)), 1}
					if r.IntN(20) == 0 {
						e.key = ^r.Uint64N(100) // a key whose home is the last slot
					}
					if table.wide {
						e.tag += r.Uint32N(3)
					}
					fp := e.key * inverse
					if fps[i], tags[i] = fp^fp>>32, e.tag; !seen[e] {
						seen[e], want = true, want|1<<i
					}
				}
				if table.wide {
					require.Equal(t, want, table.InsertWide(h, fps, tags))
				} else {
					require.Equal(t, want, table.Insert(h, fps))
				}
			}
			require.EqualValues(t, len(seen), table.Count())
			if table.wide {
				var saved bytes.Buffer
				w := bufio.NewWriter(&saved)
				require.NoError(t, table.SaveWide(w))
				require.NoError(t, w.Flush())
				restored := NewWideTable(0)
				require.NoError(t, restored.Restore(bufio.NewReader(&saved), uint64(len(seen))))
				for e := range seen {
					require.False(t, restored.add(e))
				}
				restored.Free()
			}
			table.Free()
		}
	})
}

func TestOrdinals(t *testing.T) {
	o := MakeOrdinal(MaxRanks-1, 7, MaxIndex-2)
	require.Equal(t, []uint64{MaxRanks - 1, 7, MaxIndex - 2}, []uint64{uint64(o.Rank()), uint64(o.Worker()), o.Index()})
	for ref, want := range map[Ref]string{
		MakeRef(MakeOrdinal(0, 1, 2), 3): "72057594071482371", // the encoding of checkpoint format 1
		MakeRef(o, MaxEdge):              "",
	} {
		text, err := json.Marshal(ref)
		require.NoError(t, err)
		if want != "" {
			require.Equal(t, want, string(text))
		}
		var back Ref
		require.NoError(t, json.Unmarshal(text, &back))
		require.Equal(t, ref, back)
	}
}
