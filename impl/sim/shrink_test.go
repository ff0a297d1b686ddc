package sim

import (
	"cmp"
	"errors"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// Shrink finds exactly what a made-up failure needs, whatever the seed has drawn.
func TestShrinkKeepsOnlyTheCause(t *testing.T) {
	const faults, steps = 40, 1000
	fails := func(c Config) (Stats, bool) {
		isLong := c.Steps == 0 || c.Steps >= 300
		hasCause := !c.Without.has(Partition) && !c.Skip.has(7) && !c.Skip.has(23)
		return Stats{Faults: faults, Steps: cmp.Or(c.Steps, steps)}, isLong && hasCause && c.Voters >= 3 && c.Clients >= 2
	}
	large := Config{Seed: 1, Voters: 5, Observers: 2, Clients: 6, Snapshots: true, Pauses: true, Heals: 1}
	small, stats := Shrink(large, Stats{Faults: faults, Steps: steps}, 400, fails)

	require.InDelta(t, 300, small.Steps, 300/16, "the search for the last step ends within a sixteenth")
	require.Equal(t, small.Steps, stats.Steps)
	require.Equal(t, "1-6,8-22,24-", small.Skip.String())
	want := Config{Seed: 1, Voters: 3, Observers: -1, Clients: 2, Without: Knobs(0).With(Partition).Others()}
	want.Steps, want.Skip = small.Steps, small.Skip
	require.Equal(t, want, small)
}

// A smaller cluster can fail sooner, so Shrink must begin again after it has gained something.
func TestShrinkRepeatsItsPasses(t *testing.T) {
	fails := func(c Config) (Stats, bool) {
		steps := cmp.Or(c.Steps, 1000)
		return Stats{Steps: steps}, c.Voters >= 3 && steps >= 100*int64(c.Voters)
	}
	small, _ := Shrink(Config{Seed: 1, Voters: 5}, Stats{Steps: 1000}, 400, fails)
	require.InDelta(t, 300, small.Steps, 300/16)
}

// dataLossBugs lists injected bugs that show only after a fault: a replica loses data in a crash.
var dataLossBugs = []struct {
	name string
	cfg  Config
	// faults is the maximum number of faults after shrinking.
	faults int
}{
	{name: "a disk goes back to an earlier state", faults: 4},
	{name: "every vote is taken for granted", cfg: Config{PreVote: Off}, faults: 6},
	{name: "appends are acknowledged when they are written", faults: 0},
}

// A failing run shrinks, deterministically, to one that fails in the same way. How small that is depends on the run, so
// the test tries a few.
func TestShrink(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for _, f := range dataLossBugs {
		t.Run(f.name, func(t *testing.T) {
			var m = mutants[0]
			for i := range mutants {
				if mutants[i].name == f.name {
					m = mutants[i]
				}
			}
			require.Equal(t, f.name, m.name)
			fails := func(c Config) (Stats, bool) {
				c.wrap = m.wrap
				if m.swap != nil {
					c.swap = m.swap()
				}
				stats, err := Run(c, Sinks{})
				var v *ViolationError
				return stats, errors.As(err, &v) && v.Property == m.property
			}
			cfg := f.cfg
			cfg.Pauses, cfg.Snapshots, cfg.Heals = true, true, 1
			const mostRuns = 3
			for shrunk := 0; shrunk < mostRuns; {
				cfg.Seed++
				require.Less(t, cfg.Seed, uint64(200))
				stats, failed := fails(cfg)
				if !failed {
					continue
				}
				if steps, faults := requireShrinks(t, cfg, stats, fails); steps < stats.Steps && faults <= f.faults {
					return
				}
				shrunk++
			}
			t.Errorf("none of %d runs became shorter, with at most %d faults", mostRuns, f.faults)
		})
	}
}

// requireShrinks shrinks a failing run, and returns the steps and faults that are left.
func requireShrinks(t *testing.T, cfg Config, stats Stats, fails func(Config) (Stats, bool)) (steps int64, faults int) {
	small, after := Shrink(cfg, stats, 400, fails)
	again, _ := Shrink(cfg, stats, 400, fails)
	require.Equal(t, small, again)
	for n := int64(1); n <= after.Faults; n++ {
		if !small.Skip.has(n) {
			faults++
		}
	}
	t.Logf("seed %d: from %d steps and %d faults to %d and %d: voters %d, steps %d, without %v, skip %v",
		cfg.Seed, stats.Steps, stats.Faults, after.Steps, faults, small.Voters, small.Steps, small.Without, small.Skip)

	// The printed configuration reproduces the run.
	parsed := small
	var err error
	parsed.Without, err = ParseKnobs(small.Without.String())
	require.NoError(t, err)
	parsed.Skip, err = ParseRanges(small.Skip.String())
	require.NoError(t, err)
	require.Equal(t, small, parsed)
	_, failed := fails(parsed)
	require.True(t, failed)
	return after.Steps, faults
}

func TestRanges(t *testing.T) {
	var l Ranges
	require.False(t, l.has(1))
	l = l.With(7, 9).With(3, 3).With(12, math.MaxInt64)
	require.Equal(t, "3,7-9,12-", l.String())
	for n := int64(1); n < 20; n++ {
		require.Equal(t, n == 3 || n >= 7 && n <= 9 || n >= 12, l.has(n), n)
	}
	l = l.With(10, 10)
	require.Equal(t, "3,7-10,12-", l.String())
	require.Equal(t, "3-", l.With(4, 11).String())
	for _, bad := range []string{"0", "x", "5-3", "1,,2", "-3", "1-x", "99999999999999999999"} {
		_, err := ParseRanges(bad)
		require.ErrorContains(t, err, "want positive numbers", bad)
	}
	_, err := ParseKnobs("loss,bug")
	require.ErrorContains(t, err, `"bug": want crash, `)
	s, err := ParseKnobs("wipe,loss")
	require.NoError(t, err)
	require.Equal(t, "loss,wipe", s.String())
}

// Disabled and skipped faults are never injected.
func TestWithout(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for k := range numKnobs {
		for seed := uint64(1); seed <= 3; seed++ {
			cfg := Config{Seed: seed, Snapshots: true, Pauses: true, Without: Knobs(0).With(k), Skip: Ranges{{5, 20}}}
			_, err := Run(cfg, Sinks{Fault: func(h *Happening) {
				require.NotEqual(t, k, h.Kind)
				require.False(t, cfg.Skip.has(h.Number))
				require.NotEmpty(t, h.String())
			}})
			require.NoError(t, err)
		}
	}
	none := Config{Seed: 1, Skip: Ranges{{1, math.MaxInt64}}}
	stats, err := Run(none, Sinks{Fault: func(h *Happening) { t.Errorf("%v happens", h) }})
	require.NoError(t, err)
	require.Zero(t, stats.Crashes+stats.Partitions+stats.Duplicated)
}
