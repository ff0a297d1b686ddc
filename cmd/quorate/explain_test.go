package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

func explained(t *testing.T, args ...string) *checker.Result {
	_, stdout, stderr := quorate(append([]string{"check", "-explain", "-json"}, args...)...)
	require.Empty(t, stderr)
	var r checker.Result
	require.NoError(t, json.Unmarshal([]byte(stdout), &r))
	require.NotNil(t, r.Explanation)
	return &r
}

// check -explain and the why command must agree on the actions that bounds disable. The first counts during the
// run, in the states that reach a bound; the second counts over all states.
func TestExplainCountsAsWhyDoes(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for _, model := range []string{"commit", "flush", "truncation"} {
		r := explained(t, "-model", model, "-workers", "2")
		assert.True(t, r.Explanation.Counted && r.Explanation.Complete)
		counted := map[string]uint64{}
		for _, c := range r.Explanation.Cuts {
			name := c.Name
			switch c.Kind {
			case "budget":
				name = "budget of " + c.Name
			case "in flight":
				name = "messages in flight"
			}
			for _, a := range c.Actions {
				counted[a.Name+", "+name] = a.States
				assert.LessOrEqual(t, a.States, c.States, "%s: %s of %s", model, a.Name, name)
			}
		}
		require.NotEmpty(t, counted, model)
		for _, a := range r.Actions {
			code, stdout, _ := quorate("why", "-json", "-model", model, a.Name)
			require.NotEqual(t, exitUsage, code)
			var w ask.WhyResult
			require.NoError(t, json.Unmarshal([]byte(stdout), &w))
			for _, c := range w.Conditions {
				key := a.Name + ", " + c.Name
				if c.Bound {
					assert.Equal(t, c.Alone, counted[key], "%s: %s", model, key)
				} else {
					assert.NotContains(t, counted, key)
				}
				delete(counted, key)
			}
		}
		for key := range counted { // the why command does not cover network actions
			assert.Regexp(t, `^(Duplicate|CloseConnection), `, key, model)
		}
	}
}

func TestExplain(t *testing.T) {
	for _, c := range []struct {
		args string
		code int
		says []string
	}{
		{"-model commit", exitHolds, []string{
			"All 11,707 states that the model can reach within its bounds were checked.",
			`The bound "epochs" blocked a step in 11,706 states; it alone disabled BecomeCandidate in 11,706.`,
			"The budget of 1 client records was used up in 9,837 states; it alone disabled Append in 9,837.",
			"The model has no crashes, no lost disks,",
			"Never taken, since the model allows no resignations: CheckQuorumResign, Resign, SkipEpochs.",
			"Silent: no response to BeginQuorumEpoch ever arrives.", "Stand: only some replicas may become candidates, in epoch 1 {A}.",
			"64-bit fingerprints", "Never reached: LogTruncated,"}},
		{"-model commit -exact -property ElectionSafety", exitHolds, []string{"Whole states were compared", "Not checked: LogMatching, "}},
		{"-model upgrade -symmetry", exitHolds, []string{"explored once (2 permutations)", "MergeFlush: each write is flushed"}},
		{"-model commit -max-depth 4", exitLimit, []string{"ended early (depth) after exploring behaviours of up to 3 steps"}},
		{"-model commit -order dfs", exitHolds, []string{"The actions that bounds disabled were not counted"}},
		{"-model lease", exitHolds, []string{"were not counted"}},
		{"-model figure8 -mutate KAFKA-12619", exitViolated, []string{
			"one guard short: C: BecomeLeader, disabled by HasMajority", "disabled by NotGranted", // the voter varies among equally short counterexamples
			"no shorter counterexample exists", "in flight was not reached in the explored states."}},
		{"-model flush -mutate KAFKA-10533 -order dfs", exitViolated, []string{"one guard short: ", "The counterexample is usually not the shortest"}},
	} {
		code, stdout, stderr := quorate(append([]string{"check", "-explain"}, strings.Fields(c.args)...)...)
		assert.Equal(t, c.code, code, "%s\n%s", c.args, stderr)
		text := strings.Join(strings.Fields(stdout), " ") // the output may wrap anywhere
		for _, s := range c.says {
			assert.Contains(t, text, s, c.args)
		}
		assert.Contains(t, stdout, "  scope of the verdict\n    - ", c.args)
	}
	_, stdout, _ := quorate("check", "-model", "flush", "-mutate", "KAFKA-10533")
	assert.NotContains(t, stdout, "one guard short")
	assert.NotContains(t, stdout, "scope of the verdict")
	code, _, stderr := quorate("check", "-explain")
	assert.Equal(t, exitUsage, code)
	assert.Contains(t, stderr, "require -model")
}

// The "one guard short" notes appear only in the last three states of a counterexample.
func TestExplainMarksTheLastStates(t *testing.T) {
	r := explained(t, "-model", "flush", "-mutate", "KAFKA-10533")
	trace := r.Violations[0].Trace
	short := 0
	for n, s := range trace {
		if n < len(trace)-3 {
			assert.Empty(t, s.OneShort)
		}
		short += len(s.OneShort)
	}
	assert.Positive(t, short)
}

func TestCheckWhy(t *testing.T) {
	code, stdout, _ := quorate("check", "-model", "commit", "-why", "LeaveResigned")
	assert.Equal(t, exitViolated, code)
	_, same, _ := quorate("why", "-model", "commit", "LeaveResigned")
	assert.Equal(t, same, stdout)
	code, stdout, _ = quorate("check", "-model", "commit,flush", "-why", "BecomeLeader")
	assert.Equal(t, exitHolds, code)
	assert.Contains(t, stdout, "states of commit")
	assert.Contains(t, stdout, "states of flush")
	for args, says := range map[string]string{
		"check -model commit -why BecomeLeader -explain": "cannot be used with",
		"check -model commit -why Becom":                 `no action "Becom"`,
		"check -why BecomeLeader":                        "require -model",
	} {
		code, _, stderr := quorate(strings.Fields(args)...)
		assert.Equal(t, exitUsage, code, args)
		assert.Contains(t, stderr, says, args)
	}
}

// why -step examines one state of a counterexample. Here C lacks B's vote in state 20, and has it in state 21.
func TestWhyStep(t *testing.T) {
	bug := "why -model figure8 -mutate KAFKA-12619 BecomeLeader -step "
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{bug + "20", exitViolated, "C: BecomeLeader: refused by HasMajority\n"},
		{bug + "21", exitHolds, "C: BecomeLeader is enabled\n"},
		{bug + "0", exitViolated, "BecomeLeader of figure8 in state 0 of the counterexample to CommittedStable\n"},
		{"why -model flush -mutate KAFKA-10533 BecomeLeader -step 0", exitViolated, "A: BecomeLeader: refused by IsCandidate, then HasMajority\n"},
		{bug + "23", exitUsage, "has states 0 to 22, and no state 23"},
		{bug + "-1", exitUsage, "-step needs a non-negative state number"},
		{bug + "1 -at exposed==1", exitUsage, "cannot be used with -at"},
		{"why -model commit BecomeLeader -step 1", exitUsage, "no property of commit is violated"},
		{"why -model election -mutate majority-of-one-less Append -step 1", exitViolated, "the model allows no client records"},
	} {
		code, stdout, stderr := quorate(strings.Fields(c.args)...)
		assert.Equal(t, c.code, code, "%s\n%s%s", c.args, stdout, stderr)
		assert.Contains(t, stdout+stderr, c.says, c.args)
	}
}

// Diagrams name the failing part of a property, as the text report does.
func TestDiagramsNameFailingPart(t *testing.T) {
	because := "C leads epoch 4 and holds [L2C] there"
	for _, format := range []string{"text", "svg", "html"} {
		_, stdout, _ := quorate("check", "-model", "figure8", "-mutate", "KAFKA-12619", "-format", format)
		assert.Contains(t, stdout, because, fmt.Sprint(format))
	}
}
