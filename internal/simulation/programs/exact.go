package programs

// This file builds a tracegen with a patched Go runtime, in which a seed always gives the same run.

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/internal/shared/overlay"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const tracegenPackage = "github.com/quorate/quorate/cmd/tracegen"

// IsExact is set if this program is an exact build.
const IsExact = simhost.Exact

// BuildExact puts a tracegen into dir in which a seed always gives the same run. It needs Go, and the project's source
// in the working directory, unless this program is such a build. The user's cache keeps the latest build of each source
// directory, so an unchanged source costs about a second.
func BuildExact(dir string) (Runner, error) {
	if IsExact {
		self, err := os.Executable()
		return Runner{self}, err
	}
	// dir may lie in the project's source, where go vet and go test would take the edited files for a package.
	edited, err := os.MkdirTemp("", "exact")
	if err != nil {
		return Runner{}, err
	}
	defer os.RemoveAll(edited)
	tool, err := findGo(edited)
	if err != nil {
		return Runner{}, err
	}
	source, err := tool.run("list", "-f", "{{.Dir}}", tracegenPackage)
	if err != nil {
		return Runner{}, fmt.Errorf("-exact must run in Quorate's source: %w", err)
	}
	file, err := writeOverlay(tool.version, filepath.Join(tool.root, "src"), edited)
	if err != nil {
		return Runner{}, err
	}
	executable, err := filepath.Abs(filepath.Join(dir, "tracegen"))
	if err != nil {
		return Runner{}, err
	}
	// Each campaign has a copy, since the next one may replace the cached program while this one runs.
	cached := cachedBuild(source)
	copyProgram(executable, cached) // without it, Go links the program again
	if _, err := tool.run("build", "-trimpath", "-tags", "exact", "-overlay", file, "-o", executable, tracegenPackage); err != nil {
		return Runner{}, fmt.Errorf("-exact cannot build with %s: %w", tool.version, err)
	}
	copyProgram(cached, executable) // the cache only saves time
	return Runner{executable}, nil
}

// cachedBuild returns the place of the exact build of a source directory, or "" if the user has no cache.
func cachedBuild(source string) string {
	cache, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(cache, "quorate", "exact", fmt.Sprintf("tracegen-%.8x", sha256.Sum256([]byte(source))))
}

// copyProgram replaces a program atomically.
func copyProgram(to, from string) error {
	if to == "" {
		return nil
	}
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	part := fmt.Sprint(to, ".", os.Getpid())
	defer os.Remove(part)
	if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), os.WriteFile(part, content, 0o755)); err != nil {
		return err
	}
	return os.Rename(part, to)
}

// goTool is a Go toolchain whose source accepts an overlay.
type goTool struct {
	program, version, root string
	environ                []string
}

// findGo returns the toolchain that the go command uses. If it has downloaded that, the source lies in the module cache,
// where Go refuses overlays. The result then reaches it through a symbolic link in dir.
func findGo(dir string) (goTool, error) {
	tool := goTool{program: "go"}
	out, err := tool.run("env", "GOVERSION", "GOROOT", "GOMODCACHE")
	if err != nil {
		return tool, fmt.Errorf("-exact needs Go: %w", err)
	}
	version, rest, _ := strings.Cut(out, "\n")
	root, modules, _ := strings.Cut(rest, "\n")
	tool.version, tool.root = version, root
	if inCache, err := filepath.Rel(modules, root); err != nil || !filepath.IsLocal(inCache) {
		return tool, nil
	}
	tool.root = filepath.Join(dir, "goroot")
	tool.program, tool.environ = filepath.Join(tool.root, "bin", "go"), []string{"GOROOT=" + tool.root, "GOTOOLCHAIN=local"}
	return tool, os.Symlink(root, tool.root)
}

func (t goTool) run(args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command(t.program, args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), t.environ...), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w\n%s", args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSpace(string(out)), nil
}

func writeOverlay(version, source, dir string) (string, error) {
	files := overlay.Files{"runtime/simulation.go": runtimeAddition}
	for _, e := range runtimeEdits {
		if err := files.Replace(source, e.file, e.old, e.new); err != nil {
			return "", fmt.Errorf("-exact is written for the runtime of Go 1.27, and does not fit %s: "+
				"use that version, or omit -exact: %w", version, err)
		}
	}
	return files.Write(source, dir)
}
