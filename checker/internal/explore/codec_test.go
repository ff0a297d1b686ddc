package explore

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
)

// sparse sets a few random bytes of s, to imitate the states of real models.
func sparse[S any](r *rand.Rand, s *S) {
	b := store.BytesOf(s)
	for range r.IntN(1 + len(b)/3) {
		b[r.IntN(len(b))] = byte(r.Uint32())
	}
}

func TestPackRoundTrip(t *testing.T) {
	roundTrip[sample.GridState](t)
	roundTrip[Tuple](t)
	roundTrip[[9]uint64](t)
	roundTrip[[40]uint64](t)
	roundTrip[[3]uint8](t)
	roundTrip[[77]uint8](t)
}

func roundTrip[S comparable](t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	c := store.TypeOf[S]().Codec()
	var states []S
	var before, got S
	data := make([]byte, 0, 300*c.MaxSize())
	for range 300 {
		s := before
		sparse(r, &s)
		states = append(states, s)
		at := len(data)
		data = c.Pack(data, store.StateOf(&before), store.StateOf(&s))
		require.Equal(t, s, before)
		require.LessOrEqual(t, len(data)-at, c.MaxSize())
	}
	rest := data
	for i, s := range states {
		rest = c.Unpack(rest, store.StateOf(&got))
		require.NotNil(t, rest)
		require.Equal(t, s, got, "state %d", i)
	}
	assert.Empty(t, rest)
	for n := range 100 { // Unpack must reject a truncated encoding, and decode the whole ones before it
		got = *new(S)
		rest := data[:n:n]
		for i := 0; len(rest) > 0; i++ {
			if rest = c.Unpack(rest, store.StateOf(&got)); rest != nil {
				require.Equal(t, states[i], got, "state %d of the first %d bytes", i, n)
			}
		}
	}
}

// Exact searches compare packed states by prefix, so the encoding must be prefix-free.
func TestEncodingIsPrefixFree(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	c := store.TypeOf[[3]uint64]().Codec()
	packed := map[[3]uint64][]byte{}
	for range 500 {
		var s, zero [3]uint64
		sparse(r, &s)
		packed[s] = c.Pack(make([]byte, 0, c.MaxSize()), store.StateOf(&zero), store.StateOf(&s))
	}
	for a, p := range packed {
		for b, q := range packed {
			require.Equal(t, a == b, bytes.HasPrefix(q, p), "%v and %v", a, b)
		}
	}
}

func TestWidestStateFits(t *testing.T) {
	c := store.TypeOf[[20]uint64]().Codec()
	var zero, all [20]uint64
	for i := range all {
		all[i] = ^uint64(0)
	}
	assert.Len(t, c.Pack(make([]byte, 0, c.MaxSize()), store.StateOf(&zero), store.StateOf(&all)), c.MaxSize())
	assert.NoError(t, checkPackable(store.TypeOf[[20]uint64]()))
	assert.ErrorContains(t, checkPackable(store.TypeOf[[1 << 20]uint8]()), "the limit is")
	assert.ErrorContains(t, checkPackable(store.TypeOf[struct{ A []int }]()), "field A")
}

func FuzzUnpack(f *testing.F) {
	f.Add([]byte{1, 1, 7})
	f.Fuzz(func(t *testing.T, b []byte) {
		var s, zero [11]uint64
		if rest := store.UnpackWords(b, s[:]); rest != nil {
			require.LessOrEqual(t, len(rest), len(b))
			var again [11]uint64
			packed := store.PackWords(make([]byte, 0, 200), zero[:], s[:])
			require.Empty(t, store.UnpackWords(packed, again[:]))
			require.Equal(t, s, again)
		}
	})
}
