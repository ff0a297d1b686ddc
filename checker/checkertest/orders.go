package checkertest

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/report"
)

// CompareOrders explores a specification depth first and breadth first, and requires identical counts and verdicts.
// It returns the depth-first result.
func CompareOrders[S any](t testing.TB, spec func() checker.Spec[S]) *checker.Result {
	t.Helper()
	want, err := checker.Run(spec(), checker.Options{KeepGoing: true})
	require.NoError(t, err)
	got, err := checker.Run(spec(), checker.Options{KeepGoing: true, Order: report.DepthFirst})
	require.NoError(t, err)
	assert.Equal(t, orderless(want), orderless(got), "depth first, against breadth first")
	return got
}

// orderless returns a result without the fields that depend on the search order.
func orderless(r *checker.Result) checker.Result {
	c := comparableResult(r)
	c.Order, c.Depth, c.Widest, c.Levels = "", 0, 0, nil
	c.StuckTrace = nil
	for i := range c.Violations {
		c.Violations[i].Trace = nil
	}
	return c
}
