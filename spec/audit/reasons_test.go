package audit

import (
	"flag"
	"fmt"
	"go/format"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/simulate"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/internal/guards"
)

var (
	refuteStates = flag.Uint64("refute-states", 400, "search the default models below this size for a counterexample to a guard's reason")
	refuteWalks  = flag.Uint64("refute-walks", 2, "take this many long walks without each guard that has only a reason")
)

// A guard that has only a reason can be dropped, and no outcome is violated.
func TestNoReasonIsRefuted(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Merge, "refute-states")
	for _, m := range explainedModules() {
		t.Run(m.Name, func(t *testing.T) {
			r := newRefutation(m, func(guards.Row) bool { return true })
			reasons := len(r.standing)
			r.settling = 10_000 // the long walks check it too
			r.walk(t)
			for _, model := range modelsIn(m) {
				if !model.Deep && model.Unsafe == "" && model.Distinct < *refuteStates {
					require.NoError(t, r.search(model, r.standing))
				}
			}
			assert.Empty(t, r.findings)
			t.Logf("%d of %d reasons stand after %d searches, with %s states; %d searches were cut short",
				len(r.standing), reasons, r.searches, gate.Count(r.states), r.cut)
		})
	}
}

// walk takes long walks without each guard, if the module has such walks.
func (r *refutation) walk(t *testing.T) {
	if r.module.Walks == nil || *refuteWalks == 0 {
		return
	}
	for _, guard := range slices.Clone(r.standing) {
		opt := simulate.Options{Seed: 1, Behaviours: *refuteWalks, Raw: true, Properties: r.claims(guard, r.module.Walks.Properties)}
		result, err := gate.RunWalks(r.module, module.Variant{DropGuard: guard}, opt)
		require.NoError(t, err, guard)
		if len(result.Violations) > 0 {
			v := result.Violations[0]
			r.refute(guard, fmt.Sprintf("%s is violated in walk %d of %s", v.Property, v.Behaviour, result.Spec))
		}
	}
}

// The page says "no outcome" only of reasons that were searched.
func TestReasonsAreSearched(t *testing.T) {
	var record strings.Builder
	for _, m := range explainedModules() {
		r := newRefutation(m, func(row guards.Row) bool { return !row.IsSearched(m.Name) || *update && isOfKIP(m, row) })
		if !*update {
			assert.Empty(t, r.standing, "run make protocol, which searches these reasons of %s", m.Name)
			continue
		}
		require.NoError(t, r.searchModels(smallStates))
		t.Logf("%s: %d reasons stand after %d searches", m.Name, len(r.standing), r.searches)
		require.Empty(t, strings.Join(r.findings, "\n"))
		for _, row := range guards.Table[m.Name] {
			if row.HasReason() {
				fmt.Fprintf(&record, "%q: %q,\n", m.Name+" "+row.Guard, row.Record(m.Name, r.taken[actionOfGuard(row.Guard)]))
			}
		}
	}
	if *update {
		const file, start = "../internal/guards/searched.go", "map[string]string{"
		old, err := os.ReadFile(file)
		require.NoError(t, err)
		head, _, _ := strings.Cut(string(old), start)
		text, err := format.Source([]byte(head + start + "\n" + record.String() + "}\n"))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(file, text, 0o644))
	}
}

func TestFalseReasonFailsTheCheck(t *testing.T) {
	const guard = "BecomeLeader.HasMajority"
	rows := guards.Table["election"]
	row := &rows[slices.IndexFunc(rows, func(r guards.Row) bool { return r.Guard == guard })]
	defer func(was guards.Row) { *row = was }(*row)
	*row = guards.Row{Guard: guard, Text: "a single vote is enough"}

	var out strings.Builder
	g := &gate.Gate{Out: &out}
	require.NoError(t, NewReasons(g, replication()))
	assert.Equal(t, gate.Violated, g.Verdict())
	assert.Contains(t, out.String(), "The reason for "+guard+" is false")
	assert.Contains(t, out.String(), "-drop-guard")
}
