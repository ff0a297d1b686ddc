// Package launch runs child processes for tests, benchmarks and demos. It collects a process's output and notices
// its exit. On Linux, a child never outlives this program, even if this program is killed.
package launch

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"testing"
	"time"
)

// Process is a started command. Signal it through Cmd.Process, and read Cmd.ProcessState only after it has exited.
type Process struct {
	*exec.Cmd
	// Out and Err collect the standard output and standard error, unless the command had other writers.
	Out, Err Buffer

	log    string
	exited chan struct{}
	err    error // set before exited is closed
}

// Start starts cmd. A pipe from [exec.Cmd.StdoutPipe] is closed as soon as the process exits.
func Start(cmd *exec.Cmd) (*Process, error) {
	p := &Process{Cmd: cmd, exited: make(chan struct{})}
	if cmd.Stdout == nil {
		cmd.Stdout = &p.Out
	}
	if cmd.Stderr == nil {
		cmd.Stderr = &p.Err
	}
	killWithParent(cmd)
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // Linux kills the child when the thread that started it ends
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			p.err = cmd.Wait()
			close(p.exited)
		}
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	return p, nil
}

// StartLogged is like [Start], but appends the process's output to the file log, and its standard error alone if
// cmd.Stdout is set. Use it if the process's own children may outlive it, since they would keep a pipe open.
func StartLogged(cmd *exec.Cmd, log string) (*Process, error) {
	f, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if cmd.Stderr = f; cmd.Stdout == nil {
		cmd.Stdout = f
	}
	p, err := Start(cmd)
	if err == nil {
		p.log = log
	}
	return p, err
}

// StartTest is like [Start], but fails the test on an error, and calls [Process.KillAfter].
func StartTest(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	p, err := Start(cmd)
	if err != nil {
		t.Fatal(err)
	}
	p.KillAfter(t)
	return p
}

// KillAfter kills the process when the test ends, and logs the end of its output if the test has failed.
func (p *Process) KillAfter(t testing.TB) {
	t.Cleanup(func() {
		p.Kill()
		if t.Failed() {
			t.Logf("%v:\n%s", p, Tail(p.Output(), 16<<10))
		}
	})
}

// String returns the program and its last argument, which is usually the file that identifies a node.
func (p *Process) String() string {
	if len(p.Args) < 2 {
		return p.Path
	}
	return p.Path + " … " + p.Args[len(p.Args)-1]
}

// Running reports whether the process has not exited yet.
func (p *Process) Running() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// Wait waits for the process to exit, and returns the result of [exec.Cmd.Wait]. It may be called repeatedly.
func (p *Process) Wait() error {
	<-p.exited
	return p.err
}

// WaitWithin waits for the process to exit. It returns an error only if the process still runs after limit.
func (p *Process) WaitWithin(limit time.Duration) error {
	select {
	case <-p.exited:
		return nil
	case <-time.After(limit):
		return fmt.Errorf("%v did not exit within %v", p, limit)
	}
}

// Kill kills the process, and waits for it. It does nothing if p is nil or has exited.
func (p *Process) Kill() {
	if p != nil {
		_ = p.Process.Kill() // it may have exited
		<-p.exited
	}
}

// Output returns the log file of [StartLogged], or else Out followed by Err.
func (p *Process) Output() string {
	if p.log == "" {
		return p.Out.String() + p.Err.String()
	}
	text, err := os.ReadFile(p.log)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// Tail returns the last n bytes of text.
func Tail(text string, n int) string { return text[max(0, len(text)-n):] }

// Buffer collects output, and may be read while a process writes to it.
type Buffer struct {
	mu sync.Mutex
	b  bytes.Buffer // guarded by mu
}

func (b *Buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *Buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}
