package lease_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/examples/lease"
)

func TestFencing(t *testing.T) {
	for _, workers := range []int{1, 8} {
		m, err := lease.New(3, 5)
		require.NoError(t, err)
		r, err := checker.Run(m, checker.Options{Workers: workers})
		require.NoError(t, err)
		assert.Equal(t, checker.Holds, r.Status)
		assert.Empty(t, r.Never(), "two clients think that they have the lock, and it does no harm")
		m.NoFencing = true
		r, err = checker.Run(m, checker.Options{Workers: workers})
		require.NoError(t, err)
		assert.Equal(t, checker.Violated, r.Status)
		assert.Len(t, r.Violations[0].Trace, 6)
	}
	_, err := lease.New(5, 1)
	assert.Error(t, err)
}
