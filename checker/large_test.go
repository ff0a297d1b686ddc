package checker_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/checkertest"
	"github.com/quorate/quorate/checker/examples/elect"
	"github.com/quorate/quorate/checker/examples/twophase"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// These are the slow tests of the examples, which cannot select a level because users copy them. The counts are those
// of rumur, Spin and TLC.

func requireCounts[S any](t *testing.T, m checker.Spec[S], workers int, distinct, generated uint64, depth int) {
	t.Helper()
	if testing.Short() {
		t.Skip("large")
	}
	r, err := checker.Run(m, checker.Options{Workers: workers})
	require.NoError(t, err)
	assert.Equal(t, checker.Holds, r.Status)
	assert.Equal(t, distinct, r.Distinct)
	assert.Equal(t, generated, r.Generated)
	assert.Equal(t, depth, r.Depth)
}

func TestLargeElection(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for _, workers := range testlevel.Pick(nil, []int{2}, []int{1, 2}) {
		m, err := elect.New(3, 4)
		require.NoError(t, err)
		requireCounts[elect.State](t, m, workers, 5_881_161, 19_725_699, 26)
	}
}

func TestLargeTwoPhaseCommit(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	m, err := twophase.New(9)
	require.NoError(t, err)
	requireCounts[twophase.State](t, m, 2, 10_340_352, 123_558_401, 29)
}

func TestElectionDepthFirst(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for _, twice := range []bool{false, true} {
		if twice && testing.Short() {
			continue // slow with the race detector, and a depth-first search has one goroutine
		}
		r := checkertest.CompareOrders(t, func() checker.Spec[elect.State] {
			m, err := elect.New(3, 2)
			require.NoError(t, err)
			m.VoteTwice = twice
			return m
		})
		assert.Equal(t, twice, r.Status == checker.Violated)
	}
	if testing.Short() {
		return
	}
	m, err := elect.New(3, 3)
	require.NoError(t, err)
	r, err := checker.Run(m, checker.Options{Order: report.DepthFirst})
	require.NoError(t, err)
	assert.EqualValues(t, 194_179, r.Distinct)
	assert.EqualValues(t, 639_858, r.Generated)
}
