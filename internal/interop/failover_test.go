//go:build interop

package interop

import (
	"bufio"
	"fmt"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/launch"
)

// TestAdminDuringFailover deposes the active controller while it holds an uncommitted request of Kafka's admin client.
// With either controller, the broker repeats the request, which then finds its own effect and has no second one.
func TestAdminDuringFailover(t *testing.T) {
	forBothControllers(t, func(t *testing.T, begin func(*member, *testing.T)) {
		const name = "interop-failover"
		all := cluster(t, 3)
		// Of two voters, only one with the uncommitted records can be elected, so they always survive.
		controllers, broker := all[:2], all[2]
		for _, m := range controllers {
			m.voters = votersOf(controllers)
			m.settings = map[string]string{"broker.session.timeout.ms": "3600000", "controller.quorum.fetch.timeout.ms": "4000"}
			m.formatKraftd(t, name)
			begin(m, t)
		}
		awaitLeader(t, controllers)
		startBrokers(t, name, all[2:], controllers)
		broker.awaitKafka(t)
		send, receive := startAdmin(t, broker.addr)
		awaitTopic := func(want string) {
			eventually(t, "the topic is "+want, func() bool {
				send("describe")
				return receive() == want
			})
		}
		const missing = "UnknownTopicOrPartitionException"
		awaitTopic(missing)
		for _, step := range []struct{ operation, result, topic string }{
			{"create", "TopicExistsException", "1 []"},
			{"grow", "InvalidPartitionsException", "3 []"},
			{"append", "ok", "3 [0:4]"},
			{"delete", missing, missing},
		} {
			leader, _ := awaitLeader(t, controllers)
			follower := controllers[0]
			if follower == leader {
				follower = controllers[1]
			}
			require.NoError(t, follower.process.Process.Signal(syscall.SIGSTOP))
			send(step.operation)
			eventually(t, "the leader resigns", func() bool {
				_, leads := describe([]*member{leader})
				return !leads
			})
			require.NoError(t, follower.process.Process.Signal(syscall.SIGCONT))
			require.Equal(t, step.result, receive(), step.operation)
			awaitTopic(step.topic)
		}
	})
}

// startAdmin starts testdata/Failover.java.
func startAdmin(t *testing.T, broker string) (send func(operation string), receive func() string) {
	cmd := javaCommand(t.Context(), t, filepath.Join(t.TempDir(), "admin.log"), "testdata/Failover.java", broker)
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	launch.StartTest(t, cmd)
	lines := bufio.NewScanner(out)
	send = func(operation string) { fmt.Fprintln(in, operation) }
	return send, func() string {
		require.True(t, lines.Scan(), "the admin client has exited")
		return lines.Text()
	}
}
