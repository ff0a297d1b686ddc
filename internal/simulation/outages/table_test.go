package outages

// This file runs the scenarios, and compares their figures with the stored bounds. bounds_test.go says when a sample
// exceeds one.

import (
	"flag"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/simulation/programs"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

var (
	rows      = flag.String("rows", "", "run the scenarios whose names match this regular expression, at any level")
	seeds     = flag.Int("seeds", 12, "the number of runs of each scenario")
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	showLogs  = flag.Bool("logs", false, "print the nodes' logs, and the figures of each run")
	update    = flag.Bool("update", false, "save the figures of the rows that pass; no bound is raised")
)

// The rows of the quick and the merge level. Each entry is a regular expression for the names of some rows.
var (
	quickRows = anyOf(
		`/3/near/leader-(killed|stopped|without-route)$`,
		`embedded/3/distant/leader-without-power`,
		`connections-forgotten`,
	)
	mergeRows = anyOf(quickRows,
		// Faults of nodes.
		`embedded/3/near/(leader|only|transfer|rolling|unmounted)`,
		`kraftd/3/near/(dead-broker|dynamic-leader-killed)`,
		// Elections.
		`embedded/5/near/leader-killed-favourite`,
		`embedded/5/distant/leader-stopped(-favourite-apart-from-rival)?$`,
		`unfit-leaders-drop|keeps-one-follower|split-vote`,
		// Links and names.
		`kraftd/3/near/(drop|refuse)-LA,LB`,
		`embedded/3/(distant/follower-connections-reset|near/name-server|near/proxies)`,
		// Slow disks.
		`two-slow-disks|embedded/3/near/100ms-flushes|embedded/5/near/slow-disks`,
		// Loads.
		`near/load-random|load-(mixed-deadlines-slow-disk|hung-disk)-apply`,
		`load-(1mbit-large-result|10mbit-dead-connection|costly-100ms-trips)-submit-at-follower`,
		`embedded/3/near/load-beside-distant-import-apply-at-leader`,
	)
)

func anyOf(patterns ...string) string { return strings.Join(patterns, "|") }

func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)           // a run has little parallel work
	debug.SetMemoryLimit(256 << 20) // pools keep the nodes of earlier runs for two collections, so the heap would keep growing
	slog.SetDefault(slog.New(slog.DiscardHandler))
	m.Run()
}

// TestTable measures the scenarios of the level, and fails if one exceeds a limit, a goal or its stored bounds.
func TestTable(t *testing.T) {
	pattern := testlevel.Pick(quickRows, mergeRows, ".")
	if *rows != "" {
		pattern = *rows
	} else if testing.Short() {
		pattern = `/3/near/leader-without-route`
	}
	selected := regexp.MustCompile(pattern)
	scenarios := slices.DeleteFunc(Scenarios(), func(s Scenario) bool { return !selected.MatchString(s.Name) })
	require.NotEmpty(t, scenarios, "no scenario matches -rows")
	stored, shares := readResults(t), readSlowShares(t)
	for _, s := range scenarios {
		t.Run(s.Name, func(t *testing.T) {
			require.True(t, stored[s.Name] != nil || *update, "the scenario has no bounds: run it with -update")
			runs := check(t, s, stored[s.Name], shares.allowed(s.Name))
			if *update && !t.Failed() {
				stored[s.Name] = summarizeRow(s, runs, stored[s.Name])
				stored.write(t)
				shares.update(t, s.Name, runs, stored[s.Name])
			}
		})
	}
}

// check runs a scenario until its sample shows whether it keeps its bounds. Some rows take one election or two by chance, so a
// small sample that exceeds a bound is made four times as large, at most twice.
func check(t *testing.T, s Scenario, stored row, slowShare float64) (runs []Measures) {
	var exceeded []excess
	for _, size := range []int{*seeds, 4 * *seeds, 16 * *seeds} {
		for len(runs) < size {
			runs = append(runs, runSeed(t, s, *firstSeed+uint64(len(runs))))
		}
		exceeded = compare(runs, withBounds(s, runs, stored), slowShare)
		if len(exceeded) == 0 || slices.ContainsFunc(exceeded, excess.isCertain) {
			break
		}
	}
	t.Log(s.Name, summarizeRow(s, runs, stored))
	assert.Empty(t, exceeded)
	for i, measures := range runs {
		checkLimits(t, s, measures, *firstSeed+uint64(i))
	}
	return runs
}

// runSeed also validates the recording of the first run of each row.
func runSeed(t *testing.T, s Scenario, seed uint64) Measures {
	log := io.Discard
	if *showLogs {
		log = os.Stdout
	}
	measures, run := s.perform(simcluster.Config{Seed: seed, Log: log, Record: seed == *firstSeed})
	if run.Record {
		require.NoError(t, programs.Validate(run, t.TempDir(), s.isKraftd))
	}
	require.Nil(t, run.Failure, "seed %d", seed)
	fmt.Fprintln(log, "seed", seed, measures)
	return measures
}

// checkLimits requires a run to keep the scenario's promises.
func checkLimits(t *testing.T, s Scenario, measures Measures, seed uint64) {
	for m, most := range s.Limits {
		require.Contains(t, measures, m)
		assert.LessOrEqual(t, measures[m], most, "%s with seed %d is above its limit", m, seed)
	}
}

// In these graphs, the leader and one other voter can win elections, but not commit. The cluster must still recover.
// With these seeds, the other one has deposed the leader, whose timer would then expire just as its successor
// resigns. A change of the simulation may give them other runs, so the rule itself is guarded in impl/core, by
// TestLeaderWithoutAMajorityStandsLast.
func TestUnfitLeadersDoNotWinInTurn(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for seed, links := range map[uint64]string{
		64:   "LC,AL,AC,CL,CB,DL,DC",
		117:  "LC,LD,AL,AD,BL,BD,CD,DL,DC",
		290:  "LD,BL,BD,CL,CD,DL,DA",
		1072: "LB,LD,AL,AD,CL,CD,DL",
		1285: "LB,LD,AL,AC,BC,CL,CB,DL,DC",
	} {
		var one table
		one.add("embedded/5/near/"+links, atLeader(parseGraph(links).fault(simhost.Drop)), mustRecover)
		checkLimits(t, one[0], runSeed(t, one[0], seed), seed)
	}
}

// The stored table has exactly the rows of Scenarios, and no bound allows every call to fail.
func TestEveryScenarioHasBounds(t *testing.T) {
	var names []string
	for _, s := range Scenarios() {
		names = append(names, s.Name)
	}
	assert.Equal(t, names, slices.Sorted(maps.Keys(readResults(t))))
	assert.Subset(t, names, slices.Collect(maps.Keys(readSlowShares(t))))
	assert.Len(t, graphsOfThree(), 37)
	for name, r := range readResults(t) {
		assert.Less(t, r[Failed].bound, 100, "%s would pass without any service", name)
	}
}
