// Package planted builds the programs with deliberate faults, for tests that show that a check finds them.
//
// A list of faults is a file testdata/*-faults.json or testdata/*-fixes.json of any package. TestNoFaultIsStale
// in internal/conformance/defects finds all lists, and names each fault that a change of the source has made stale.
package planted

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/overlay"
)

// Fault is a planted fault or an undone fix.
type Fault struct {
	Name, Subject, What string
	// Missed is the reason why the check does not find the fault, or empty.
	Missed string
	// Edits are applied in order. Old must occur exactly once in File, which is a path in the main module.
	Edits []struct{ File, Old, New string }
}

// Read returns the faults of a list.
func Read(t testing.TB, file string) (faults []Fault) {
	t.Helper()
	f, err := os.Open(file)
	require.NoError(t, err)
	defer f.Close()
	list := json.NewDecoder(f)
	list.DisallowUnknownFields()
	require.NoError(t, list.Decode(&faults), file)
	return faults
}

// Apply returns the files that the fault changes in the module at root.
func (f Fault) Apply(root string) (overlay.Files, error) {
	if len(f.Edits) == 0 {
		return nil, errors.New("it has no edits")
	}
	files := overlay.Files{}
	for _, e := range f.Edits {
		if err := files.Replace(root, e.File, e.Old, e.New); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// Sources is [Fault.Apply] for a test of the main module.
func (f Fault) Sources(t testing.TB) overlay.Files {
	t.Helper()
	files, err := f.Apply(root(t))
	require.NoError(t, err, "%s no longer applies", f.Name)
	return files
}

// Build builds a command, such as "cmd/kraftd", with some files changed, and returns the path of the program.
func Build(t testing.TB, command string, changed overlay.Files) string {
	t.Helper()
	dir := t.TempDir()
	list, err := changed.Write(root(t), dir)
	require.NoError(t, err)
	program := filepath.Join(dir, path.Base(command))
	build := exec.Command("go", "build", "-ldflags=-s -w", "-overlay", list, "-o", program, "./"+command)
	build.Dir = root(t)
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return program
}

var findRoot = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/quorate/quorate").Output()
})

// root returns the directory of the main module.
func root(t testing.TB) string {
	dir, err := findRoot()
	require.NoError(t, err)
	return strings.TrimSpace(string(dir))
}
