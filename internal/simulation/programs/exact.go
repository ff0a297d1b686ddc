package programs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/internal/shared/overlay"
)

// runtimeEdits remove real time and entropy from Go's scheduling. They apply to a copy of the runtime, for one build,
// and suit only a process with one processor that runs one simulation.
var runtimeEdits = []struct{ file, old, new string }{
	// Hashes get fixed keys. Maps, select and package math/rand draw from one sequence, whichever thread runs them.
	{"runtime/rand.go", "globalRand.state.Init(*seed)", "globalRand.state.Init([32]byte{})\n\tsimulated.Init([32]byte{1})"},
	{"runtime/rand.go", "var readRandomFailed bool", "var readRandomFailed bool\nvar simulated chacha8rand.State"},
	{"runtime/rand.go", "c := &mp.chacha8\n", "c := &mp.chacha8\n\tif getg().bubble != nil { c = &simulated }\n"},
	{"runtime/select.go", "cheaprandn(", "randn("},
	{"runtime/time.go", "t.rand = cheaprand()", "t.rand = rand32()"},
	// A context cancels its children in the order of their creation, instead of one that depends on their addresses.
	{"context/context.go", "import (\n", "import (\n\t\"maps\"\n\t\"slices\"\n"},
	{"context/context.go", "children map[canceler]struct{}", "created int\n\tchildren map[canceler]int"},
	{"context/context.go", "make(map[canceler]struct{})", "make(map[canceler]int)"},
	{"context/context.go", "p.children[child] = struct{}{}", "p.created++; p.children[child] = p.created"},
	{"context/context.go", "for child := range c.children {",
		"for _, child := range slices.SortedFunc(maps.Keys(c.children), func(a, b canceler) int { return c.children[a] - c.children[b] }) {"},
	// A goroutine runs until it blocks, and the runtime's own goroutines do not shift the order of the others.
	{"runtime/proc.go", "func retake(now int64) uint32 {", "func retake(now int64) uint32 {\n\tif bubbleGen.Load() > 0 { return 0 }"},
	{"runtime/proc.go", "pp.schedtick%61 == 0", "bubbleGen.Load() == 0 && pp.schedtick%61 == 0"},
	{"internal/sync/mutex.go", "starvationThresholdNs = 1e6", "starvationThresholdNs = 1e15"},
}

// BuildExact builds tracegen into dir so that a seed always gives the same run. It needs Go, and the project's source
// in the working directory.
func BuildExact(dir string) (Runner, error) {
	out, err := exec.Command("go", "env", "GOVERSION", "GOROOT").Output()
	if err != nil {
		return Runner{}, fmt.Errorf("-exact needs Go: %w", err)
	}
	version, root, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	// dir may lie in the project's source, where go vet and go test would take the edited files for a package.
	edited, err := os.MkdirTemp("", "exact")
	if err != nil {
		return Runner{}, err
	}
	defer os.RemoveAll(edited)
	file, err := writeOverlay(version, filepath.Join(root, "src"), edited)
	if err != nil {
		return Runner{}, err
	}
	executable, err := filepath.Abs(filepath.Join(dir, "tracegen"))
	if err != nil {
		return Runner{}, err
	}
	build := exec.Command("go", "build", "-overlay", file, "-o", executable, "github.com/quorate/quorate/cmd/tracegen")
	if out, err := build.CombinedOutput(); err != nil {
		return Runner{}, fmt.Errorf("-exact must run in Quorate's source, with an installed Go 1.26 (this is %s): %w\n%s", version, err, out)
	}
	return Runner{executable}, nil
}

func writeOverlay(version, source, dir string) (string, error) {
	files := overlay.Files{}
	for _, e := range runtimeEdits {
		if err := files.Replace(source, e.file, e.old, e.new); err != nil {
			return "", fmt.Errorf("-exact is written for the runtime of Go 1.26, and does not fit %s: "+
				"use that version, or omit -exact: %w", version, err)
		}
	}
	return files.Write(source, dir)
}
