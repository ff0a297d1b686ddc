package outages

// This file derives the bounds of a row from its runs, and decides whether a sample exceeds them.
//
// A row has two kinds of bounds. Each measure's median has one, and so has the share of slow runs. A run is slow if it
// has waited for one more timeout than the others.

import (
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// slack is the least room that a bound leaves, since no run repeats exactly. A recovery is 0 or at least [noticeable].
var slack = Measures{NoWrite: 5, NoRead: 5, Recovery: 500, Failed: 3, Unfenced: 500, LoadFailed: 3, LoadUnknown: 3, LoadLatency: 5}

// largeSample is the number of runs from which bounds are close.
const largeSample = 48

// summarize returns the figure of some runs. Its bound ignores the worst twelfth of them, and adds a fifth. In a large
// sample, that of a wait ignores the worst sixth, and adds a fiftieth.
func summarize(runs []Measures, m Measure) figure {
	var values []int
	for _, r := range runs {
		values = append(values, r[m])
	}
	slices.Sort(values)
	last := len(values) - 1
	high := values[last-len(values)/12]
	bound := high + max(high/5, slack[m])
	if len(values) >= largeSample && (m == NoWrite || m == NoRead) {
		high = values[last-len(values)/6]
		bound = high + max(high/50, 2)
	}
	return figure{median: values[len(values)/2], worst: values[last], bound: bound}
}

// withBounds returns the figures of some runs, with the bounds that they must keep.
func withBounds(s Scenario, runs []Measures, stored row) row {
	measured := row{}
	for m := range runs[0] {
		f := summarize(runs, m)
		if old, isStored := stored[m]; isStored {
			f.bound = old.bound
		}
		if goal, known := s.Goals[m]; known {
			f.bound = min(f.bound, goal)
		}
		measured[m] = f
	}
	return measured
}

// summarizeRow returns the row to store. Its bounds are never higher than before.
func summarizeRow(s Scenario, runs []Measures, stored row) row {
	measured := withBounds(s, runs, stored)
	for m, f := range measured {
		own := summarize(runs, m).bound
		isWait := m == NoWrite || m == NoRead
		if own < f.bound/2 || isWait && len(runs) >= largeSample { // in a small sample, a smaller gain may be chance
			f.bound = min(f.bound, own)
		}
		measured[m] = f
	}
	return measured
}

// isSlow reports whether a time of a run exceeds its bound by half a second, and by a quarter.
func isSlow(run Measures, bounds row) bool {
	return slices.ContainsFunc([]Measure{NoWrite, NoRead, Recovery, Unfenced, LoadLatency}, func(m Measure) bool {
		bound := bounds[m].bound
		return run[m] > bound+max(500, bound/4)
	})
}

func countRuns(runs []Measures, matches func(Measures) bool) (n int) {
	for _, run := range runs {
		if matches(run) {
			n++
		}
	}
	return n
}

// excess is a property that too many runs have.
type excess struct {
	property    string
	count, runs int
	allowed     float64
}

func (e excess) String() string {
	return fmt.Sprintf("%d of %d runs are %s, and %.0f %% may be", e.count, e.runs, e.property, 100*e.allowed)
}

func (e excess) isCertain() bool {
	least, _ := plausibleShares(e.count, e.runs)
	return least > e.allowed
}

// plausibleShares returns Wilson's interval for the share of all possible runs that have a property, from a sample. The
// true share lies beyond each end in about one sample of 2,000.
func plausibleShares(count, runs int) (least, most float64) {
	const z = 3.3
	k, n := float64(count), float64(runs)
	middle, radius := k+z*z/2, z*math.Sqrt(k*(n-k)/n+z*z/4)
	return (middle - radius) / (n + z*z), (middle + radius) / (n + z*z)
}

// compare lists the bounds that some runs exceed.
func compare(runs []Measures, bounds row, slowShare float64) (exceeded []excess) {
	for m, f := range bounds {
		if f.median > f.bound {
			above := countRuns(runs, func(run Measures) bool { return run[m] > f.bound })
			exceeded = append(exceeded, excess{fmt.Sprintf("above the bound of %d for %s", f.bound, m), above, len(runs), 0.5})
		}
	}
	slow := countRuns(runs, func(run Measures) bool { return isSlow(run, bounds) })
	if float64(slow) > slowShare*float64(len(runs)) {
		exceeded = append(exceeded, excess{"slow, far above the bounds", slow, len(runs), slowShare})
	}
	return exceeded
}

const slowFile = "testdata/slow.tsv"

// slowShare counts the slow runs of a large sample. bound is the highest percentage that this makes plausible.
type slowShare struct{ slow, runs, bound int }

const slowFormat = "%s\t%d of %d <=%d\n"

// slowShares has the rows that were measured with a large sample, by name.
type slowShares map[string]slowShare

// allowed returns the bound of a row. Without a large sample, that is a quarter.
func (all slowShares) allowed(name string) float64 {
	if s, isStored := all[name]; isStored {
		return float64(s.bound) / 100
	}
	return 0.25
}

func readSlowShares(t *testing.T) slowShares {
	text, err := os.ReadFile(slowFile)
	require.NoError(t, err)
	all := slowShares{}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		var name string
		var s slowShare
		_, err := fmt.Sscanf(line, slowFormat, &name, &s.slow, &s.runs, &s.bound)
		require.NoError(t, err, "%s: %s", slowFile, line)
		all[name] = s
	}
	return all
}

// update stores the share of a row, if its sample is large. It raises no stored bound.
func (all slowShares) update(t *testing.T, name string, runs []Measures, bounds row) {
	if len(runs) < largeSample {
		return
	}
	s := slowShare{slow: countRuns(runs, func(run Measures) bool { return isSlow(run, bounds) }), runs: len(runs)}
	_, most := plausibleShares(s.slow, s.runs)
	s.bound = int(math.Ceil(100 * most))
	if old, isStored := all[name]; isStored {
		s.bound = min(s.bound, old.bound)
	}
	all[name] = s
	text := []byte("# The slow runs of each row, and the bound of their percentage. bounds_test.go defines them. Other rows may have 25 %.\n")
	for _, name := range slices.Sorted(maps.Keys(all)) {
		text = fmt.Appendf(text, slowFormat, name, all[name].slow, all[name].runs, all[name].bound)
	}
	require.NoError(t, os.WriteFile(slowFile, text, 0o644))
}

// A few slow runs exceed their bound although the median keeps its own, and many do so with certainty.
func TestSlowRunsExceedABoundThatTheMedianKeeps(t *testing.T) {
	withSlow := func(slow int) []excess {
		runs := slices.Repeat([]Measures{{NoWrite: 30}}, 48)
		copy(runs, slices.Repeat([]Measures{{NoWrite: 1200}}, slow))
		return compare(runs, withBounds(Scenario{}, runs, row{NoWrite: {bound: 35}}), 0.06)
	}
	assert.Empty(t, withSlow(2))
	require.Len(t, withSlow(3), 1)
	assert.False(t, withSlow(3)[0].isCertain())
	assert.True(t, withSlow(12)[0].isCertain())
	assert.Len(t, withSlow(24), 2, "the median is slow too")
}
