package audit_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/audit"
)

// TestLiveness checks the liveness models, and that each liveness mutation violates a property.
func TestLiveness(t *testing.T) {
	for _, c := range listed {
		for i := range c.Lives {
			l := &c.Lives[i]
			t.Run(l.Name, func(t *testing.T) {
				res, err := c.RunLive(l, "", checker.Options{})
				require.NoError(t, err)
				for _, p := range res.Properties {
					assert.Equal(t, "holds", p.Verdict, p.Name)
				}
				assert.Zero(t, res.Hopeless)
				assert.Equal(t, l.Pin, module.LivePinOf(res))
				for _, mu := range l.Mutations {
					res, err := c.RunLive(l, mu.ID, checker.Options{Properties: []string{mu.Property}})
					require.NoError(t, err)
					p := res.Properties[0]
					assert.Equal(t, "violated", p.Verdict, mu.ID)
					assert.Equal(t, [2]int{mu.Stem, mu.Cycle}, [2]int{p.Stem, p.Cycle}, mu.ID)
				}
			})
		}
	}
}

// TestLockOfCheckpoints checks that the bound on an instance's lag in the coordination topic does not affect the
// result. A lock round has four records. TestRoundForgets shows that a lag of more than one round is equivalent to
// a lag of one. make check-deep checks larger bounds.
func TestLockOfCheckpoints(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	c := listed[slices.IndexFunc(listed, func(c *module.Module) bool { return c.Name == "kafkasql" })]
	at := slices.IndexFunc(c.Lives, func(l module.Live) bool { return l.Name == "live-kafkasql-a-lock" })
	require.GreaterOrEqual(t, at, 0)
	l := c.Lives[at]
	l.Set = []module.Setting{{Name: "unread", Value: "4"}}
	for _, id := range []string{"", "quiet-restarts", "abort-on-request", "withdraws-on-expiry", "waiters-refresh", "old-lock-holds", "stays-frozen", "probe-kills"} {
		res, err := c.RunLive(&l, id, checker.Options{})
		require.NoError(t, err)
		assert.Equal(t, id == "", res.Status == checker.Holds, id)
	}
}

// A crash that is added to a live model can lose records.
func TestAddedCrashUnmergesFlushes(t *testing.T) {
	m := audit.Modules[0]
	states := func(set string) uint64 {
		l := m.Lives[slices.IndexFunc(m.Lives, func(l module.Live) bool { return l.Name == "live-to-dynamic" })]
		l.Set = module.Settings(set)
		res, err := m.RunLive(&l, "", checker.Options{})
		require.NoError(t, err)
		return res.Distinct
	}
	assert.Equal(t, states("crashes=1 merge-flush=false"), states("crashes=1"))
}
