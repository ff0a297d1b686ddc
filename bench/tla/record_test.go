package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	checked "github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec/designs/leadership"
	"github.com/quorate/quorate/spec/kraft/catalogue"
)

const rerun = "change the TLA+ version to match, then run: make tla TLA2TOOLS=tla2tools.jar TLAFLAGS=-record"

func explore(t *testing.T, name, mutation string, properties ...string) *checker.Result {
	m, ok := catalogue.Module().ModelNamed(name)
	if !ok {
		m, ok = leadership.Module().ModelNamed(name)
	}
	require.True(t, ok, "%s has the unknown model %s", recordFile, name)
	s, err := m.New(checked.Variant{Mutation: mutation})
	require.NoError(t, err)
	r, err := s.Run(checker.Options{Workers: 1, Properties: properties})
	require.NoError(t, err)
	return r
}

// The TLA+ modules are unchanged since TLC's recorded run, and the Go specification matches the recorded counts.
func TestRecord(t *testing.T) {
	testlevel.Require(t, testlevel.Merge) // after a change of the protocol, it passes only once TLC has run
	r, err := readRecord(modules)
	require.NoError(t, err)
	hash, err := r.hash(modules)
	require.NoError(t, err)
	assert.Equal(t, r.Modules, hash, "the modules changed since TLC ran: "+rerun)
	require.NotEmpty(t, r.Models)
	require.NotEmpty(t, r.Mutations)
	for name, want := range r.Models {
		ours := explore(t, name, "")
		assert.Equal(t, want, counts{ours.Distinct, ours.Generated + ours.Initial, ours.Depth}, "model %s: %s", name, rerun)
	}
	for id, steps := range r.Mutations {
		model, property := caughtBy(id)
		ours := explore(t, model, id, property)
		require.NotEmpty(t, ours.Violations, id)
		assert.Equal(t, steps, len(ours.Violations[0].Trace)-1, "mutation %s: %s", id, rerun)
	}
}

// The hash changes when a rule or a recorded model changes, but not when a comment or another model does.
func TestHash(t *testing.T) {
	r := record{Models: map[string]counts{"single": {}}}
	before, err := r.hash(modules)
	require.NoError(t, err)
	for _, c := range []struct {
		module, old, new string
		same             bool
	}{
		{"Election", `\notin`, `\in`, false},
		{"Models", "Model_single ==\n    [voters |-> 1", "Model_single ==\n    [voters |-> 2", false},
		{"Models", "Model_pair ==\n    [voters |-> 2", "Model_pair ==\n    [voters |-> 3", true},
		{"Election", `\* `, `\* Reworded. `, true},
		{"Election", "(* ", "(* Reworded. ", true},
		{"Models", "\n", "\r\n", true},
	} {
		dir := t.TempDir()
		require.NoError(t, os.CopyFS(dir, os.DirFS(modules)))
		text := module(t, c.module)
		require.Contains(t, text, c.old)
		require.NoError(t, os.WriteFile(filepath.Join(dir, c.module+".tla"), []byte(strings.ReplaceAll(text, c.old, c.new)), 0o644))
		after, err := r.hash(dir)
		require.NoError(t, err)
		assert.Equal(t, c.same, after == before, "%q for %q", c.new, c.old)
	}
}
