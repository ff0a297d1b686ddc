package sim

import (
	"errors"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// dataLossBugs lists injected bugs that show only after a fault: a replica loses data in a crash.
var dataLossBugs = []struct {
	name string
	cfg  Config
	// faults is the maximum number of faults after shrinking. The search for a failing run begins after cfg.Seed.
	faults int
}{
	{name: "a disk goes back to an earlier state", faults: 4},
	{name: "every vote is taken for granted", cfg: Config{PreVote: Off, Seed: 11}, faults: 6},
	{name: "appends are acknowledged when they are written", faults: 0},
}

// A failing run shrinks, deterministically, to a small run that fails in the same way.
func TestShrink(t *testing.T) {
	for _, f := range dataLossBugs {
		t.Run(f.name, func(t *testing.T) {
			var m = mutants[0]
			for i := range mutants {
				if mutants[i].name == f.name {
					m = mutants[i]
				}
			}
			require.Equal(t, f.name, m.name)
			run := func(c Config) (Stats, error) {
				c.wrap = m.wrap
				if m.swap != nil {
					c.swap = m.swap()
				}
				return Run(c, Sinks{})
			}
			fails := func(c Config) (Stats, bool) {
				stats, err := run(c)
				var v *ViolationError
				return stats, errors.As(err, &v) && v.Property == m.property
			}
			cfg, stats, failed := f.cfg, Stats{}, false
			cfg.Pauses, cfg.Snapshots, cfg.Heals = true, true, 1
			for !failed {
				cfg.Seed++
				require.Less(t, cfg.Seed, uint64(200))
				stats, failed = fails(cfg)
			}
			small, after := Shrink(cfg, stats, 400, fails)
			again, _ := Shrink(cfg, stats, 400, fails)
			require.Equal(t, small, again)

			left := int64(0)
			for n := int64(1); n <= after.Faults; n++ {
				if !small.Skip.has(n) {
					left++
				}
			}
			t.Logf("seed %d: from %d steps and %d faults to %d and %d: voters %d, steps %d, without %v, skip %v",
				cfg.Seed, stats.Steps, stats.Faults, after.Steps, left, small.Voters, small.Steps, small.Without, small.Skip)
			require.LessOrEqual(t, left, int64(f.faults))
			require.Less(t, after.Steps, stats.Steps)

			// The printed configuration reproduces the run.
			parsed := small
			var err error
			parsed.Without, err = ParseKnobs(small.Without.String())
			require.NoError(t, err)
			parsed.Skip, err = ParseRanges(small.Skip.String())
			require.NoError(t, err)
			require.Equal(t, small, parsed)
			_, failed = fails(parsed)
			require.True(t, failed)
		})
	}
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
