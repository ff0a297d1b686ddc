//go:build unix

package command

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// noSpace calls check with a tiny file size limit, so that writes fail as they would on a full disk. The limit
// covers a whole process, including the log for Go's test cache. The calling test is therefore repeated in a child
// process, and only that calls check.
func noSpace(t *testing.T, check func()) {
	const child = "QUORATE_TEST_NO_SPACE"
	if os.Getenv(child) == "" {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), child+"=1")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Contains(t, string(out), "--- PASS: "+t.Name())
		return
	}
	var was syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &was))
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 4096, Max: was.Max}))
	check()
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &was))
}
