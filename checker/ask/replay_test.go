package ask

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/report"
)

func replayText[S any](t *testing.T, spec explore.Spec[S], text string) *Replayed {
	t.Helper()
	f, err := report.ReadITF(strings.NewReader(text))
	require.NoError(t, err)
	r, err := Replay(t.Context(), spec, f, 10_000)
	require.NoError(t, err)
	return r
}

// The rejection names the unreachable state and the nearest steps.
func TestReplayRejects(t *testing.T) {
	spec := newGrid(sample.Grid{Side: 9})
	r := replayText(t, spec, `{"vars": ["x", "y"], "states": [
		{"#meta": {"index": 0}, "x": 0, "y": {"#bigint": "0"}}, {"x": 1, "y": 0}, {"x": 3, "y": 0}, {"x": 4, "y": 0}]}`)
	assert.False(t, r.Accepted)
	require.NotNil(t, r.Rejection)
	assert.Equal(t, 2, r.Rejection.State)
	assert.Len(t, r.Trace, 2)
	require.NotEmpty(t, r.Rejection.Nearest)
	assert.Equal(t, []Mismatch{{"x", "3", "2"}}, r.Rejection.Nearest[0].Differs)
	var out bytes.Buffer
	require.NoError(t, r.WriteText(&out))
	assert.Contains(t, out.String(), "grid: rejected at state 2")
	assert.Contains(t, out.String(), "x: the trace has 3, the model 2")

	r = replayText(t, spec, `{"states": [{"x": 1}]}`)
	assert.Equal(t, 0, r.Rejection.State)
	assert.Contains(t, r.Rejection.why(), "initial")

	// Omitted variables may have any value, and the number of matches is reported.
	r = replayText(t, spec, `{"states": [{"x": 0}, {}, {"x": 1}]}`)
	assert.True(t, r.Accepted)
	assert.Equal(t, []int{1, 3, 2}, r.Fitting, "a step may stutter")

	// Messages in flight are compared state by state, and the trace must list all of them.
	sys := &sample.Relay{Processes: 2, InFlight: 2, MaxSeq: 1}
	r = replayText(t, explore.Interned(sys), `{"states": [{"network": {"#map": []}}, {"network": {"#map": [["ping B->A 0", 1]]}}]}`)
	assert.True(t, r.Accepted)
	r = replayText(t, explore.Interned(sys), `{"states": [{"network": {"#map": [["ping A->B 7", 1]]}}, {"network": {"#map": [["ping B->A 0", 1]]}}]}`)
	require.False(t, r.Accepted)
	assert.Contains(t, r.Rejection.Nearest[0].Differs, Mismatch{"network.ping A->B 7", "", "1 in flight"})

	f, err := report.ReadITF(strings.NewReader(`{"states": [{"x": 0, "z": 1}]}`))
	require.NoError(t, err)
	_, err = Replay(t.Context(), spec, f, 10)
	assert.EqualError(t, err, `state 0 of the trace has variable "z"; grid has x, y`)
	f, err = report.ReadITF(strings.NewReader(`{"states": [{"x": 0}, {}, {}, {}, {}]}`))
	require.NoError(t, err)
	_, err = Replay(t.Context(), spec, f, 3)
	assert.ErrorIs(t, err, ErrTooManyStates)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = Replay(ctx, spec, f, 30)
	assert.ErrorIs(t, err, context.Canceled)
}

// ring is a cycle of n states, with one step that leaves the cycle for good.
type ring struct{ n uint64 }

func (r *ring) Info() *contract.Info {
	return &contract.Info{
		Name: "ring", Actions: []string{"On", "Leave"}, Processes: []string{"hand"},
		Properties: []contract.Property{{Name: "NotTwo", Kind: contract.Invariant}},
	}
}

func (r *ring) Init(out *explore.Sink[[1]uint64]) {
	*out.Slot() = [1]uint64{0}
	out.Commit(-1, contract.Instance{}, 0, 0)
}

func (r *ring) Next(s *[1]uint64, out *explore.Sink[[1]uint64]) {
	if s[0] == 99 {
		return
	}
	*out.Slot() = [1]uint64{(s[0] + 1) % r.n}
	out.Commit(0, contract.Instance{}, 0, 0)
	*out.Slot() = [1]uint64{99}
	out.Commit(0, contract.Instance{Action: 1}, 0, 0)
}

func (r *ring) Check(s *[1]uint64) (violated, reached contract.Props) {
	if s[0] == 2 {
		return 1, 0
	}
	return 0, 0
}

func (r *ring) Describe(s *[1]uint64) []contract.Field {
	parity := "even"
	if s[0]%2 == 1 {
		parity = "odd"
	}
	return []contract.Field{{Path: "at", Value: itoa(s[0])}, {Path: "parity", Value: parity}}
}

func itoa(n uint64) string { return report.Thousands(n) }

// A lasso is accepted only if its last state leads back to the very same state, not to one with equal recorded
// values.
func TestReplayLasso(t *testing.T) {
	even, odd := `{"parity": "even"}`, `{"parity": "odd"}`
	r := replayText(t, &ring{n: 4}, `{"states": [`+strings.Join([]string{even, odd, even, odd}, ",")+`], "loop": 0}`)
	require.True(t, r.Accepted)
	require.Len(t, r.Trace, 5)
	assert.Equal(t, r.Trace[0].Fields, r.Trace[4].Fields)
	assert.Equal(t, []ReplayViolation{{"NotTwo", 2}}, r.Violated)

	r = replayText(t, &ring{n: 4}, `{"states": [`+strings.Join([]string{even, odd}, ",")+`], "loop": 0}`)
	require.False(t, r.Accepted, "two steps lead to another even state")
	assert.True(t, r.Rejection.Loop)

	// The lasso survives a round trip through ITF.
	loop := 1
	b := report.Behaviour{Title: "ring", Processes: []string{"hand"}, Loop: &loop}
	for i := range uint64(6) {
		s := [1]uint64{i % 5}
		b.Trace = append(b.Trace, report.TraceStep{Process: 0, Step: "On", Fields: (&ring{}).Describe(&s)})
	}
	b.Trace = append(b.Trace, report.TraceStep{Process: 0, Step: "On", Fields: b.Trace[1].Fields})
	var written strings.Builder
	require.NoError(t, b.WriteITF(&written))
	text := written.String()
	f, err := report.ReadITF(strings.NewReader(text))
	require.NoError(t, err)
	assert.Len(t, f.States, 6, "the last state repeats the first of the loop, and is left out")
	assert.Equal(t, &loop, f.Loop)
	r = replayText(t, &ring{n: 5}, text)
	require.True(t, r.Accepted)
	require.Len(t, r.Trace, 7)
	drawn := r.Behaviour()
	assert.NotNil(t, drawn.Loop)
	assert.False(t, replayText(t, &ring{n: 6}, text).Accepted)
}

func TestReadITFRefuses(t *testing.T) {
	for text, says := range map[string]string{
		"":                                      "the file is empty",
		"{":                                     "unexpected EOF",
		`{"states": []}`:                        "0 states, want 1 to 100000",
		`{"states": 3}`:                         "states has the unexpected JSON type number",
		`{"states": [null]}`:                    "state 0: want an object, found null",
		`{"states": [{"x": 1}]} {}`:             "unexpected data after the end",
		`{"states": [{"x": 1}], "loop": 1}`:     "loop returns to state 1, but the states are 0 to 0",
		`{"states": [{"x": 1}], "loop": -1}`:    "loop returns",
		`{"vars": ["y"], "states": [{"x": 1}]}`: `has no value for variable "y"`,
		`{"states": [{"x": 1.5}]}`:              "1.5 is not an integer",
		`{"states": [{"x": ` + strings.Repeat("1", 1e6) + `}]}`:                                   "has more than 10000 digits",
		`{"states": [{"x": ` + strings.Repeat(`{"a":`, 11) + `1` + strings.Repeat("}", 12) + `]}`: "to a depth of more than 10",
		`{"states": [{"x": {"#map": [` + strings.Repeat("[1,1],", 1e5) + `1]}}]}`:                 "an object or array has more than 10000 elements",
		`{"states": [` + strings.Repeat("{},", 1e5) + `{}]}`:                                      "100001 states, want 1 to 100000",
		`{"states": [{"x": null}]}`:                                                               "null is not a valid value",
		`{"states": [{"x": {"#bigint": "4.5"}}]}`:                                                 "#bigint is 4.5",
		`{"states": [{"x": {"#bag": []}}]}`:                                                       "#bag is not a valid ITF value",
		`{"states": [{"x": {"#map": 4}}]}`:                                                        "#map is not a list",
		`{"states": [{"x": {"#map": [[1]]}}]}`:                                                    "an entry of #map is not a pair",
		`{"states": [{"a::x": 1, "b::x": 2}]}`:                                                    `state 0 has two variables x: "a::x" and "b::x"`,
		`{"state": [[1, {"x": 1}], [1, {"x": 2}]]}`:                                               "state number 1 is a duplicate, or is outside 1 to 2",
		`{"state": [[1]]}`:                                          "want states as [number, values]",
		`{"state": [[1, {"x": 1}]], "action": [[]]}`:                "an action lacks its source or target state",
		`{"states": [{"network": {"#map": [["m", 0]]}}]}`:           "0 copies",
		`{"states": [{"network": {"#map": [["m", 1], ["m", 2]]}}]}`: `"m" twice`,
	} {
		_, err := report.ReadITF(strings.NewReader(text))
		assert.ErrorContains(t, err, says, text)
	}
	_, err := report.ReadITF(strings.NewReader(`{"states": [{"x": 1}]}`), "y")
	assert.ErrorContains(t, err, `variable "y"`)
	f, err := report.ReadITF(strings.NewReader(`{"vars": ["x", "q"], "states": [{"x": 1, "q": {"#set": []}}]}`), "x")
	require.NoError(t, err)
	assert.Equal(t, [][]contract.Field{{{Path: "x", Value: "1"}}}, f.States)
}

// TestReadITFForms reads the different encodings that tools use for the same state: a single node that is its own
// leader.
func TestReadITFForms(t *testing.T) {
	const epoch = `"epoch": {"#bigint": "2"}`
	for name, text := range map[string]string{
		"plain":                             `{"A": {"role": "Leader", "epoch": 2}}`,
		"a variant without a value":         `{"A": {"role": {"tag": "Leader", "value": {"#tup": []}}, ` + epoch + `}}`,
		"of an earlier Quint":               `{"A": {"role": {"tag": "Leader", "value": {}}, ` + epoch + `}}`,
		"of Apalache":                       `{"A": {"role": {"tag": "Leader", "value": "U_OF_UNIT"}, ` + epoch + `}}`,
		"of Quint over Apalache":            `{"A": {"role": {"tag": "Leader", "value": {"tag": "UNIT", "value": "U_OF_UNIT"}}, "epoch": {"#bigint": 2}}}`,
		"choices of Quint":                  `{"A": {"role": "Leader", "epoch": 2}, "mbt::actionTaken": "go", "mbt::nondetPicks": {"r": {"#tup": []}}}`,
		"variables of Apalache for a loop":  `{"A": {"role": "Leader", "epoch": 2}, "__InLoop": false, "__saved_A": [1]}`,
		"a name with its module":            `{"main::raft::A": {"role": "Leader", "epoch": 2}}`,
		"a function":                        `{"A": {"#map": [["role", "Leader"], ["epoch", 2]]}}`,
		"a value of an uninterpreted type":  `{"A": {"role": "Leader_OF_ROLE", "epoch": 2}}`,
		"a value that could not be written": `{"A": {"role": "Leader", "epoch": 2, "log": {"#unserializable": "Seq(Int)"}}}`,
		"a constant":                        `{"A": {"role": "Leader", "epoch": 2}, "Nodes": {"#set": ["A"]}}`,
	} {
		f, err := report.ReadITF(strings.NewReader(`{"params": ["Nodes"], "states": [` + text + `]}`))
		require.NoError(t, err, name)
		assert.ElementsMatch(t, []contract.Field{{Path: "A.role", Value: "Leader"}, {Path: "A.epoch", Value: "2"}}, f.States[0], name)
	}
	f, err := report.ReadITF(strings.NewReader(`{"states": [{"nodes": {"#map": [["A", {"role": "Leader"}], ["B", {"role": "Follower"}]]}}]}`))
	require.NoError(t, err)
	assert.Equal(t, [][]contract.Field{{{Path: "nodes.A.role", Value: "Leader"}, {Path: "nodes.B.role", Value: "Follower"}}}, f.States)
}

// TestReadTLC reads a TLC counterexample with a loop, in the formats of several TLC versions.
func TestReadTLC(t *testing.T) {
	const trace = `"state": [[1, {"x": 0}], [2, {"x": 1}], [3, {"x": 2}]],
		"action": [[[1, {"x": 0}], {"name": "Next"}, [2, {"x": 1}]], [[2, {"x": 1}], {"name": "Next"}, [3, {"x": 2}]], [[3, {"x": 2}], {"name": "Next"}, [2, {"x": 1}]]]`
	for _, text := range []string{"{" + trace + "}", `{"counterexample": {` + trace + `}, "vars": ["x"]}`} {
		f, err := report.ReadITF(strings.NewReader(text))
		require.NoError(t, err)
		assert.Equal(t, [][]contract.Field{{{Path: "x", Value: "0"}}, {{Path: "x", Value: "1"}}, {{Path: "x", Value: "2"}}}, f.States)
		require.NotNil(t, f.Loop)
		assert.Equal(t, 1, *f.Loop)
	}
}

// Any input gives an error, or a behaviour that can be replayed without a panic.
func FuzzReadITF(f *testing.F) {
	f.Add([]byte(`{"#meta": {}, "vars": ["x"], "states": [{"#meta": {"index": 0}, "x": 0}, {"x": {"#bigint": "1"}}], "loop": 0}`))
	f.Add([]byte(`{"states": [{"network": {"#map": [["ping A->B 7", 1]]}, "A": {"seq": 0}}]}`))
	f.Add([]byte(`{"states": [{"x": {"#map": [[1, true]]}}]}`))
	f.Add([]byte(`{"states": [{"x": {"#unserializable": "absent"}}]}`))
	f.Add([]byte(`{"state": [[1, {"x": 0}]], "action": [[[1, {}], {}, [1, {}]]]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		trace, err := report.ReadITF(bytes.NewReader(text))
		if err != nil {
			return
		}
		if len(trace.States) == 0 || len(trace.States) != len(trace.Network) {
			t.Fatalf("%d states, %d networks", len(trace.States), len(trace.Network))
		}
		for i := range trace.States {
			trace.States[i] = trace.States[i][:min(len(trace.States[i]), 9)]
		}
		r, err := Replay(t.Context(), newGrid(sample.Grid{Side: 3}), trace, 50)
		if err == nil && r.Accepted == (r.Rejection != nil) {
			t.Fatalf("%+v", r)
		}
		_, _ = Replay(t.Context(), explore.Interned(&sample.Relay{Processes: 2, InFlight: 1, MaxSeq: 1}), trace, 50)
	})
}
