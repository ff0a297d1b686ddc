package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/node/loopback"
)

// probed is a set of containers that serve HTTP.
type probed struct {
	*containers
	http []string
}

func newProbed(t *testing.T, n int, dynamic bool) *probed {
	c := &probed{containers: newContainers(t, n, dynamic)}
	c.shared = append(c.shared, "KAFKA_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS=1000")
	for range n {
		c.http = append(c.http, loopback.Addr(t))
	}
	return c
}

func (c *probed) listener(id int) string { return "KAFKA_QUORATE_METRICS_LISTENER=" + c.http[id-1] }

func (c *probed) start(id int, environ ...string) {
	c.nodes[id] = c.run(id, "start", append(environ, c.listener(id))...)
}

// get returns the status code and the body of a response, or the error.
func (c *probed) get(id int, path string) string {
	r, err := http.Get("http://" + c.http[id-1] + path)
	if err != nil {
		return err.Error()
	}
	defer r.Body.Close()
	b, _ := io.ReadAll(r.Body)
	return fmt.Sprintf("%d %s", r.StatusCode, b)
}

func (c *probed) await(id int, path, want string) {
	c.Helper()
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(50 * time.Millisecond) {
		got := c.get(id, path)
		if strings.Contains(got, want) {
			return
		}
		require.True(c, time.Now().Before(deadline), "node %d, %s: got %q, want %q", id, path, got, want)
	}
}

func (c *probed) health(id int, args ...string) (string, error) {
	p := startWith(c.T, append(c.environ(id), c.listener(id)), append([]string{"health"}, args...)...)
	err := p.Wait()
	return p.Err.String(), err
}

func TestReadyOnlyAsVoter(t *testing.T) {
	c := newProbed(t, 3, true)
	c.start(1)
	c.await(1, kraftd.VoterPath, "503 node 1 has an empty directory, and is waiting for "+c.addrs[1])
	require.Equal(t, "200 ok\n", c.get(1, "/healthz"))
	require.Contains(t, c.get(1, "/metrics"), "\nquorate_not_voting 1")
	c.start(2)
	c.start(3)
	for id := 1; id <= 3; id++ {
		c.await(id, kraftd.VoterPath, "200 ok")
		c.await(id, "/metrics", "\nquorate_not_voting 0")
	}
	require.Eventually(t, func() bool { _, err := c.health(3, "--voter"); return err == nil }, time.Minute, 50*time.Millisecond)

	// Node 3 moves, and its advertised address still leads to the old place.
	moved := []string{"KAFKA_LISTENERS=C://" + loopback.Addr(t), "KAFKA_ADVERTISED_LISTENERS=C://" + c.addrs[2], "KAFKA_QUORATE_FORMAT=auto"}
	c.stop(3)
	c.start(3, moved...)
	c.await(3, kraftd.VoterPath, "503 node 3 is a voter, but its address "+c.addrs[2]+" cannot be reached")

	c.stop(3)
	require.NoError(t, os.RemoveAll(c.volume(3)))
	c.start(3, moved...)
	c.await(3, "/readyz", "200 ok")
	c.await(3, kraftd.VoterPath, "503 node 3 is not a voter")
	c.await(3, "/metrics", "\nquorate_not_voting 1")

	c.stop(3)
	c.start(3)
	c.await(3, kraftd.VoterPath, "200 ok")
	c.stop(1)
	c.awaitVoters(2, "")
}

func TestReadyWithoutLeader(t *testing.T) {
	const tolerant = kraftd.VoterPath + "?leaderless=ok"
	c := newProbed(t, 3, true)
	for id := 1; id <= 3; id++ {
		c.start(id)
	}
	for id := 1; id <= 3; id++ {
		c.await(id, tolerant, "200 ok")
	}
	c.stop(2, 3)
	c.await(1, kraftd.VoterPath, "503 node 1 knows no leader")
	c.await(1, tolerant, "200 ok")

	// The node may be the one that is cut off if the others' addresses are silent.
	for _, addr := range c.addrs[1:] {
		silent, err := net.Listen("tcp", addr)
		require.NoError(t, err)
		defer silent.Close()
	}
	c.await(1, tolerant, "503 node 1 has no leader, and reaches no other voter")

	// After a restart, it has yet to show that it has caught up.
	c.stop(1)
	c.start(1)
	c.await(1, tolerant, "503 node 1 knows no leader")
}

func TestBootstrapWithoutAutoJoin(t *testing.T) {
	c := newProbed(t, 2, true)
	c.shared = append(c.shared, "KAFKA_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE=false")
	c.start(1)
	c.start(2)
	c.await(2, "/readyz", "200 ok")
	c.stop(2)
	c.start(2, "KAFKA_QUORATE_FORMAT=auto")
	c.await(2, "/readyz", "200 ok")
	c.await(2, "/metrics", "\nquorate_not_voting 1")
	require.Eventually(t, func() bool {
		out, err := c.health(2)
		return err != nil && strings.Contains(out, "controller.quorum.auto.join.enable=true")
	}, time.Minute, 50*time.Millisecond)

	// An observer that was added later is healthy, but does not vote.
	c.stop(2)
	require.NoError(t, os.RemoveAll(c.volume(2)))
	c.start(2, "KAFKA_QUORATE_FORMAT=auto")
	require.Eventually(t, func() bool { _, err := c.health(2); return err == nil }, time.Minute, 50*time.Millisecond)
	require.Contains(t, c.get(2, "/metrics"), "\nquorate_not_voting 0")
	_, err := c.health(2, "--voter")
	require.Error(t, err)
}

// A running quorum moves to a listener with SASL in three rolling restarts, each of which waits only for the probe.
func TestSwitchListener(t *testing.T) {
	c := newProbed(t, 3, true)
	secure := []string{loopback.Addr(t), loopback.Addr(t), loopback.Addr(t)}
	for id := 1; id <= 3; id++ {
		c.start(id)
	}
	for id := 1; id <= 3; id++ {
		c.await(id, kraftd.VoterPath, "200 ok")
	}
	for _, names := range [][]string{{"C", "S"}, {"S", "C"}, {"S"}} {
		addrs := map[string][]string{"C": c.addrs, "S": secure}
		for id := 3; id >= 1; id-- {
			var listeners []string
			for _, name := range names {
				listeners = append(listeners, name+"://"+addrs[name][id-1])
			}
			c.stop(id)
			c.start(id, "KAFKA_CONTROLLER_LISTENER_NAMES="+strings.Join(names, ","), "KAFKA_LISTENERS="+strings.Join(listeners, ","),
				"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS="+strings.Join(addrs[names[0]], ","),
				"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=C:PLAINTEXT,S:SASL_PLAINTEXT", "KAFKA_SASL_ENABLED_MECHANISMS=PLAIN", "KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN",
				`KAFKA_LISTENER_NAME_S_PLAIN_SASL_JAAS_CONFIG=org.apache.kafka.common.security.plain.PlainLoginModule required username="u" password="p" user_u="p";`)
			c.await(id, kraftd.VoterPath, "200 ok")
		}
	}
	code, _, errs := command("quorum", "describe", "-status", "-bootstrap-controller", secure[0])
	require.Equal(t, 1, code, "a client without a login is refused")
	require.Contains(t, errs, "check that both ends use the same security protocol")
}
