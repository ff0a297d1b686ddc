package rounds

import (
	"flag"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var updateArgued = flag.Bool("update", false, "record that the argument of docs/rounds.md holds for the present history and guarantees")

func TestArgued(t *testing.T) {
	c, err := compileSource(source)
	require.NoError(t, err)
	var lines strings.Builder
	for _, d := range slices.SortedFunc(maps.Keys(c.arguedDeclarations()), byName) {
		lines.WriteString(c.lineOf(d) + "\n")
	}
	if *updateArgued {
		require.NoError(t, os.WriteFile("argued.txt", []byte(lines.String()), 0o644))
		return
	}
	assert.Empty(t, c.unargued())
}

func TestOnlyArguedDeclarationsMatter(t *testing.T) {
	const sortedDraft = "//spec:invariant Crash: sorted\nfunc calm(r *Replica, g *Ghost) bool { return true }"
	for _, c := range []struct {
		name, file, addition string
		// old and now replace a text of the file.
		old, now string
		// named is the declaration that the refusal names, and concerned are some of its guarantees. Both are empty if there is none.
		named, concerned string
	}{
		{name: "a guarantee", file: "invariants.go", old: "func logMatching(a, b *Replica) bool {", now: "func logMatching(a, b *Replica) bool { _ = a;",
			named: "logMatching", concerned: "no verdict on LogMatching ("},
		{name: "a part", file: "invariants.go", old: "//spec:part StateMachineSafety: sorted", now: "//spec:part StateMachineSafety: sorted leaders",
			named: "agreesWithExposed", concerned: "no verdict on StateMachineSafety ("},
		{name: "a helper", file: "invariants.go", old: "func Overlap(a, b Set) bool {", now: "func Overlap(a, b Set) bool { _ = a",
			named: "Overlap", concerned: "no verdict on QuorumOverlap ("},
		{name: "the history", file: "history.go", old: "func Concerns(old, now *Replica) bool {", now: "func Concerns(old, now *Replica) bool { _ = old",
			named: "Concerns", concerned: "ElectionSafety"},
		{name: "a new guarantee", file: "invariants.go", addition: sortedDraft, named: "calm", concerned: "no verdict on Calm ("},

		{name: "a draft's guarantee", file: "kip.go", addition: sortedDraft},
		{name: "a comment", file: "history.go", old: "func Concerns(old, now *Replica) bool {", now: "func Concerns(old, now *Replica) bool { // why"},
		{name: "another formula of the same file", file: "invariants.go", addition: "//spec:invariant Crash\nfunc calm(r *Replica) bool { return true }"},
		{name: "a new variable", file: "state.go", old: "type Replica struct {", now: "type Replica struct {\nNaps int8"},
	} {
		t.Run(c.name, func(t *testing.T) {
			files := withCode(t, "return true", "")
			text := string(files[c.file].Data)
			require.Contains(t, text, c.old)
			files[c.file].Data = []byte(strings.Replace(text, c.old, c.now, 1) + "\n" + c.addition)
			compiled, err := compileSource(files)
			require.NoError(t, err)

			refusal := compiled.unargued()
			if c.named == "" {
				assert.Empty(t, refusal)
				return
			}
			assert.Regexp(t, `^`+c.named+` \(spec/kraft/`+c.file+`:\d+\) has changed`, refusal)
			assert.Contains(t, refusal, c.concerned)
			assert.NotRegexp(t, `[0-9a-f]{16}`, refusal, "it must offer no digest to paste")
		})
	}
}

// In a draft's file, a guarantee of the protocol could change without a trace.
func TestArguedFormulaCannotBecomeADraft(t *testing.T) {
	files := withCode(t, "return true", "")
	files["kip_invariants.go"] = files["invariants.go"]
	delete(files, "invariants.go")
	compiled, err := compileSource(files)
	require.NoError(t, err)
	assert.Contains(t, compiled.unargued(), "is no longer part of the protocol's sorted guarantees")
}
