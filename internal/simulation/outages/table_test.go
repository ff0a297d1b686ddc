package outages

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
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

var (
	rows      = flag.String("rows", "", "run the scenarios whose names match this regular expression, at any level")
	seeds     = flag.Int("seeds", 12, "the number of runs of each scenario")
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	showLogs  = flag.Bool("logs", false, "print the nodes' logs, and the figures of each run")
	update    = flag.Bool("update", false, "save the figures of the rows that pass; no bound is raised")
)

const (
	quickRows = `/3/near/leader-(killed|stopped|without-names)$|embedded/3/distant/leader-without-power|forgotten`
	mergeRows = quickRows + `|embedded/3/near/(leader|only|transfer|rolling)|kraftd/3/near/(dead-broker|(drop|refuse)-LA,LB)` +
		`|embedded/5/near/leader-killed-favourite|embedded/5/distant/leader-stopped(-favourite-apart-from-rival)?$` +
		`|unfit-leaders-drop|two-slow-disks|near/load-random|load-(mixed-deadlines-slow-disk|hung-disk)-apply` +
		`|load-(1mbit-large-result|10mbit-dead-connection|costly-100ms-trips)-submit-at-follower`
)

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
		pattern = `/3/near/leader-without-names`
	}
	selected := regexp.MustCompile(pattern)
	scenarios := slices.DeleteFunc(Scenarios(), func(s Scenario) bool { return !selected.MatchString(s.Name) })
	require.NotEmpty(t, scenarios, "no scenario matches -rows")
	stored := readResults(t)
	for _, s := range scenarios {
		t.Run(s.Name, func(t *testing.T) {
			measured := check(t, s, stored[s.Name])
			if *update && !t.Failed() {
				stored[s.Name] = measured
				stored.write(t)
			}
		})
	}
}

func check(t *testing.T, s Scenario, stored row) row {
	require.True(t, stored != nil || *update, "the scenario has no bounds: run it with -update")
	runs := runSeeds(t, s, *firstSeed, *seeds)
	measured, exceeded := compare(s, runs, stored)
	if len(exceeded) > 0 {
		// Some rows take one election or two by chance, so the median of a small sample may be either. A larger one decides.
		runs = append(runs, runSeeds(t, s, *firstSeed+uint64(*seeds), 3**seeds)...)
		measured, exceeded = compare(s, runs, stored)
	}
	t.Log(s.Name, measured)
	assert.Empty(t, exceeded, "over %d seeds", len(runs))
	return measured
}

func runSeeds(t *testing.T, s Scenario, first uint64, count int) (runs []Measures) {
	log := io.Discard
	if *showLogs {
		log = os.Stdout
	}
	for seed := first; seed < first+uint64(count); seed++ {
		measures, err := s.Run(seed, log)
		require.NoError(t, err, "seed %d", seed)
		fmt.Fprintln(log, "seed", seed, measures)
		for m, most := range s.Limits {
			require.Contains(t, measures, m)
			if measures[m] > most {
				t.Errorf("seed %d: %s is %d, above the limit of %d", seed, m, measures[m], most)
			}
		}
		runs = append(runs, measures)
	}
	return runs
}

// compare returns the row of some runs, and lists the medians that exceed their stored bounds or goals.
func compare(s Scenario, runs []Measures, stored row) (measured row, exceeded []string) {
	measured = row{}
	for m := range runs[0] {
		f := summarize(runs, m)
		old, isStored := stored[m]
		hasImproved := f.bound < old.bound/2 // a smaller gain may be chance
		if isStored && !hasImproved {
			f.bound = old.bound
		}
		if goal, known := s.Goals[m]; known {
			f.bound = min(f.bound, goal)
		}
		if f.median > f.bound {
			exceeded = append(exceeded, fmt.Sprintf("the median of %s is %d, above the bound of %d", m, f.median, f.bound))
		}
		measured[m] = f
	}
	return measured, exceeded
}

func TestEveryScenarioHasBounds(t *testing.T) {
	var names []string
	for _, s := range Scenarios() {
		names = append(names, s.Name)
	}
	assert.Equal(t, names, slices.Sorted(maps.Keys(readResults(t))))
	assert.Len(t, graphsOfThree(), 37)
	for name, r := range readResults(t) {
		isStatedLimit := matches("*/3/near/slow-disks-leader-killed", name) // it shows that the defaults do not suit such disks
		assert.True(t, r[Failed].bound < 100 || isStatedLimit, "%s would pass without any service", name)
	}
}
