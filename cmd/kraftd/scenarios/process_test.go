package scenarios

import (
	"bytes"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// process is a running node. It is killed when the test ends, and its output is shown if the test failed.
type process struct {
	*exec.Cmd
	t              *testing.T
	stdout, stderr output
	exited         chan struct{}
}

// output collects the output of a running process.
type output struct {
	mu sync.Mutex
	b  bytes.Buffer // guarded by mu
}

func (o *output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.Write(b)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.String()
}

// launch starts kraftd with the node's configuration.
func (p *nodeDirs) launch() *process {
	p.t.Helper()
	n := &process{Cmd: exec.Command(kraftd, "start", "-config", p.config()), t: p.t, exited: make(chan struct{})}
	n.Stdout, n.Stderr = &n.stdout, &n.stderr
	require.NoError(p.t, n.Start())
	go func() {
		n.Wait()
		close(n.exited)
	}()
	p.t.Cleanup(func() {
		n.kill()
		if p.t.Failed() {
			p.t.Logf("%v:\n%s%s", n.Args, n.stdout.String(), n.stderr.String())
		}
	})
	return n
}

// starts launches a node, and waits until it serves.
func (p *nodeDirs) starts() *process {
	p.t.Helper()
	n := p.launch()
	eventually(p.t, "the node serves", func() bool {
		select {
		case <-n.exited:
			p.t.Fatalf("the node has ended:\n%s", n.stderr.String())
		default:
		}
		return strings.Contains(n.stdout.String(), " serves ")
	})
	return n
}

// kill sends SIGKILL to the node.
func (n *process) kill() {
	n.Process.Kill()
	<-n.exited
}

// stop signals the node to shut down, and waits until it exits.
func (n *process) stop() {
	n.t.Helper()
	require.NoError(n.t, n.Process.Signal(syscall.SIGTERM))
	n.ends()
	require.Zero(n.t, n.ProcessState.ExitCode(), n.stderr.String())
}

// ends waits for the node to exit.
func (n *process) ends() {
	n.t.Helper()
	select {
	case <-n.exited:
	case <-time.After(patience):
		n.t.Fatalf("the node goes on:\n%s", n.stderr.String())
	}
}

// eventually waits until a condition holds.
func eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !is(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not within %v: %s", patience, what)
		}
	}
}
