//go:build interop

package interop

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestMigrateCombinedNodes runs the commands of docs/brokers.md on three of Kafka's combined nodes, under a producer.
func TestMigrateCombinedNodes(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes minutes
	page, err := os.ReadFile("../docs/brokers.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "## Migrate combined nodes")
	commands := regexp.MustCompile(`(?m)^   (?:kraftd|kafka-features.sh) (.*)$`).FindAllStringSubmatch(section, -1)
	require.Len(t, commands, 5)
	const upgrade, format, start, add, remove = 0, 1, 2, 3, 4

	old, added := startCombined(t, false), cluster(t, 6)[3:]
	addresses := func(all []*member) string { return all[0].addr + "," + all[1].addr + "," + all[2].addr }
	variables := map[string]string{"OLD": addresses(old.nodes), "NEW": addresses(added), "CLUSTER": recoveredCluster}
	arguments := func(command int) []string {
		return strings.Fields(os.Expand(commands[command][1], func(name string) string { return variables[name] }))
	}
	advice, _ := exec.Command(kraftd, "preflight", "-config", old.nodes[0].config(t)).CombinedOutput()
	require.Contains(t, string(advice), "docs/brokers.md#migrate-combined-nodes")
	l := newLoad(t, []*member{{addr: old.brokers[0]}, {addr: old.brokers[1]}, {addr: old.brokers[2]}}, "2")
	l.write("all are there", l.inSync(3))
	stopWriting := l.keepWriting()

	tool(t, featureTool, arguments(upgrade)...)
	for _, m := range added {
		m.voters, m.settings["controller.quorum.bootstrap.servers"] = "", variables["OLD"]+","+variables["NEW"]
		variables["FILE"] = m.config(t)
		kraftdRun(t, arguments(format)...)
		m.startKraftd(t) // which also fails the test at an alert
		require.Equal(t, arguments(start), m.process.Args[1:])
		eventually(t, "the controller is added", func() bool { return exec.Command(kraftd, arguments(add)...).Run() == nil })
	}
	for i, m := range old.nodes {
		stop(t, m.process)
		variables["ID"], variables["DIRECTORY"] = strconv.Itoa(m.id), m.directory(t)
		require.Contains(t, kraftdRun(t, arguments(remove)...), "warning: brokers must already")
		m.voters, m.settings["controller.quorum.bootstrap.servers"] = "", variables["NEW"]
		m.settings["process.roles"], m.settings["listeners"] = "broker", "PLAINTEXT://"+old.brokers[i]
		m.startBusy(t)
		m.awaitKafka(t)
		eventually(t, "the replicas are in sync", l.inSync(3))
	}
	awaitVoters(t, added, added...)
	stopWriting()
	l.allRead()
}
