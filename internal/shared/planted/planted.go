// Package planted builds the programs with deliberate faults, to show that a check finds them.
//
// A [Fault] edits copies of the sources, which the go command compiles in their place. A build has either one fault
// ([Fault.Apply]), or many, each behind a switch ([Switched]).
//
// A list of faults is a Go variable, or a file testdata/*-faults.json or testdata/*-fixes.json of any package.
// TestNoFaultIsStale in internal/conformance/defects finds all such files, and names each fault that a change of the
// source has made stale. A new variable must be added to that test.
package planted

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/shared/overlay"
)

// Fault is a planted fault or an undone fix.
type Fault struct {
	Name string
	// Subject selects the check that must find the fault. Each list defines its values.
	Subject string
	// What describes the faulty behaviour.
	What string
	// Missed is the reason why the check does not find the fault, or empty.
	Missed string
	// Edits are applied in order.
	Edits []Edit
}

// Edit replaces Old, which must occur exactly once in File. That is a path in the main module, with forward slashes.
type Edit struct{ File, Old, New string }

// Apply returns the files that the fault changes in the module at root.
func (f Fault) Apply(root string) (overlay.Files, error) {
	if len(f.Edits) == 0 {
		return nil, errors.New("it has no edits")
	}
	files := overlay.Files{}
	return files, Apply(files, root, f.Edits)
}

// Apply applies edits to files. It adds those that are missing from the module at root.
func Apply(files overlay.Files, root string, edits []Edit) error {
	for _, e := range edits {
		if err := files.Replace(root, e.File, e.Old, e.New); err != nil {
			return err
		}
	}
	return nil
}

// AcceptTables lets a build run with the tables of the specification as they are. A source that has many faults at once, each behind
// a switch, would otherwise be refused because go generate has not seen it.
func AcceptTables(files overlay.Files) { files["spec/stale.go"] = "package spec\n" }

// Root returns the directory of the main module, in the working copy that contains the working directory.
var Root = sync.OnceValues(func() (string, error) {
	const module = "github.com/quorate/quorate"
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", module).Output()
	if err != nil {
		return "", fmt.Errorf("planted faults need the go command and a working copy of %s: %w", module, err)
	}
	return strings.TrimSpace(string(out)), nil
})
