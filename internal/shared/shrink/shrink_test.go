package shrink

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestListKeepsOnlyWhatIsNeeded(t *testing.T) {
	const length = 7
	all := []int{0, 1, 2, 3, 4, 5, 6}
	for set := range 1 << length {
		needed := slices.DeleteFunc(slices.Clone(all), func(i int) bool { return set&(1<<i) == 0 })
		got := List(all, func(kept []int) bool {
			return !slices.ContainsFunc(needed, func(i int) bool { return !slices.Contains(kept, i) })
		})
		require.True(t, slices.Equal(needed, got), "%v instead of %v", got, needed)
	}
}
