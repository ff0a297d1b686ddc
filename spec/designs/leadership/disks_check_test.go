package leadership_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/designs/leadership"
)

// checkDisks exhausts a model, or checks only the given properties. It logs the steps of a counterexample.
func checkDisks(t *testing.T, r diskRules, w diskWorld, properties ...string) error {
	result, err := diskModel(r, w).Check(checker.Options{Workers: 1, Properties: properties})
	require.NotNil(t, result, err)
	var steps []string
	for line := range strings.Lines(result.String()) {
		if _, step, ok := strings.Cut(line, "environment: "); ok {
			steps = append(steps, strings.TrimSpace(step))
		}
	}
	t.Log(result.Safety.Distinct, "states", steps)
	return err
}

func TestDisks(t *testing.T) {
	for name, c := range map[string]struct {
		diskWorld
		level testlevel.Level
	}{
		"two faults": {diskWorld{brokers: 2, faults: 2, uncontrolled: true, byHand: true}, testlevel.Merge},
		"any faults": {diskWorld{brokers: 2, uncontrolled: true, byHand: true}, testlevel.Release},
		"new":        {diskWorld{brokers: 2, faults: 2, isNew: true, noFailures: true}, testlevel.Release},
		"three":      {diskWorld{brokers: 3, stops: 2, faults: 2, uncontrolled: true, byHand: true}, testlevel.Release},
	} {
		t.Run(name, func(t *testing.T) {
			testlevel.Require(t, c.level)
			require.NoError(t, checkDisks(t, kraftdRules(), c.diskWorld))
		})
	}
}

// Each of kraftd's rules is needed: a simpler one fails with this many faults.
func TestSimplerDiskRules(t *testing.T) {
	for name, c := range map[string]struct {
		edit     func(*diskRules)
		faults   uint8
		violates string
	}{
		"any missing directory counts": {
			func(r *diskRules) { r.distrusts = (*diskBroker).lacksAny }, 1, "KnownCopyWins",
		},
		"no assignment waits": {
			func(r *diskRules) { r.candidates = nil }, 1, "KnownCopyWins",
		},
		"the last known leader's assignment does not wait": {
			func(r *diskRules) {
				r.candidates = func(p *leadership.Partition) leadership.Set { return p.ISR | p.ELR }
			},
			3, "AnyCopyBeatsEmpty",
		},
		"a request to shut down confirms a move": {
			func(r *diskRules) { r.shutdownConfirms = true }, 1, "KnownCopyWins",
		},
		"a recreated replica stays in a leader's ISR": {
			func(r *diskRules) { r.sparesISR = true }, 2, "KnownCopyWins",
		},
		"an emptied replica stays the last known leader": {
			func(r *diskRules) { r.ForgetsEmptied = false }, 2, "AnyCopyBeatsEmpty",
		},
		"another replica takes its place": {
			func(r *diskRules) { r.passesOn = true }, 2, "AnyCopyBeatsEmpty",
		},
		"it is forgotten as soon as its directory is missing": {
			func(r *diskRules) { r.emptied = (*diskBroker).lacksOwn }, 2, "StaysElectable",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := kraftdRules()
			c.edit(&r)
			w := diskWorld{brokers: 2, faults: c.faults}
			switch {
			case r.passesOn: // with two replicas, there is no choice
				w = diskWorld{brokers: 3, faults: c.faults, stops: 2, noFailures: true}
			case r.sparesISR:
				w.uncontrolled = true
			case r.shutdownConfirms:
				w.unreported, w.noFailures = true, true
			}
			require.ErrorContains(t, checkDisks(t, r, w, c.violates), "violates "+c.violates)
		})
	}
}

// The controller can be misled about a replica's directory. That takes several faults, whereas distrusting every
// replica of the broker loses messages after one.
func TestDiskLimits(t *testing.T) {
	for name, w := range map[string]diskWorld{
		"a replica is moved by hand, and lost before that is reported": {
			faults: 2, byHand: true, unreported: true, noFailures: true,
		},
		"an uncontrolled stop interrupts the end of a move, whose source is then lost": {
			faults: 2, uncontrolled: true, unreported: true, noFailures: true,
		},
		"an old heartbeat confirms the next process's assignment": {faults: 2, lateBeats: true},
		"an uncontrolled stop precedes the first assignment": {
			faults: 2, uncontrolled: true, isNew: true, noFailures: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w.brokers = 2
			require.ErrorContains(t, checkDisks(t, kraftdRules(), w, "KnownCopyWins"), "violates KnownCopyWins")
			w.faults--
			require.NoError(t, checkDisks(t, kraftdRules(), w))
		})
	}
}

// One fault is enough if a disk fails at the moment at which the metadata does not name it as the replica's. The broker
// reports that failure, so distrusting all replicas of a registration that lacks a directory does not help either.
func TestDiskFailsWhileUnreported(t *testing.T) {
	wary := kraftdRules()
	wary.distrusts, wary.emptied = (*diskBroker).lacksAny, (*diskBroker).lacksAny
	for name, w := range map[string]diskWorld{
		"before the first assignment": {brokers: 2, faults: 1, isNew: true},
		"at the end of a move":        {brokers: 2, faults: 1, unreported: true},
	} {
		t.Run(name, func(t *testing.T) {
			for _, r := range []diskRules{kraftdRules(), wary} {
				require.ErrorContains(t, checkDisks(t, r, w, "KnownCopyWins"), "violates KnownCopyWins")
			}
		})
	}
}
