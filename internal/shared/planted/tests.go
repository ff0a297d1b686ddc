package planted

import (
	"encoding/json/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"

	"github.com/quorate/quorate/internal/shared/overlay"
)

// T is the part of testing.TB that this file needs. The program quorate imports this package, and must not link package testing.
type T interface {
	Helper()
	Fatalf(format string, args ...any)
	TempDir() string
}

// Read returns the faults of a JSON file.
func Read(t T, file string) (faults []Fault) {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err, file)
	must(t, json.Unmarshal(text, &faults, json.RejectUnknownMembers(true), json.MatchCaseInsensitiveNames(true)), file)
	return faults
}

// Sources is [Fault.Apply] for a test of the main module.
func (f Fault) Sources(t T) overlay.Files {
	t.Helper()
	root, err := Root()
	must(t, err, f.Name)
	files, err := f.Apply(root)
	must(t, err, f.Name+" no longer applies")
	return files
}

// Build builds a command, such as "cmd/kraftd", with some files changed, and returns the path of the program.
func Build(t T, command string, changed overlay.Files) string {
	t.Helper()
	root, err := Root()
	must(t, err, command)
	dir := t.TempDir()
	list, err := changed.Write(root, dir)
	must(t, err, command)
	program := filepath.Join(dir, path.Base(command))
	build := exec.Command("go", "build", "-ldflags=-s -w", "-overlay", list, "-o", program, "./"+command)
	build.Dir = root
	out, err := build.CombinedOutput()
	must(t, err, string(out))
	return program
}

func must(t T, err error, context string) {
	t.Helper()
	if err != nil {
		t.Fatalf("%s: %v", context, err)
	}
}
