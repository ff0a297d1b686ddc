package symbolic

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/proof/kraftproof"
	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// loadEdited returns the program and the theory after some edits.
func loadEdited(t *testing.T, v Variant, edits ...planted.Edit) (*Program, *logic.Theory) {
	t.Helper()
	files := edited(t, edits...)
	p, err := Load(root(t), files, v)
	require.NoError(t, err)
	proofs, err := fs.Sub(files, "docs/proofs")
	require.NoError(t, err)
	theory, err := kraftproof.WholeTheoryIn(proofs)
	require.NoError(t, err)
	return p, theory
}

func TestAPartIsExecutedAgainAfterAnyEditThatItReads(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	const part = "BecomeLeader"
	solver := logic.Solver{Name: "z3", Version: "5.5.0", Seed: 1, Cache: t.TempDir()}
	p, theory := loadEdited(t, Variant{})
	s := newStep(p, theory.Base())
	require.NoError(t, s.try(func() { s.refine(number(p.count("Action" + part))) }))
	p.memo(solver, theory, part).remember(s.called, true)
	assert.Equal(t, s.called, p.memo(solver, theory, part).recallCalled(new(bool)))
	isKnown := func(p *Program, theory *logic.Theory, s logic.Solver, part string) bool {
		return p.memo(s, theory, part).recall(new(bool))
	}

	unread, same := loadEdited(t, Variant{}, sub("election.go", "// BecomeLeader ", "// A comment.\n\n// BecomeLeader "),
		sub("commit.go", "return hw > r.EpochStart }", "return hw >= r.EpochStart }"))
	assert.True(t, isKnown(unread, same, solver, part), "after a comment, and an edit of a function that it does not call")

	for what, edit := range map[string]planted.Edit{
		"the action":          inBecomeLeader("r.Life++"),
		"a rule":              sub("commit.go", "return n/2 + 1", "return n / 2"),
		"the table":           sub("runner/tables_derived.go", "c.BecomeLeader(r)", "c.LoseDisk(r)"),
		"a type":              after("state.go", "type Replica struct {\n", "Extra bool\n"),
		"a new file":          add("more.go", "package kraft\n\nfunc (r *Replica) More() {}"),
		"a constant":          sub("meaning/scope.go", "maxEpoch  = 1 << 30", "maxEpoch = 1 << 29"),
		"a contract":          sub("meaning/contracts.go", "return run.Count >= 0 }", "return run.Count > 0 }"),
		"an axiom of logs":    sub("meaning/contracts.go", "empty.LastEpoch() == 0 && ", ""),
		"the mapping":         sub("meaning/mapping.go", "2*some.IDs.Len() > all", "2*some.IDs.Len() >= all"),
		"a guard of a model":  {File: "docs/proofs/model.fol", Old: "action BecomeLeader(n, q)\n", New: "action BecomeLeader(n, q)\n  require Never: false\n"},
		"a lemma of the step": {File: "docs/proofs/local.fol", New: "lemma More: true"},
	} {
		p, theory := loadEdited(t, Variant{}, edit)
		assert.False(t, isKnown(p, theory, solver, part), what)
	}

	assert.False(t, isKnown(p, theory, solver, "Resign"))
	assert.False(t, isKnown(p, theory.With(theory.Action(part).Without("HasMajority")), solver, part))
	for _, other := range []logic.Solver{{Name: "cvc5", Version: "5.5.0", Seed: 1}, {Name: "z3", Version: "5.6.0", Seed: 1}, {Name: "z3", Version: "5.5.0", Seed: 2}} {
		other.Cache = solver.Cache
		assert.False(t, isKnown(p, theory, other, part), other)
	}
	variant := *p
	variant.variant = Variant{DropAction: part, DropGuard: "HasMajority"}
	assert.False(t, isKnown(&variant, theory, solver, part))

	export := filepath.Join(t.TempDir(), "export")
	outline := func(data string) []byte {
		f := newFingerprint()
		require.NoError(t, os.WriteFile(export, []byte(data), 0o600))
		require.NoError(t, f.addCompiled("slices", export))
		return f.outline.Sum(nil)
	}
	assert.NotEqual(t, outline("of one Go"), outline("of the next"))
}

func TestProverDigest(t *testing.T) {
	digest := func(built, name, text string) string {
		return digestOfProver(built, []fs.FS{fstest.MapFS{"a.go": {Data: []byte("a")}, name: {Data: []byte(text)}}})
	}
	assert.NotEqual(t, digest("go1.27", "b.go", "b"), digest("go1.28", "b.go", "b"))
	assert.NotEqual(t, digest("go1.27", "b.go", "b"), digest("go1.27", "b.go", "c"))
	assert.Equal(t, digest("go1.27", "b_test.go", "b"), digest("go1.27", "b_test.go", "c"))

	// Whoever imports another package must add it to proverSources, unless no goal and no answer depends on it.
	const format = `{{range .Imports}}{{println .}}{{end}}`
	out, err := exec.CommandContext(t.Context(), "go", "list", "-f", format, ".", "../logic").Output()
	require.NoError(t, err)
	for path := range strings.FieldsSeq(string(out)) {
		if host, _, _ := strings.Cut(path, "/"); strings.Contains(host, ".") {
			assert.Contains(t, []string{
				"internal/proof/logic", "internal/shared/typecheck", // which are in proverSources
				"spec",                    // whose list of files is in the digest, and whose checks apply at each load
				"spec/kraft/system",       // for variants, of which nothing is kept
				"internal/workcopy",       // for the names of functions, which are not kept
				"internal/shared/charset", // whose result is in the digest of the model
			}, strings.TrimPrefix(path, modulePrefix))
		}
	}
}
