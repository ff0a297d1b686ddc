//go:build interop

package interop

// This file changes the voters of dynamic quorums in which kraftd and Kafka take part.

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
)

// dynamicMembers returns n members that use each other's addresses as bootstrap servers.
func dynamicMembers(t *testing.T, n int) []*member {
	members := cluster(t, n)
	var addrs []string
	for _, m := range members {
		addrs = append(addrs, m.addr)
	}
	for _, m := range members {
		m.settings = map[string]string{
			"controller.quorum.voters": "", "controller.quorum.bootstrap.servers": strings.Join(addrs, ","),
			"advertised.listeners":                  "CONTROLLER://" + m.addr,
			"controller.quorum.election.timeout.ms": "1000", "controller.quorum.fetch.timeout.ms": "2000",
		}
	}
	return members
}

func (m *member) directory(t *testing.T) string {
	p, err := metaprops.Read(fs.OS{}, m.dir)
	require.NoError(t, err)
	return p.Directory.String()
}

// awaitVoters waits until the leader reports these voters with their directory ids.
func awaitVoters(t *testing.T, running []*member, voters ...*member) (*member, status) {
	t.Helper()
	var leader *member
	var s status
	var out string
	eventually(t, "the leader reports the expected voters", func() bool {
		leader, s = awaitLeader(t, running)
		out = kraftdRun(t, "quorum", "describe", "-status", "-bootstrap-controller", leader.addr)
		return listsVoters(t, out, voters)
	})
	return leader, s
}

// listsVoters reports whether the output of describe -status has exactly these voters.
func listsVoters(t *testing.T, out string, voters []*member) bool {
	_, list, _ := strings.Cut(out, "CurrentVoters:")
	list, _, _ = strings.Cut(list, "\n")
	for _, m := range voters {
		if !strings.Contains(list, fmt.Sprintf(`"id": %d, "directoryId": "%s", "endpoints": ["CONTROLLER://%s"]`, m.id, m.directory(t), m.addr)) {
			return false
		}
	}
	return strings.Count(list, `"id"`) == len(voters)
}

// TestMembership adds and removes voters in a mixed quorum (KIP-853, KIP-1186). Kafka's tool adds and removes a
// kraftd. A Kafka controller auto-joins a kraftd leader, and a kraftd auto-joins a Kafka leader. All end with the
// same logs.
func TestMembership(t *testing.T) {
	all := dynamicMembers(t, 4)
	one, two, kafka, four := all[0], all[1], all[2], all[3]
	const id = "interop-membership-00A"
	kraftdRun(t, "format", "-config", one.config(t), "-cluster-id", id, "-standalone")
	one.startKraftd(t)
	awaitVoters(t, all[:1], one)

	kraftdRun(t, "format", "-config", two.config(t), "-cluster-id", id, "-no-initial-controllers")
	two.startKraftd(t)
	add := func(m *member) {
		var out string
		eventually(t, "Kafka's tool adds a voter", func() bool {
			var err error
			out, err = tryTool(t, quorumTool, "--bootstrap-controller", one.addr, "--command-config", m.config(t), "add-controller")
			return err == nil
		})
		require.Contains(t, out, fmt.Sprintf("Added controller %d with directory id %s", m.id, m.directory(t)))
	}
	add(two)
	awaitVoters(t, all[:2], one, two)

	kafka.settings["controller.quorum.auto.join.enable"] = "true"
	tool(t, storageTool, "format", "-c", kafka.config(t), "-t", id, "--no-initial-controllers")
	kafka.startKafka(t)
	kafka.awaitRegistered(t)
	leader, s := awaitVoters(t, all[:3], one, two, kafka)
	require.False(t, leader.java)
	leader.setConfigs(t, 20)
	_, s = awaitLeader(t, all[:3])
	requireSameLogs(t, all[:3], s.highWatermark)

	// Remove the leader and add it back as a voter until Kafka leads.
	for range 6 {
		if leader, _ = awaitLeader(t, all[:3]); leader.java {
			break
		}
		out := tool(t, quorumTool, "--bootstrap-controller", leader.addr, "remove-controller", "--controller-id", fmt.Sprint(leader.id),
			"--controller-directory-id", leader.directory(t))
		require.Contains(t, out, fmt.Sprintf("Removed KRaft controller %d with directory id %s", leader.id, leader.directory(t)))
		var rest []*member
		for _, m := range all[:3] {
			if m != leader {
				rest = append(rest, m)
			}
		}
		awaitVoters(t, rest, rest...)
		// The current leader refuses until the replica has caught up.
		eventually(t, "the removed voter is added again", func() bool {
			b, err := exec.Command(kraftd, "quorum", "add-controller", "-bootstrap-controller", kafka.addr, "-command-config", leader.config(t)).CombinedOutput()
			out = string(b)
			return err == nil
		})
		require.Contains(t, out, "Added controller")
		awaitVoters(t, all[:3], one, two, kafka)
	}
	require.True(t, leader.java, "Kafka was never elected")

	// A kraftd with empty directories joins a quorum that Kafka leads.
	four.settings["controller.quorum.auto.join.enable"] = "true"
	kraftdRun(t, "format", "-config", four.config(t), "-cluster-id", id, "-no-initial-controllers")
	four.startKraftd(t)
	leader, _ = awaitVoters(t, all, all...)
	leader.setConfigs(t, 20)
	_, s = awaitLeader(t, all)
	requireSameLogs(t, all, s.highWatermark)
}
