//go:build interop

package interop

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// tool is a program whose dependencies are listed in a package manager's file.
type tool struct {
	program, file string
	install       []string // the install command, run in the directory of the file
}

var (
	python = tool{"python3", "requirements.txt", []string{"sh", "-c", "python3 -m venv venv && venv/bin/pip install -q -r requirements.txt"}}
	node   = tool{"node", "package.json", []string{"npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"}}
	java   = tool{"java", "pom.xml", []string{"mvn", "-B", "-q", "-C", "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies", "-DoutputDirectory=jars"}}
)

// dir returns the directory of a tool's packages, which are installed once in the user's cache. It skips the test
// if a prerequisite is missing.
func (o tool) dir(t *testing.T) string {
	t.Helper()
	skip := func(format string, args ...any) {
		fmt.Printf("interop: SKIPPED: %s: %s\n", t.Name(), fmt.Sprintf(format, args...))
		t.SkipNow()
	}
	for _, program := range []string{o.program, o.install[0]} {
		if _, err := exec.LookPath(program); err != nil {
			skip("there is no %s", program)
		}
	}
	b, err := os.ReadFile(filepath.Join("testdata", o.file))
	require.NoError(t, err)
	cache, err := os.UserCacheDir()
	if err != nil {
		skip("%v", err)
	}
	dir := filepath.Join(cache, "quorate", "registry", fmt.Sprintf("%s-%x", o.program, sha256.Sum256(b))[:len(o.program)+13])
	done := filepath.Join(dir, "installed")
	if _, err := os.Stat(done); err == nil {
		return dir
	}
	require.NoError(t, os.RemoveAll(dir)) // an earlier installation was interrupted
	require.NoError(t, os.MkdirAll(dir, 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(dir, o.file), b, 0o644))
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, o.install[0], o.install[1:]...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		skip("%s cannot install what %s names: %v\n%s", o.install[0], o.file, err, out)
	}
	require.NoError(t, os.WriteFile(done, nil, 0o644))
	return dir
}

// run runs a program, and returns its output.
func run(t *testing.T, dir string, in io.Reader, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Stdin = dir, in
	var out, problems strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &problems
	require.NoError(t, cmd.Run(), "%s\n%s", &out, &problems)
	return out.String()
}

// here returns the absolute path of a file in testdata.
func here(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("testdata", name))
	require.NoError(t, err)
	return path
}
