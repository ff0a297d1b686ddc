package main

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	root "github.com/quorate/quorate"
	"github.com/quorate/quorate/internal/proof/symbolic"
	"github.com/quorate/quorate/internal/workcopy"
)

// enterCopy enters a working copy with this program's source, in which the test is an installed program.
func enterCopy(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, root.Source))
	edit, err := workcopy.ReadEdit(root.Source, nil)
	require.NoError(t, err)
	t.Chdir(dir)
	require.NoError(t, os.RemoveAll("cmd")) // which only a build needs
	require.NoError(t, os.MkdirAll(filepath.Dir(workcopy.ReleasedFile), 0o755))
	require.NoError(t, os.WriteFile(workcopy.ReleasedFile, edit.Digests(), 0o644))
}

func appendTo(t *testing.T, file, text string) {
	old, _ := os.ReadFile(file)
	require.NoError(t, os.WriteFile(file, append(old, text...), 0o644))
}

func TestNoVerdictOnAnOlderSource(t *testing.T) {
	const recording = "recording"
	recorded, err := filepath.Abs("../../traces/recorded/seed-19")
	require.NoError(t, err)
	enterCopy(t)
	require.NoError(t, os.CopyFS(recording, os.DirFS(recorded)))
	t.Setenv("PATH", t.TempDir()) // nothing may need go
	code, _, stderr := quorate("check", "-model", "2pc3")
	require.Equal(t, exitHolds, code)
	assert.Empty(t, stderr)

	appendTo(t, "spec/kraft/commit.go", "\nvar edited bool\n")
	for _, args := range []string{
		"check", "check -model 2pc3", "live", "find x", "diff x y", "why x", "simulate", "explore", "graph", "replay x", "models", "bugs", "bugs show x",
		"prove -refine", "prove -mutate KAFKA-12619", "kafka check 4.4", "campaign run x", "trace check " + recording,
	} {
		code, stdout, stderr := quorate(strings.Fields(args)...)
		assert.Equal(t, exitUsage, code, args)
		assert.Empty(t, stdout, args)
		assert.Contains(t, stderr, "spec/kraft/commit.go changed since this program was built", args)
	}
	for _, args := range []string{"prove snapshots -list", "history check " + recording, "version"} {
		code, _, stderr := quorate(strings.Fields(args)...)
		assert.Equal(t, exitHolds, code, "%s: %s", args, stderr)
	}

	require.NoError(t, os.MkdirAll(filepath.Dir(symbolic.InstalledZ3), 0o755))
	require.NoError(t, os.WriteFile(symbolic.InstalledZ3, []byte("#!/bin/sh\n: > ran\n"), 0o755))
	quorate("prove", "snapshots")
	assert.NoFileExists(t, "ran", "an installed program has run a file of the working copy")

	appendTo(t, "spec/reviewed.go", "\nvar edited bool\n")
	_, _, stderr = quorate("prove", "snapshots", "-list")
	assert.Contains(t, stderr, "spec/reviewed.go changed", "its digests are compiled in")

	appendTo(t, "spec/kraft/kip0.go", "package kraft\n\nfunc (c *Ctx) Nap(r *Replica) bool { return true }\n")
	code, _, stderr = quorate("prove", "actions", "-list")
	assert.Equal(t, exitUsage, code)
	assert.Contains(t, stderr, "go generate")
}

func TestOutsideAWorkingCopy(t *testing.T) {
	t.Chdir(t.TempDir())
	code, _, stderr := quorate("check", "-model", "2pc3")
	assert.Equal(t, exitHolds, code)
	assert.Contains(t, stderr, "the specification is this program's own: ")
}

// An edit of a package that is not embedded would go unnoticed.
func TestSourceHasAllThatDecidesAVerdict(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", ".").Output()
	require.NoError(t, err)
	for pkg := range strings.FieldsSeq(string(out)) {
		dir := strings.TrimPrefix(pkg, "github.com/quorate/quorate/")
		if workcopy.IsBelow(dir+"/", "spec/", "checker/", "internal/proof/", "internal/walks/") && dir != "checker/linear" {
			files, err := fs.Glob(root.Source, dir+"/*.go")
			require.NoError(t, err)
			assert.NotEmpty(t, files, "embed %s in doc.go", dir)
		}
	}
}

// A pattern that matches nothing would let a command answer for an older source.
func TestEachNeededPlaceIsEmbedded(t *testing.T) {
	unmatched := slices.Concat(prover, subjects)
	require.NoError(t, fs.WalkDir(root.Source, ".", func(name string, d fs.DirEntry, err error) error {
		unmatched = slices.DeleteFunc(unmatched, func(place string) bool { return !d.IsDir() && workcopy.IsBelow(name, place) })
		return err
	}))
	assert.Empty(t, unmatched)
}
