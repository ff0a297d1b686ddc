// Package peer runs other model checkers as processes and parses their output, for comparisons.
package peer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

// Run is the result of a process that has exited.
type Run struct {
	// Output is the process's standard output and standard error.
	Output string
	// Exit is the process's exit code.
	Exit int
	// Seconds is the wall-clock time, and CPU is the CPU time of all threads in seconds.
	Seconds, CPU float64
	// PeakRSS is the largest resident set in bytes, or 0 if the system does not report it. It counts from the fork,
	// so it is at least this process's size at that time.
	PeakRSS int64
}

// Do runs a command in a directory and waits for it. A non-zero exit code is not an error, because checkers use it
// for their verdict.
func Do(ctx context.Context, dir, name string, args ...string) (*Run, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	begin := time.Now()
	err := cmd.Run()
	r := &Run{Output: out.String(), Seconds: time.Since(begin).Seconds()}
	if ctx.Err() != nil {
		return r, fmt.Errorf("%s: stopped after %.0f s: %w", name, r.Seconds, ctx.Err())
	}
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		return r, err
	}
	s := cmd.ProcessState
	r.Exit = s.ExitCode()
	r.CPU = (s.UserTime() + s.SystemTime()).Seconds()
	r.PeakRSS = peakRSS(s)
	return r, nil
}

// Must is like Do, but treats a non-zero exit code as an error. It suits commands such as compilers.
func Must(ctx context.Context, dir, name string, args ...string) error {
	r, err := Do(ctx, dir, name, args...)
	if err == nil && r.Exit != 0 {
		err = fmt.Errorf("exit code %d", r.Exit)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, r.Tail(10))
	}
	return nil
}

// Tail returns the last lines of the output.
func (r *Run) Tail(lines int) string {
	all := strings.Split(strings.TrimRight(r.Output, "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// Clear creates dir, or empties it if it exists.
func Clear(dir string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return os.MkdirAll(dir, 0o755)
}
