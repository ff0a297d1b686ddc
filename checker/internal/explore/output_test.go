package explore

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/report"
)

func TestTraceText(t *testing.T) {
	sys := &sample.Relay{Processes: 2, InFlight: 1, MaxSeq: 1, CountTwice: true, Budgets: [4]uint8{0, 1, 0, 0}}
	r, err := Run(Interned(sys), Options{Workers: 1, Properties: []string{"AnswersBounded"}})
	require.NoError(t, err)
	var b bytes.Buffer
	require.NoError(t, r.WriteText(&b))
	text := b.String()
	before, rest, found := strings.Cut(text, "    1  ")
	require.True(t, found, text)
	assert.Equal(t, `relay: violated

  counterexample to AnswersBounded, 2 steps

    0  initial state
         A: seq 0, waiting 0, heard [0 0 0]
         B: seq 0, waiting 0, heard [0 0 0]
         network: ping A->B 7 in flight
         ghost: highest [0 0 0]
         budget: forget 0 of 1
`, before)
	steps, counts, found := strings.Cut(rest, "\n\n")
	require.True(t, found)
	assert.Equal(t, `B: HandlePing(0)  <- ping A->B 7
         B.heard: [0 0 0] -> [7 0 0]
         - network.ping A->B 7: in flight
         + network.pong B->A 7: in flight
    2  B: Forget(0)
         B.heard: [7 0 0] -> [0 0 0]
         budget.forget: 0 of 1 -> 1 of 1
       then
         A: seq 0, waiting 0, heard [0 0 0]
         B: seq 0, waiting 0, heard [0 0 0]
         network: pong B->A 7 in flight
         ghost: highest [0 0 0]
         budget: forget 1 of 1`, steps)
	assert.Regexp(t, `(?m)^  violates AnswersBounded \(always\): no more answers than are asked for$`, counts)
	assert.Regexp(t, `(?m)^    messages +in flight +1 +\d+$`, counts)
	assert.Regexp(t, `(?m)^    AnswersBounded +always +violated$`, counts)
	assert.NotContains(t, counts, "Lose", "a report with a counterexample lists only the actions that were taken")

	// A passing run also reports the actions that were never taken.
	held := &sample.Relay{Processes: 2, InFlight: 1, MaxSeq: 1, Budgets: [4]uint8{0, 1, 0, 0}}
	r, err = Run(Interned(held), Options{Workers: 1, Properties: []string{}})
	require.NoError(t, err)
	b.Reset()
	require.NoError(t, r.WriteText(&b))
	assert.Regexp(t, `(?m)^    forget +budget +1 +\d+$`, b.String())
	assert.Regexp(t, `(?m)^    Lose +0 +never taken$`, b.String())
}

func TestResultAsJSON(t *testing.T) {
	r, err := Run(NewGrid(sample.Grid{Side: 9, Wall: 2}), Options{})
	require.NoError(t, err)
	text, err := json.Marshal(r)
	require.NoError(t, err)
	var got map[string]any
	require.NoError(t, json.Unmarshal(text, &got))
	for _, name := range []string{
		"spec", "status", "distinct", "generated", "initial", "depth", "widest", "actions", "bounds",
		"stuck", "stopped", "properties", "violations", "expected_omissions", "workers", "seconds", "table_bytes",
	} {
		assert.Contains(t, got, name)
	}
	steps := got["violations"].([]any)[0].(map[string]any)["trace"].([]any)
	assert.Equal(t, map[string]any{"path": "x", "value": "2"}, steps[4].(map[string]any)["fields"].([]any)[0])
}

func TestChanges(t *testing.T) {
	got := report.Changes([]contract.Field{{Path: "a", Value: "1"}, {Path: "b", Value: "2"}, {Path: "c", Value: "3"}}, []contract.Field{{Path: "a", Value: "1"}, {Path: "c", Value: "4"}, {Path: "d", Value: "5"}})
	assert.Equal(t, []report.Change{{Path: "b", Old: "2", New: ""}, {Path: "c", Old: "3", New: "4"}, {Path: "d", Old: "", New: "5"}}, got)
}
