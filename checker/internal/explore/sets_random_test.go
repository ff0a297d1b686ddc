package explore

import (
	"flag"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

var (
	drawnSystems = flag.Int("systems", 50, "the number of random systems on which both engines are compared")
	firstDrawn   = flag.Uint64("first-system", 0, "the seed of the first of them")
	drawnStates  = flag.Uint64("system-states", 2_000, "the number of states above which a random system is passed over")
)

// outcome is all that both engines know of a complete search.
type outcome struct {
	Status                            report.Status
	Distinct, Initial, Stuck, Stopped uint64
	Properties                        []report.PropertyResult
	Taken, Reached, Violated          []string
	HasStuckTrace                     bool
}

func outcomeOf(r *report.Result) outcome {
	o := outcome{
		Status: r.Status, Distinct: r.Distinct, Initial: r.Initial, Stuck: r.Stuck, Stopped: r.Stopped, Properties: r.Properties,
		HasStuckTrace: r.StuckTrace != nil,
	}
	for _, a := range r.Actions {
		o.Taken = append(o.Taken, fmt.Sprint(a.Name, a.Taken()))
	}
	for _, b := range r.Bounds {
		o.Reached = append(o.Reached, fmt.Sprint(b.Name, b.Reached()))
	}
	for _, v := range r.Violations {
		o.Violated = append(o.Violated, v.Property)
	}
	return o
}

func bySets(s *drawnSystem) Spec[Tuple] {
	changed := *s
	changed.info.Sets = true
	return Interned(&changed)
}

func TestSetsAgreeOnRandomSystems(t *testing.T) {
	seen := map[string]int{}
	for seed := *firstDrawn; seen["systems"] < *drawnSystems; seed++ {
		s := drawSystem(seed)
		want, err := Run(Interned(s), Options{Workers: 1, KeepGoing: true, MaxDistinct: *drawnStates, SkipValidation: true})
		require.NoError(t, err, "seed %d", seed)
		if want.LimitedBy != "" || want.Distinct < 10 {
			seen["passed over"]++
			continue
		}
		// A low threshold makes every visit begin with a collection.
		opt := Options{KeepGoing: true, collectAbove: []uint64{0, 1}[seed%2]}
		got, err := Run(bySets(s), opt)
		require.NoError(t, err, "seed %d", seed)
		require.Equal(t, outcomeOf(want), outcomeOf(got), "seed %d", seed)
		if s.isSymmetric {
			opt.Symmetry = true
			got, err = Run(bySets(s), opt)
			require.NoError(t, err, "seed %d, with symmetry", seed)
			require.Equal(t, outcomeOf(want), outcomeOf(got), "seed %d, with symmetry", seed)
		}
		first, err := Run(bySets(s), Options{SkipValidation: true})
		require.NoError(t, err, "seed %d", seed)
		require.Equal(t, want.Caught(), first.Caught(), "seed %d, up to the first violation", seed)

		for name, occurs := range map[string]bool{
			"systems": true, "holds": want.Status == report.Holds, "violated": want.Caught(), "symmetric": s.isSymmetric,
			"unlimited": s.info.AnyInFlight, "stuck": want.Stuck > 0, "stuck trace": want.StuckTrace != nil, "at a bound": want.Stopped > 0,
			"over 1,000 states": want.Distinct > 1000, "untested": want.Untested() != nil,
		} {
			if seen[name] += 0; occurs {
				seen[name]++
			}
		}
	}
	t.Log(seen)
	for name, n := range seen {
		assert.Positive(t, n, name)
	}
}

// Three processes have at most six connections, which Flat can hold. So it is an oracle for the steps on a list of messages.
func TestUnlimitedAgreesWithFlat(t *testing.T) {
	for seed, compared := uint64(0), 0; compared < 40; seed++ {
		s := drawSystem(seed)
		s.info.Processes, s.connectionless, s.info.AnyInFlight, s.info.MaxInFlight = s.info.Processes[:2], 0, true, 0
		if seed%2 == 0 { // a process may also send to itself, which needs further connections unless each pair shares one
			s.info.Processes, s.undirected = []string{"A", "B", "C"}, true
		}
		opt := Options{Workers: 1, KeepGoing: true, MaxDistinct: 2000}
		got, err := Run(Interned(s), opt)
		require.NoError(t, err, "seed %d", seed)
		if got.LimitedBy != "" {
			continue
		}
		limited := *s
		limited.info.AnyInFlight, limited.info.MaxInFlight = false, contract.MaxMessages
		want, err := Run(Flat(&limited), opt)
		require.NoError(t, err, "seed %d", seed)
		require.Equal(t, []any{want.Levels, want.Actions, want.Properties, want.Stuck, want.Stopped},
			[]any{got.Levels, got.Actions, got.Properties, got.Stuck, got.Stopped}, "seed %d", seed)
		compared++
	}
}
