package audit

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/checker/simulate"
)

// screenLines is the most lines that the last screen may have.
const screenLines = 40

// passedGate returns a gate in which every default model holds with its pinned count, but tests all but one property.
func passedGate(untested string) *gate.Gate {
	g := &gate.Gate{Results: map[string]*checker.Result{}, Walked: map[string]*simulate.Result{}}
	for _, m := range Specifications {
		var verdicts []report.PropertyResult
		for _, p := range m.Properties {
			if p.Kind != checker.Sometimes {
				verdicts = append(verdicts, report.PropertyResult{Name: p.Name, Verdict: "holds", Untested: p.Name == untested})
			}
		}
		for _, model := range m.Models {
			if !model.Deep && model.Unsafe == "" {
				g.Results[model.Name] = &checker.Result{Status: checker.Holds, Distinct: model.Distinct, Properties: verdicts}
			}
		}
		if m.Walks != nil {
			g.Walked[m.Name] = &simulate.Result{Behaviours: uint64(m.Walks.Number)}
		}
	}
	return g
}

func TestLastScreen(t *testing.T) {
	var screen strings.Builder
	require.NoError(t, writeGuarantees(&screen, passedGate("")))
	assert.LessOrEqual(t, strings.Count(screen.String(), "\n"), screenLines, screen.String())
	text := strings.Join(strings.Fields(screen.String()), " ")
	for _, s := range subjects {
		_, rest, _ := strings.Cut(text, s.title)
		assert.Regexp(t, `^: [1-9]\d* theorems? proved, [1-9]\d* guarantees enumerated, [1-9][\d,]* walks sampled`, rest, s.title)
	}
	assert.Contains(t, text, "3 voters, no crash, no client's record")
	assert.Contains(t, text, "2 voters, 1 crash, 1 client's record")
	assert.Contains(t, text, "Each has 1 observer, 2 epochs, 1 snapshot, no voter change, no Pre-Vote")
}

func TestLastScreenRefusesAnUnsupportedSentence(t *testing.T) {
	assert.ErrorContains(t, writeGuarantees(io.Discard, passedGate("PersistFirst")), "no model checks PersistFirst")
	_, err := guarantee{theorems: "VoteOnce"}.sentence(nil)
	assert.ErrorContains(t, err, "no theorem VoteOnce")
}
