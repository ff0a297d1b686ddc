package workcopy

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// newCopy writes a small working copy, and enters a directory of it.
func newCopy(t *testing.T, files map[string]string) *Copy {
	root := t.TempDir()
	source := fstest.MapFS{"spec/kraft/doc.go": {Data: []byte("package kraft\n")}, "internal/proof/meaning/doc.go": {Data: []byte("package meaning\n")}}
	for name, text := range files {
		source[name] = &fstest.MapFile{Data: []byte(text)}
	}
	require.NoError(t, os.CopyFS(root, source))
	t.Chdir(filepath.Join(root, "spec"))
	c, err := Find()
	require.NoError(t, err)
	require.NotNil(t, c)
	return c
}

func TestFindOutsideACopy(t *testing.T) {
	t.Chdir(t.TempDir())
	c, err := Find()
	require.NoError(t, err)
	assert.Nil(t, c)
}

func TestNewer(t *testing.T) {
	c := newCopy(t, map[string]string{
		"spec/a/same.go": "x\r\n", "spec/a/edited.go": "new", "spec/a/added.go": "", "spec/a/a_test.go": "new", "spec/a/.#edited.go": "",
		"spec/a/page.tmpl": "", "spec/a/README.md": "", "spec/unused/b.go": "", "docs/m.fol": "new",
	})
	built := fstest.MapFS{}
	for name, text := range map[string]string{"spec/a/same.go": "x\n", "spec/a/edited.go": "old", "spec/a/deleted.go": "", "spec/a/a_test.go": "old", "docs/m.fol": "old"} {
		built[name] = &fstest.MapFile{Data: []byte(text)}
	}
	newer, err := c.Newer(built)
	require.NoError(t, err)
	assert.Equal(t, []string{"docs/m.fol", "spec/a/added.go", "spec/a/deleted.go", "spec/a/edited.go"}, newer)
}

func TestOnlyTheCopysProgramRunsItsCode(t *testing.T) {
	c := newCopy(t, nil)
	installed, err := executable()
	require.NoError(t, err)
	assert.ErrorIs(t, c.Go(t.Context(), io.Discard, "version"), ErrInstalled)

	if os.Symlink(filepath.Dir(installed), filepath.Join(c.Root, "bin")) == nil {
		assert.False(t, c.OwnsProgram(), "a stranger's link to the installed programs")
	}
}

// program prints its word, once it has the one of the working copy.
const program = `package main

import (
	"context"
	"embed"
	"fmt"
	"os"

	"github.com/quorate/quorate/internal/workcopy"
)

//go:embed spec/kraft/*.go
var source embed.FS

func main() {
	c, _ := workcopy.Find()
	if newer, _ := c.Newer(source); newer != nil {
		fmt.Print(c.Restart(context.Background(), os.Stdout, ".", newer))
		os.Exit(2)
	}
	word, _ := source.ReadFile("spec/kraft/doc.go")
	fmt.Print(string(word), os.Args[1:])
}
`

func TestRestart(t *testing.T) {
	files := map[string]string{"main.go": program, "go.mod": "module github.com/quorate/quorate\n\ngo 1.27\n"}
	for _, name := range []string{"copy.go", "build.go"} {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		files["internal/workcopy/"+name] = string(text)
	}
	c := newCopy(t, files)
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-o", "bin/", ".")
	build.Dir = c.Root
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	run := func(word string) string {
		require.NoError(t, os.WriteFile("kraft/doc.go", []byte(word), 0o644))
		out, _ := exec.CommandContext(t.Context(), filepath.Join(c.Root, "bin", "quorate"), "two words").CombinedOutput()
		return string(out)
	}
	assert.Equal(t, "edited[two words]", run("edited"))

	require.NoError(t, os.WriteFile("../mistake.go", []byte("package main\nvar x int = 1.5\n"), 0o644))
	assert.Regexp(t, `(?s)mistake.go:2.*go build: exit status 1$`, run("again"))

	require.NoError(t, os.WriteFile("../mistake.go", []byte("package main\nfunc init() { panic(`a typo`) }\n"), 0o644))
	assert.Regexp(t, `(?s)does not start.*a typo`, run("again"))
	require.NoError(t, os.Remove("../mistake.go"))
	assert.Equal(t, "again[two words]", run("again"))
	left, err := os.ReadDir("../bin")
	require.NoError(t, err)
	assert.Len(t, left, 1)
}

func TestRefuseOlder(t *testing.T) {
	newCopy(t, nil)
	built := fstest.MapFS{"kraft/doc.go": {Data: []byte("package kraft\n")}}
	assert.NoError(t, RefuseOlder(built))

	require.NoError(t, os.WriteFile("kraft/kip1.go", nil, 0o644))
	assert.ErrorContains(t, RefuseOlder(built), "spec/kraft/kip1.go changed")

	require.NoError(t, os.Chtimes("kraft/kip1.go", time.Time{}, time.Unix(1, 0)))
	assert.NoError(t, RefuseOlder(built), "an overlay")
}
