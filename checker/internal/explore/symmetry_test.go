package explore

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

func TestSymmetryIsExact(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	skipIfShort(t)
	for name, sys := range SymmetricRelays() {
		t.Run(name, func(t *testing.T) {
			orbits, err := VerifySymmetry(sys, 200_000)
			require.NoError(t, err)
			full, err := Run(Interned(sys), Options{KeepGoing: true})
			require.NoError(t, err)
			t.Logf("%d states, %d orbits", full.Distinct, orbits)
			assert.Positive(t, orbits)
			if name == "none" {
				assert.EqualValues(t, full.Distinct, orbits)
			} else {
				assert.Less(t, orbits, int(full.Distinct))
			}
		})
	}
}

// VerifySymmetry detects each field that a Permute method skips.
func TestForgottenFieldIsFound(t *testing.T) {
	for _, field := range []string{"waiting", "heard", "source", "ghost"} {
		sys := &symmetricRelay{
			groups: [][]uint8{{0, 1}}, forget: field,
			Processes: 2, InFlight: 2, MaxSeq: 2,
		}
		_, err := VerifySymmetry(sys, 10_000)
		assert.Error(t, err, field)
		t.Log(err)
	}
}

// If symmetry cannot be used, the error gives the reason.
func TestSymmetryIsRefused(t *testing.T) {
	relays := map[string]*symmetricRelay{}
	for name, sys := range SymmetricRelays() {
		relays[name] = sys.(*symmetricRelay)
	}
	sym := Options{Symmetry: true}
	refused := func(want string, err error) {
		t.Helper()
		assert.ErrorContains(t, err, want)
	}
	_, err := Run(Interned(contract.System[sample.RelayR, sample.RelayM, sample.RelayG](&relays["two"].Relay)), sym)
	refused("declares no symmetry", err)
	_, err = Run(Interned(relays["pinged"]), sym)
	refused("Lagging distinguishes processes", err)
	_, err = Run(Interned(relays["pinged"]), Options{Symmetry: true, Properties: []string{"SeqSeen"}})
	assert.NoError(t, err)
	_, err = Search(Erase(Interned(relays["two"])), sym, func(State) contract.Props { return 0 })
	refused("symmetry cannot be used with a query, which may distinguish processes", err)
	_, err = Run(Interned(relays["two"]), Options{Symmetry: true, Order: report.DepthFirst})
	refused("symmetry needs a breadth-first search", err)
	for text, groups := range map[string][][]uint8{
		"number 1 appears twice": {{0, 1}, {1, 2}},
		"number 2 appears twice": {{2, 2}},
		"the limit is 6":         {{0, 1, 2, 3, 4, 5, 6}},
		"more than 1440":         {{0, 1, 2, 3, 4, 5}, {6, 7, 8}},
		"processes and other":    {{0, 3}},
	} {
		sys := *relays["three"]
		sys.groups = groups
		_, err = Run(Interned(&sys), sym)
		refused(text, err)
	}
}

// TestTracesUpToSymmetry replays counterexamples on the specification itself.
func TestTracesUpToSymmetry(t *testing.T) {
	for name, sys := range SymmetricRelays() {
		var lengths []int
		for _, symmetry := range []bool{false, true} {
			opt := Options{Symmetry: symmetry, Workers: 2, KeepGoing: true, Properties: []string{"SeqSeen", "NotAllWait", "AnswersBounded"}}
			for _, flatly := range []bool{false, true} {
				var r *report.Result
				var err error
				if flatly {
					r, err = Run(Flat(sys), opt)
				} else {
					r, err = Run(Interned(sys), opt)
				}
				require.NoError(t, err, name)
				for _, v := range r.Violations {
					lengths = append(lengths, len(v.Trace))
					CheckTrace(t, Flat(sys), asFlat(t, sys, v.Trace))
				}
			}
		}
		quarter := len(lengths) / 4
		for k := range lengths {
			assert.Equal(t, lengths[k%quarter], lengths[k], name)
		}
		if name == "mutated" {
			assert.NotEmpty(t, lengths)
		}
	}
}

// asFlat converts a trace to the states of Flat, by matching their descriptions.
func asFlat(t *testing.T, sys contract.System[sample.RelayR, sample.RelayM, sample.RelayG], trace []report.TraceStep) []report.TraceStep {
	spec := Flat(sys)
	var out []report.TraceStep
	type flatState = FlatState[sample.RelayR, sample.RelayM, sample.RelayG]
	var now flatState
	for k, step := range trace {
		found := false
		sink := NewSink[flatState](func(c Successor) {
			same := k == 0 || c.Process == step.Process && c.Instance == step.Instance
			if same && !found && fmt.Sprint(spec.Describe(store.As[flatState](c.State))) == fmt.Sprint(step.Fields) {
				found = true
				step.State = *store.As[flatState](c.State)
			}
		})
		if k == 0 {
			spec.Init(sink)
		} else {
			spec.Next(&now, sink)
		}
		require.True(t, found, "step %d of a counterexample is not a step of the specification: %s", k, step.Step)
		now = step.State.(flatState)
		out = append(out, step)
	}
	return out
}

func TestContentOrder(t *testing.T) {
	sys := &symmetricRelay{groups: [][]uint8{{0, 1}}, Processes: 2, InFlight: 2, MaxSeq: 2}
	reduced, err := Interned(contract.System[sample.RelayR, sample.RelayM, sample.RelayG](sys)).(*interned).reduced()
	require.NoError(t, err)
	s := reduced.Original.(*interned)
	tuple := func(a, b uint8, network ...sample.RelayM) *Tuple {
		var u Tuple
		u[0], u[1] = s.intern(s.procs, 0, value(&sample.RelayR{ID: 0, Seq: a})), s.intern(s.procs, 1, value(&sample.RelayR{ID: 1, Seq: b}))
		for x := range network {
			u.insert(tupleNet, x, s.intern(s.messages, 0, value(&network[x])))
		}
		u[tupleGhost] = s.intern(s.ghosts, 0, value(&sample.RelayG{}))
		return &u
	}
	late, early := sample.RelayM{Kind: sample.KindPong, Src: 0, Dst: 1, Seq: 2}, sample.RelayM{Kind: sample.KindPing, Src: 0, Dst: 1, Seq: 1}
	list := []*Tuple{tuple(0, 2), tuple(0, 2, early, late), tuple(0, 2, late), tuple(1, 0)}
	for i, a := range list {
		for j, b := range list {
			assert.Equal(t, i < j, s.contentLess(a, b), "%d %d", i, j)
		}
	}
}
