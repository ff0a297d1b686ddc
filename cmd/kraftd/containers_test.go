package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
)

// containers is a set of controllers that are configured by environment variables and start unformatted.
type containers struct {
	*testing.T
	dir    string
	addrs  []string // addresses of nodes 1, 2, …
	shared []string
	nodes  map[int]*process
}

func newContainers(t *testing.T, n int, dynamic bool) *containers {
	t.Parallel()
	c := &containers{T: t, dir: t.TempDir(), nodes: map[int]*process{}}
	var voters []string
	for i := range n {
		c.addrs = append(c.addrs, loopback.Addr(t))
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, c.addrs[i]))
	}
	c.shared = []string{"CLUSTER_ID=containers", "KAFKA_PROCESS_ROLES=controller", "KAFKA_CONTROLLER_LISTENER_NAMES=C", "KAFKA_QUORATE_FORMAT=bootstrap",
		"KAFKA_CONTROLLER_QUORUM_VOTERS=" + strings.Join(voters, ",")}
	if dynamic {
		c.shared = append(c.shared[:4], "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS="+strings.Join(c.addrs, ","),
			"KAFKA_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE=true", "KAFKA_QUORATE_AUTO_JOIN_ONCE=true")
	}
	return c
}

func (c *containers) volume(id int) string { return filepath.Join(c.dir, fmt.Sprint(id)) }

func (c *containers) environ(id int) []string {
	own := []string{fmt.Sprint("KAFKA_NODE_ID=", id), "KAFKA_LISTENERS=C://" + c.addrs[id-1], "KAFKA_LOG_DIRS=" + c.volume(id)}
	return append(own, c.shared...)
}

func (c *containers) run(id int, command string, environ ...string) *process {
	return startWith(c.T, append(c.environ(id), environ...), command)
}

func (c *containers) start(ids ...int) {
	for _, id := range ids {
		c.nodes[id] = c.run(id, "start")
	}
}

func (c *containers) stop(ids ...int) {
	for _, id := range ids {
		require.NoError(c, c.nodes[id].Process.Signal(syscall.SIGKILL))
		c.nodes[id].Wait()
	}
}

// refuses starts a node and requires it to exit with an error.
func (c *containers) refuses(id int, want string, environ ...string) {
	c.Helper()
	p := c.run(id, "start", environ...)
	defer time.AfterFunc(time.Minute, func() { p.Process.Kill() }).Stop()
	require.Error(c, p.Wait())
	require.Contains(c, p.Err.String(), want)
}

// awaitVoters waits until n voters have caught up. If has is set, one of them must have that directory id.
func (c *containers) awaitVoters(n int, has string) {
	c.Helper()
	require.Eventually(c, func() bool {
		_, out, _ := command("quorum", "describe", "-replication", "-bootstrap-controller", strings.Join(c.addrs, ","))
		voters := 0
		for line := range strings.Lines(out) {
			if f := strings.Fields(line); (f[6] == "Leader" || f[6] == "Follower") && f[3] == "0" {
				if voters++; f[1] == has {
					has = ""
				}
			}
		}
		return voters == n && has == ""
	}, 2*time.Minute, 50*time.Millisecond)
}

const giveUp = "KAFKA_INITIAL_BROKER_REGISTRATION_TIMEOUT_MS=1"

func TestStaticContainers(t *testing.T) {
	c := newContainers(t, 3, false)
	c.refuses(1, "to report that it is empty too", giveUp)
	c.refuses(1, "run kraftd format once", "KAFKA_QUORATE_FORMAT=never")
	require.Error(t, c.run(1, "health").Wait())
	c.start(1, 2, 3)
	c.awaitVoters(3, "")
	require.Eventually(t, func() bool { return c.run(2, "health").Wait() == nil }, time.Minute, 50*time.Millisecond)

	c.stop(1)
	c.refuses(1, "cluster.id containers, and the configuration has other", "CLUSTER_ID=other")
	require.NoError(t, os.RemoveAll(c.volume(1)))
	c.refuses(1, "as it may replace a lost disk")
	require.NoDirExists(t, c.volume(1))
	c.run(1, "start", "KAFKA_QUORATE_FORMAT=always")
	c.awaitVoters(3, "")
}

// Without CLUSTER_ID, a new volume gets the default id of Kafka's image.
func TestSingleContainer(t *testing.T) {
	c := newContainers(t, 1, false)
	c.shared = append(c.shared, "CLUSTER_ID=")
	require.NoError(t, os.MkdirAll(filepath.Join(c.volume(1), "lost+found"), 0o700))
	c.refuses(1, "as it may replace a lost disk", "KAFKA_QUORATE_FORMAT=")
	c.start(1)
	code, out, errs := command("quorum", "describe", "-status", "-timeout", "1m", "-bootstrap-controller", c.addrs[0])
	require.Zero(t, code, errs)
	require.Contains(t, out, "5L6g3nShT-eMCtK--X86sw")
}

func TestDynamicContainers(t *testing.T) {
	c := newContainers(t, 3, true)
	c.refuses(1, "waiting for a running quorum", giveUp, "KAFKA_QUORATE_FORMAT=auto", "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS="+c.addrs[0])
	c.start(1, 2, 3)
	c.awaitVoters(3, "")

	// The first node loses its volume while the others are down, and then while they run.
	c.stop(1, 2, 3)
	require.NoError(t, os.RemoveAll(c.volume(1)))
	c.refuses(1, "as it may replace a lost disk", giveUp)
	c.start(1, 2, 3)
	var directory string
	require.Eventually(t, func() bool {
		b, _ := os.ReadFile(filepath.Join(c.volume(1), "meta.properties"))
		_, rest, ok := strings.Cut(string(b), "directory.id=")
		directory, _, _ = strings.Cut(rest, "\n")
		return ok
	}, time.Minute, 50*time.Millisecond)
	c.awaitVoters(3, directory)

	keep := func(ids, timeout string) (int, string, string) {
		return command("quorum", "keep-controllers", "-controller-ids", ids, "-timeout", timeout, "-bootstrap-controller", strings.Join(c.addrs, ","))
	}
	code, out, _ := keep("1,7", "1s")
	require.Equal(t, 1, code)
	require.Empty(t, out)
	var warnings string
	require.Eventually(t, func() bool {
		code, _, stderr := keep("1", "30s")
		warnings += stderr
		return code == 0
	}, 2*time.Minute, 50*time.Millisecond)
	require.Contains(t, warnings, "brokers must already have the address")
	c.stop(2, 3)
	c.awaitVoters(1, directory)
}
