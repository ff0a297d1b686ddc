package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/shared/overlay"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

const small = `package p

type Message struct {
	Epoch, Offset int64
	Old           bool
}

type Replica struct{ Epoch, End int64 }

func Handle(r *Replica, m *Message) *Message {
	if m.Epoch < r.Epoch || m.Old {
		return nil
	}
	r.Epoch = m.Epoch
	r.End = m.Offset
	return &Message{Epoch: r.Epoch, Offset: r.End}
}
`

// alone is an importer for the only package that edited copies import.
type alone struct{}

func (alone) Import(path string) (*types.Package, error) {
	fset := token.NewFileSet()
	names, err := filepath.Glob("on/*.go")
	var files []*ast.File
	for _, name := range names {
		f, wrong := parser.ParseFile(fset, name, nil, 0)
		files, err = append(files, f), errors.Join(err, wrong)
	}
	if err != nil {
		return nil, err
	}
	conf := types.Config{IgnoreFuncBodies: true, Error: func(error) {}} // imports are not resolved
	p, _ := conf.Check(path, fset, files, nil)
	return p, nil
}

// Every operator finds code to edit, and all edits compile together.
func TestOperators(t *testing.T) {
	s := &source{
		dir: "p", rules: []string{"p.go"}, text: map[string]string{"p.go": small},
		types: alone{},
	}
	edits, err := s.edits()
	require.NoError(t, err)
	found := map[string]bool{}
	for _, e := range edits {
		found[fmt.Sprintf("%s %s: %s -> %s", e.Where, e.Operator, oneLine(e.Old), oneLine(e.New))] = true
	}
	for _, want := range []string{
		"p.go:11 half a condition: m.Epoch < r.Epoch || m.Old -> m.Old",
		"p.go:11 strict or not: < -> <=",
		"p.go:11 turned: < -> >",
		"p.go:11 negated: m.Old -> !(m.Old)",
		"p.go:11 another field: m.Epoch -> m.Offset",
		"p.go:14 left out: r.Epoch = m.Epoch -> ",
		"p.go:14 too early: r.Epoch = m.Epoch r.End = m.Offset -> r.End = m.Offset r.Epoch = m.Epoch",
		"p.go:16 not carried: Epoch: r.Epoch, -> ",
		"p.go:16 not carried: Offset: r.End -> ",
	} {
		assert.Contains(t, found, want)
	}
	operators := map[string]int{}
	for _, e := range edits {
		operators[e.Operator]++
	}
	assert.NotZero(t, operators["off by one"])
	assert.NotZero(t, operators["of another"])
	text, _ := s.edited(edits)
	_, wrong, err := s.check(text)
	require.NoError(t, err)
	assert.Empty(t, wrong)
}

// The step hook can be inserted into the file through which all modules except KRaft emit their steps.
func TestWatchedSteps(t *testing.T) {
	testlevel.Require(t, testlevel.Merge) // it reads the source of another package
	files := overlay.Files{}
	require.NoError(t, addStepHook(files, "../.."))
	_, err := parser.ParseFile(token.NewFileSet(), stepsFile, files[stepsFile], 0)
	assert.NoError(t, err)
	err = addStepHook(overlay.Files{stepsFile: files[stepsFile][:100]}, "../..")
	assert.ErrorContains(t, err, "cannot add the step hook")
}

func TestChangedLines(t *testing.T) {
	diff := "--- a/p/a.go\n+++ b/p/a.go\n@@ -3 +3 @@ func f() {\n-x\n+y\n@@ -9,0 +10,3 @@\n+x\n+y\n+z\n" +
		"--- a/p/b.go\n+++ b/p/b.go\n@@ -5 +4,0 @@\n-x\n"
	assert.Equal(t, []string{"a.go:10", "a.go:11", "a.go:12", "a.go:3", "b.go:4", "b.go:5"}, sorted(linesOf(diff)))
}

// Edits listed as unsettled are retried, unless the sample has changed.
func TestList(t *testing.T) {
	file := filepath.Join(t.TempDir(), "p.tsv")
	edits := sample(slices.Repeat([]edit{{Where: "p.go:1", Old: "a\n\tb"}}, 4), number, seed)
	require.NoError(t, writeList(file, edits, []verdict{{By: byWitness}, {By: byCounts}, {By: byWalks}, {By: byNothing}}))
	again, err := listed(file, edits)
	require.NoError(t, err)
	assert.Equal(t, []edit{edits[1], edits[3]}, again)
	edits[3].Where = "p.go:20"
	again, err = listed(file, edits)
	require.NoError(t, err, "the line number is ignored")
	assert.Equal(t, []edit{edits[1], edits[3]}, again)
	edits[3].Where = "q.go:20"
	_, err = listed(file, edits)
	assert.ErrorContains(t, err, "is out of date")
	edits[3].Where, edits[3].New = "p.go:1", "c"
	_, err = listed(file, edits)
	assert.ErrorContains(t, err, "is out of date")
}

// An interrupted run caches neither the verdict of an unfinished test nor a partly written result.
func TestInterruptedRun(t *testing.T) {
	r := &run{dir: t.TempDir()}
	try := func(script string) (verdict, error) {
		return cached(r, "edit", func() (verdict, error) { return underEdit(exec.Command("sh", "-c", script), 1) })
	}
	_, err := try("kill -TERM $$")
	require.Error(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(r.dir, "edit.json"), []byte(`{"By":`), 0o644))
	v, err := try("exit 1")
	require.NoError(t, err)
	assert.Equal(t, byTest, v.By)
}

// An edit is not classified as equivalent merely because no model calls its function.
func TestNotCalled(t *testing.T) {
	r := &run{dir: t.TempDir(), parallel: 1, module: &module.Module{}, edits: make([]edit, 3)}
	for i := range r.edits {
		_, err := cached(r, fmt.Sprint("edit-", i+1), func() (verdict, error) { return verdict{By: byNothing}, nil })
		require.NoError(t, err)
	}
	verdicts, err := r.checkEdits(map[string]*reach{"m": {Called: []int{1, 2}, Differ: []int{2}}})
	require.NoError(t, err)
	assert.Equal(t, []verdict{{By: byWalks}, {By: byNothing}, {By: byNothing}}, verdicts)
}
