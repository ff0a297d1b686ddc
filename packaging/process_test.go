//go:build deploy

package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/launch"
)

// start starts a program.
func start(t *testing.T, program string, args ...string) *launch.Process {
	p, err := launch.StartLogged(exec.Command(program, args...), filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	p.KillAfter(t)
	return p
}

func tail(text string) string { return launch.Tail(text, 2000) }

// run runs a program that must succeed, and returns its output.
func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.Command(program, args...).CombinedOutput()
	require.NoError(t, err, "%s %v: %s", program, args, out)
	return strings.TrimSpace(string(out))
}

func write(t *testing.T, dir, name, content string) string {
	require.NoError(t, os.MkdirAll(dir, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	return filepath.Join(dir, name)
}

func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Minute); !ok(); time.Sleep(200 * time.Millisecond) {
		require.True(t, time.Now().Before(deadline), "timed out: %s", what)
	}
}
