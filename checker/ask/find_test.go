package ask

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/report"
)

func TestFindReturnsShortestPath(t *testing.T) {
	for _, workers := range []int{1, 8} {
		r, err := Find(newGrid(sample.Grid{Side: 100}), "at.x == 3 && at.y >= 2", explore.Options{Workers: workers})
		require.NoError(t, err)
		assert.Equal(t, report.Found, r.Status)
		require.Len(t, r.Witness, 6)
		assert.Equal(t, sample.GridState{X: 3, Y: 2}, r.Witness[5].State)
		assert.Zero(t, r.Status.ExitCode())
	}
	r, err := Find(newGrid(sample.Grid{Side: 9}), "at.x > 9", explore.Options{})
	require.NoError(t, err)
	assert.Equal(t, report.Absent, r.Status)
	assert.EqualValues(t, 100, r.Distinct)
	assert.Equal(t, 1, r.Status.ExitCode())

	r, err = Find(newGrid(sample.Grid{Side: 9}), "at.x == 9", explore.Options{MaxDepth: 3})
	require.NoError(t, err)
	assert.Equal(t, report.Limit, r.Status)

	for _, wrong := range []string{"at.z == 1", "where.x == 1", "at.x +", "at.x"} {
		_, err = Find(newGrid(sample.Grid{Side: 9}), wrong, explore.Options{})
		assert.ErrorContains(t, err, "predicate", wrong)
	}
}

// Find does not check properties: a step that violates one neither matches the query nor ends the search.
func TestFindIgnoresViolations(t *testing.T) {
	sys := &sample.Relay{Processes: 3, CountTwice: true, InFlight: 1, MaxSeq: 1, Budgets: [4]uint8{0, 1, 1, 1}}
	run, err := explore.Run(explore.Interned(sys), explore.Options{KeepGoing: true})
	require.NoError(t, err)
	require.Equal(t, report.Violated, run.Status)
	r, err := Find(explore.Interned(sys), "false", explore.Options{})
	require.NoError(t, err)
	assert.Equal(t, report.Absent, r.Status)
	assert.Equal(t, run.Distinct, r.Distinct)
}

// Every message that a step of the trace receives was sent by an earlier step.
func TestTraceLinksMessages(t *testing.T) {
	sys := &sample.Relay{Processes: 2, InFlight: 2, MaxSeq: 2, Budgets: [4]uint8{0, 0, 0, 1}}
	r, err := Find(explore.Interned(sys), "answers == 2 && inFlight == 1", explore.Options{Workers: 1})
	require.NoError(t, err)
	require.Equal(t, report.Found, r.Status)
	assert.Equal(t, []string{"A", "B"}, r.Processes)
	flight := map[string]int{}
	for _, f := range r.Witness[0].Fields {
		if m, ok := strings.CutPrefix(f.Path, "network."); ok {
			flight[m]++
		}
	}
	for n, s := range r.Witness {
		if s.Message != "" {
			assert.Positive(t, flight[s.Message], "step %d takes %q, which nobody sent", n, s.Message)
			if !s.Kept {
				flight[s.Message]--
			}
		}
		for _, m := range s.Sends {
			flight[m.Message]++
		}
	}
}

// TestExchangeIsShown checks that a step that performs a whole exchange lists its parts.
func TestExchangeIsShown(t *testing.T) {
	sys := &sample.Relay{Processes: 3, Immediate: true, InFlight: 1, MaxSeq: 1}
	for name, spec := range map[string]Runnable{"interned": Erase(explore.Interned(sys)), "flat": Erase(explore.Flat(sys))} {
		r, err := spec.Find("answers == 1 && A.seq == 1", explore.Options{Workers: 1})
		require.NoError(t, err)
		assert.Equal(t, report.Found, r.Status, name)
		require.Len(t, r.Witness, 2, name)
		step := r.Witness[1]
		assert.Equal(t, "A", step.Actor)
		require.Len(t, step.Inner, 2, name)
		assert.Equal(t, "A", step.Inner[1].Actor)
		assert.Contains(t, step.Inner[0].Message, "ping A->")
		assert.Contains(t, step.Inner[1].Message, "->A 0")
		assert.Equal(t, "HandlePong", strings.Split(step.Inner[1].Step, "(")[0])

		r, err = spec.Find("A.waiting > 0 && A.seq == 0", explore.Options{Workers: 1})
		require.NoError(t, err)
		require.Len(t, r.Witness, 2, name)
		inner := r.Witness[1].Inner
		require.NotEmpty(t, inner)
		assert.Condition(t, func() bool { // the receiver ignores the message, or the response is lost
			return inner[len(inner)-1].Lost || strings.HasPrefix(inner[len(inner)-1].Step, "IgnorePing")
		}, name)
	}
}

// The error also lists the fields of list elements, by their names in the specification.
func TestFindListsFields(t *testing.T) {
	type part struct {
		Epoch int    `expr:"epoch"`
		Role  string `expr:"role"`
	}
	err := errors.New("predicate: type ask.part has no field term (1:12)")
	env := map[string]any{"parts": []part{}, "n": 1}
	got := addKnownNames(err, env)
	assert.EqualError(t, got, "predicate: an element of parts has no field term (1:12)\nThere are: epoch, role")
	other := errors.New("type x.y has no field z")
	assert.Equal(t, other, addKnownNames(other, env))
}

// sourced is a relay that says what its names are computed from, and counts the calls of Env.
type sourced struct {
	*sample.Relay
	calls int
}

func (s *sourced) Info() *contract.Info {
	info := *s.Relay.Info()
	info.Sources = map[string]contract.Source{"A": contract.FromProcesses, "inFlight": contract.FromNetwork, "answers": contract.FromGhost}
	return &info
}

func (s *sourced) Env(processes []*sample.RelayR, network []*sample.RelayM, g *sample.RelayG) map[string]any {
	s.calls++
	return s.Relay.Env(processes, network, g)
}

func TestFindReusesThePartsOfAPredicate(t *testing.T) {
	relay := func() *sample.Relay {
		return &sample.Relay{Processes: 3, InFlight: 3, MaxSeq: 2, Budgets: [4]uint8{0, 1, 1, 1}}
	}
	for query, isAbsent := range map[string]bool{
		"A.seq == 2 && inFlight == 2":                       false,
		"not (A.seq < 2 or answers == 0) and inFlight > 1":  false,
		"inFlight > 0 && 1 % inFlight == 1 && A.seq == 1":   false,
		"A.seq > 9 || inFlight > 9":                         true,
		"let n = inFlight; A.seq + n == 4":                  false,
		"let n = inFlight; A.seq + n > 99":                  true,
		"A.seq == 1 && inFlight == 0 then answers > A.seq ": false,
	} {
		opt, system := explore.Options{Workers: 1, MaxDistinct: 100_000}, &sourced{Relay: relay()}
		want, err := Find(explore.Interned(relay()), query, opt)
		require.NoError(t, err, query)
		got, err := Find(explore.Interned(system), query, opt)
		require.NoError(t, err, query)
		require.Equal(t, isAbsent, want.Witness == nil, query)
		assert.Equal(t, []any{want.Status, want.Distinct, len(want.Witness)}, []any{got.Status, got.Distinct, len(got.Witness)}, query)
		if isAbsent {
			assert.Less(t, system.calls, int(got.Distinct)/2, query)
		}
	}
}
