//go:build interop

package interop

// This file upgrades running quorums with Kafka's tool.

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Kafka's tool upgrades the release of a static kraftd quorum while a broker is under load. The
// quorum then runs without controller.quorum.voters, removes a voter, and its trace is accepted.
func TestReleaseUpgradeOfStaticQuorum(t *testing.T) {
	all := cluster(t, 4)
	controllers, broker := all[:3], all[3]
	const id = "interop-upgrade-00000A"
	run := t.TempDir()
	var addrs []string
	for _, m := range controllers {
		m.voters, addrs = votersOf(controllers), append(addrs, m.addr)
		m.settings["quorate.trace.file"] = filepath.Join(run, fmt.Sprintf("node-%d.ndjson", m.id))
		m.settings["quorate.trace.key.file"] = traceKeyFile(t)
		kraftdRun(t, "format", "-config", m.config(t), "-cluster-id", id, "-release-version", "3.9")
		m.startKraftd(t)
	}
	startBrokers(t, id, all[3:], controllers)
	l := newLoad(t, all[3:], "1")

	var done atomic.Bool
	var out string
	var err error
	go func() {
		defer done.Store(true)
		out, err = tryTool(t, featureTool, "--bootstrap-server", broker.addr, "upgrade", "--release-version", "4.2")
	}()
	l.write("the tool has ended", done.Load)
	t.Logf("%s", out)
	require.NoError(t, err)
	require.Contains(t, out, "kraft.version was upgraded to 1.")
	require.Contains(t, out, "metadata.version was upgraded to ")
	awaitVoters(t, controllers, controllers...)
	require.Regexp(t, `kraft.version .*FinalizedVersionLevel: 1`, tool(t, featureTool, "--bootstrap-server", broker.addr, "describe"))

	for _, m := range controllers {
		stop(t, m.process)
		m.settings["controller.quorum.voters"], m.settings["controller.quorum.bootstrap.servers"] = "", strings.Join(addrs, ",")
		m.startKraftd(t)
		awaitVoters(t, controllers, controllers...)
	}
	kraftdRun(t, "quorum", "remove-controller", "-bootstrap-controller", strings.Join(addrs, ","), "-controller-id", "3", "-controller-directory-id", controllers[2].directory(t))
	awaitVoters(t, controllers, controllers[:2]...)
	l.write("the quorum has changed", l.inSync(1))
	l.allRead()

	stop(t, broker.process)
	for _, m := range controllers {
		m.process.Kill()
	}
	program, err := quorate()
	require.NoError(t, err)
	verdict, err := exec.Command(program, "trace", "check", run).CombinedOutput()
	t.Logf("%s", verdict)
	require.NoError(t, err)
	require.Contains(t, string(verdict), "accepted")
}

// A static quorum of two kraftd and a Kafka controller is upgraded by a leader of either kind.
func TestUpgradeOfMixedQuorum(t *testing.T) {
	for _, kind := range []string{"kraftd", "kafka"} {
		t.Run(kind+" leads", func(t *testing.T) {
			members := cluster(t, 3)
			const id = "interop-upgrade-00000B"
			for _, m := range members {
				m.settings["controller.quorum.fetch.timeout.ms"] = "4000"
				if (m.id == 3) != (kind == "kafka") { // this member does not stand for election during the test
					m.settings["controller.quorum.election.timeout.ms"] = "600000"
				}
				m.formatKraftd(t, id)
			}
			members[0].startKraftd(t)
			members[1].startKraftd(t)
			members[2].startKafka(t)
			members[2].awaitRegistered(t)
			leader, _ := awaitLeader(t, members)
			require.Equal(t, kind, leader.kind())

			var out string
			eventually(t, "Kafka's tool upgrades kraft.version", func() bool {
				var err error
				if out, err = tryTool(t, featureTool, "--bootstrap-controller", leader.addr, "upgrade", "--feature", "kraft.version=1"); err != nil {
					t.Log(out) // Kafka refuses until every voter has sent UpdateRaftVoter
					time.Sleep(time.Second)
				}
				return err == nil
			})
			require.Contains(t, out, "kraft.version was upgraded to 1.")
			leader, _ = awaitVoters(t, members, members...)
			leader.setConfigs(t, 3)
			_, s := awaitLeader(t, members)
			for _, m := range members {
				eventually(t, m.kind()+" has the upgrade", func() bool { return endOf(t, m) >= s.highWatermark })
			}
			for _, m := range members {
				m.process.Kill()
			}
			requireSameLogs(t, members, s.highWatermark)
		})
	}
}
