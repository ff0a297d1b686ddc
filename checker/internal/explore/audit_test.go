package explore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/sample"
)

// A search fails with an error if a state is lost from its frontier or from its table.
func TestAuditDetectsLostStates(t *testing.T) {
	begun := func() *search {
		s, err := newSearch(Erase(NewGrid(sample.Grid{Side: 40})), Options{Workers: 2}, nil)
		require.NoError(t, err)
		t.Cleanup(s.free)
		more, err := s.begin()
		for range 5 {
			require.NoError(t, err)
			require.True(t, more)
			require.NoError(t, s.expandLevel())
			more, err = s.nextLevel()
		}
		require.NoError(t, err)
		require.NoError(t, s.auditTable())
		return s
	}
	t.Run("a state of the frontier", func(t *testing.T) {
		s := begun()
		s.level[0].n--
		require.ErrorContains(t, s.expandLevel(), "were expanded: this is a fault of the checker")
	})
	t.Run("a key of the table", func(t *testing.T) {
		s := begun()
		for i, key := range s.seen.Slots {
			if key != 0 {
				s.seen.Slots[i] = 0
				break
			}
		}
		require.ErrorContains(t, s.auditTable(), "are in the table: this is a fault of the checker")
	})
}
