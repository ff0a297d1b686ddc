package scenarios

import (
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/launch"
)

// process is a running node. It is killed when the test ends, and its output is shown if the test failed.
type process struct {
	*launch.Process
	t *testing.T
}

// launch starts kraftd with the node's configuration. Its output goes to a file, which has each line as soon as the node has
// written it. The copy of a pipe could lag behind the effects that a test waits for.
func (p *nodeDirs) launch() *process {
	p.t.Helper()
	started, err := launch.StartLogged(exec.Command(kraftd, "start", "-config", p.config()), filepath.Join(p.t.TempDir(), "output"))
	require.NoError(p.t, err)
	started.KillAfter(p.t)
	return &process{started, p.t}
}

// starts launches a node, and waits until it serves.
func (p *nodeDirs) starts() *process {
	p.t.Helper()
	n := p.launch()
	eventually(p.t, "the node serves", func() bool {
		n.runs()
		return strings.Contains(n.Output(), " serves ")
	})
	return n
}

// stop signals the node to shut down, and waits until it exits.
func (n *process) stop() {
	n.t.Helper()
	require.NoError(n.t, n.Cmd.Process.Signal(syscall.SIGTERM))
	n.ends()
	require.Zero(n.t, n.ProcessState.ExitCode(), n.Output())
}

// ends waits for the node to exit.
func (n *process) ends() {
	n.t.Helper()
	require.NoError(n.t, n.WaitWithin(patience))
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
