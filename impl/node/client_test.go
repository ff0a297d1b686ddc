package node

import (
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// Operations are pooled. A rejected operation must not affect the next operation that reuses it.
func TestOpReuseAfterRejection(t *testing.T) {
	n, err := Start(Config{ID: 1, Dir: t.TempDir(), Voters: []Voter{{ID: 1, Addr: "127.0.0.1:9"}}})
	require.NoError(t, err)
	defer n.Close()
	_, err = propose(t.Context(), n, []byte("first"))
	require.NoError(t, err)
	epoch, before := int32(n.State().Epoch), n.State().LogEnd
	var wg sync.WaitGroup
	const writers, each = 8, 100
	for range writers {
		wg.Go(func() {
			for range each {
				_, err := n.ProposeIn(t.Context(), epoch+1, [][]byte{[]byte("refused")})
				require.ErrorIs(t, err, ErrNotLeader)
				_, err = n.ProposeIn(t.Context(), epoch, [][]byte{[]byte("taken")})
				require.NoError(t, err)
			}
		})
	}
	wg.Wait()
	require.EqualValues(t, writers*each, n.State().LogEnd-before)
}

// After one batch is rejected, no later batch of the same call is written, although all were submitted together.
func TestProposeAll(t *testing.T) {
	n, err := Start(Config{ID: 1, Dir: t.TempDir(), Voters: []Voter{{ID: 1, Addr: "127.0.0.1:9"}}})
	require.NoError(t, err)
	defer n.Close()
	_, err = propose(t.Context(), n, []byte("first"))
	require.NoError(t, err)
	epoch := int32(n.State().Epoch)
	values := func() (all []string) {
		for _, v := range n.Values(0) {
			all = append(all, string(v.Value))
		}
		return all
	}
	small := func(s string) [][]byte { return [][]byte{[]byte(s)} }
	require.NoError(t, n.ProposeAll(t.Context(), epoch, slices.Values([][][]byte{small("a"), small("b"), small("c")})))
	require.Equal(t, []string{"first", "a", "b", "c"}, values())
	large := [][]byte{make([]byte, 9<<20)}
	require.ErrorIs(t, n.ProposeAll(t.Context(), epoch, slices.Values([][][]byte{small("d"), large, small("e"), small("f")})), ErrTooLarge)
	require.ErrorIs(t, n.ProposeAll(t.Context(), epoch+1, slices.Values([][][]byte{small("g")})), ErrNotLeader)
	require.Error(t, n.ProposeAll(t.Context(), epoch, slices.Values([][][]byte{small("h"), nil, small("i")})))
	_, err = propose(t.Context(), n, []byte("last"))
	require.NoError(t, err)
	require.Equal(t, []string{"first", "a", "b", "c", "d", "h", "last"}, values())
}
