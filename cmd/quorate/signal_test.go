//go:build unix

package main

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const signalled = "QUORATE_TEST_ARGS"

// On SIGINT or SIGTERM, a run writes a last checkpoint, leaves no other files, and prints how to resume. Service
// managers and containers send SIGTERM.
func TestSignals(t *testing.T) {
	if args := os.Getenv(signalled); args != "" {
		os.Args = append(os.Args[:1], strings.Fields(args)...)
		main()
	}
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		dir, checkpoint := t.TempDir(), filepath.Join(t.TempDir(), "checkpoint")
		cmd := exec.Command(os.Args[0], "-test.run=^TestSignals$")
		cmd.Env = append(os.Environ(), signalled+"=check -model five-epochs -mem 64M -dir "+dir+" -checkpoint-every 0s -checkpoint "+checkpoint)
		var out bytes.Buffer
		cmd.Stdout, cmd.Stderr = &out, &out
		require.NoError(t, cmd.Start())
		require.Eventually(t, func() bool {
			_, err := os.Stat(filepath.Join(checkpoint, "MANIFEST"))
			return err == nil
		}, time.Minute, time.Millisecond)
		require.NoError(t, cmd.Process.Signal(s))
		require.Error(t, cmd.Wait())
		require.Equal(t, exitLimit, cmd.ProcessState.ExitCode(), "%v: %s", s, out.String())
		require.Contains(t, out.String(), "resume "+checkpoint)
		files, err := os.ReadDir(dir)
		require.NoError(t, err)
		require.Empty(t, files)

		// A command that is still reading its input exits at once, without output.
		for _, command := range []string{"replay -model election ", "history check "} {
			pipe := filepath.Join(dir, "pipe")
			require.NoError(t, syscall.Mkfifo(pipe, 0o600))
			cmd = exec.Command(os.Args[0], "-test.run=^TestSignals$")
			cmd.Env = append(os.Environ(), signalled+"="+command+pipe)
			require.NoError(t, cmd.Start())
			w, err := os.OpenFile(pipe, os.O_WRONLY, 0) // blocks until the command opens the pipe
			require.NoError(t, err)
			require.NoError(t, cmd.Process.Signal(s))
			require.Error(t, cmd.Wait())
			require.Equal(t, 128+int(s), cmd.ProcessState.ExitCode())
			require.NoError(t, errors.Join(w.Close(), os.Remove(pipe)))
		}
	}
}
