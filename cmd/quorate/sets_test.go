package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const smallBySets = `[[model]]
name = "small"
voters = 2
epochs = 1
records = 1
any_in_flight = true
sets = true
`

func TestSetsPrintNoUnknownFigure(t *testing.T) {
	file := write(t, smallBySets)
	code, stdout, stderr := quorate("check", "-file", file, "-details")
	require.Equal(t, exitHolds, code, stderr)
	assert.Regexp(t, `[1-9][\d,]+ distinct states, searched by sets`, stdout)
	assert.Regexp(t, `(?s)LinearizableRead +always +not tested.*BecomeLeader +taken.*Crash +never taken.*epochs +bound +- +reached`, stdout)
	assert.NotRegexp(t, `depth|steps/s|widest|collision`, stdout)

	reportFile := filepath.Join(t.TempDir(), "report.json")
	_, stdout, _ = quorate("check", "-file", file, "-json", "-report", "json", "-o", reportFile)
	var single map[string]any
	require.NoError(t, json.Unmarshal([]byte(stdout), &single))
	text, err := os.ReadFile(reportFile)
	require.NoError(t, err)
	var all struct{ Runs []map[string]any }
	require.NoError(t, json.Unmarshal(text, &all))
	for _, result := range []map[string]any{single, all.Runs[0]} {
		assert.Subset(t, result, map[string]any{"model": "small", "order": "sets", "generated": nil, "depth": nil, "widest": nil})
		assert.Contains(t, result["actions"], map[string]any{"name": "BecomeLeader", "fired": nil, "uncounted": true, "occurs": true})
		assert.Contains(t, result["actions"], map[string]any{"name": "Crash", "fired": nil, "uncounted": true, "occurs": false})
	}
}

func TestTableWithBothEngines(t *testing.T) {
	code, stdout, stderr := quorate("check", "-file", write(t, smallBySets+"[[model]]\nname = \"listed\"\nvoters = 2\n"))
	require.Equal(t, exitHolds, code, stderr)
	assert.Regexp(t, `(?m)^small .* holds +[\d,]+ +- +- `, stdout)
	assert.Regexp(t, `(?m)^listed .* holds +[\d,]+ +[\d,]+ +\d+ `, stdout)
	assert.Regexp(t, `over all rows, chance that a hash collision hid a state: [1-9]`, stdout)
}

func TestExitCodesOfSets(t *testing.T) {
	for _, c := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{"-mem", "1M"}, exitLimit, "limit (memory)"},
		{[]string{"-max-depth", "3"}, exitUsage, "does not support a limit on the depth (-max-depth)"},
		{[]string{"-drop-guard", "BecomeLeader.HasMajority"}, exitViolated, "counterexample to ElectionSafety, 4 steps"},
	} {
		code, stdout, stderr := quorate(append([]string{"check", "-model", "plain"}, c.args...)...)
		assert.Equal(t, c.code, code, c.args)
		assert.Contains(t, stdout+stderr, c.says)
	}
}

// Commands that were written before some models were searched by sets may select those by a pattern.
func TestPatternPassesOverModelsThatRefuseAnOption(t *testing.T) {
	for _, option := range [][]string{{"-order", "dfs"}, {"-witness", "SnapshotTaken"}} {
		_, stdout, stderr := quorate(append([]string{"check", "-model", "single", "-model", "pla?n"}, option...)...)
		assert.Contains(t, stdout, "single: ")
		assert.Contains(t, stderr, "not checked: plain is searched by sets, which does not support")
	}
	code, _, _ := quorate("check", "-model", "single", "-model", "pla?n", "-order", "dfs")
	assert.Equal(t, exitLimit, code)
	code, _, _ = quorate("check", "-model", "single", "-model", "plain", "-order", "dfs")
	assert.Equal(t, exitUsage, code, "the model was named")
}

func TestCampaignChecksAModelBySets(t *testing.T) {
	plan := filepath.Join(t.TempDir(), "plan.toml")
	text := fmt.Sprintf("[[check]]\nmodels = [\"small\"]\nflags = [\"-file\", %q]\n", write(t, smallBySets))
	require.NoError(t, os.WriteFile(plan, []byte(text), 0o666))
	code, stdout, stderr := quorate("campaign", "run", plan, "-out", t.TempDir())
	assert.Equal(t, exitHolds, code, stdout+stderr)
}
