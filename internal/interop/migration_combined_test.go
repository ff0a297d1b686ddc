//go:build interop

package interop

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/traces"
)

// migratedRelease is the last release of Kafka that cannot unregister a controller.
const migratedRelease = "4.3.1"

// TestMigrateCombinedNodes runs the commands of docs/brokers.md under a producer. It moves three combined nodes of an
// earlier Kafka, whose controllers require TLS certificates, to kraftd. Then it upgrades the brokers and metadata.version
// to the Kafka under test, and validates the recording.
func TestMigrateCombinedNodes(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes minutes
	target, err := metadata.ParseVersion(kafka.version)
	require.NoError(t, err)
	if target < metadata.UnregistersControllers {
		t.Skipf("Kafka %s is no upgrade of %s", kafka.version, migratedRelease)
	}
	earlier, err := resolve(migratedRelease)
	require.NoError(t, err)
	tls, client := controllerTLS(t)
	old, added := startCombinedOf(t, earlier, false, tls), cluster(t, 6)[3:]

	const makeDynamic, format, start, add, remove, upgrade, unregister = 0, 1, 2, 3, 4, 5, 6
	commands := migrationCommands(t)
	require.Len(t, commands, 7)
	addresses := func(all []*member) string { return all[0].addr + "," + all[1].addr + "," + all[2].addr }
	variables := map[string]string{
		"OLD": addresses(old.nodes), "NEW": addresses(added), "CLUSTER": recoveredCluster, "CLIENT": client,
		"RELEASE": kafka.version[:strings.LastIndex(kafka.version, ".")],
	}
	arguments := func(command int) []string {
		return strings.Fields(os.Expand(commands[command], func(name string) string { return variables[name] }))
	}
	advice, _ := exec.Command(kraftd, "preflight", "-config", old.nodes[0].config(t)).CombinedOutput()
	require.Contains(t, string(advice), "docs/brokers.md#migrate-combined-nodes")
	l := newLoad(t, []*member{{addr: old.brokers[0]}, {addr: old.brokers[1]}, {addr: old.brokers[2]}}, "2")
	l.write("all are there", l.inSync(3))
	stopWriting := l.keepWriting()
	startBroker := func(m *member) {
		m.startBusy(t)
		m.awaitKafka(t)
		eventually(t, "the replicas are in sync", l.inSync(3))
	}

	earlier.tool(t, featureTool, arguments(makeDynamic)...)
	recording, key := t.TempDir(), traceKeyFile(t)
	for _, m := range added {
		maps.Copy(m.settings, tls)
		m.voters, m.settings["controller.quorum.bootstrap.servers"] = "", variables["OLD"]+","+variables["NEW"]
		m.settings["quorate.trace.file"] = filepath.Join(recording, fmt.Sprintf("node-%d.events", m.id))
		m.settings["quorate.trace.key.file"] = key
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
		startBroker(m)
	}
	connection := []string{"--bootstrap-controller", variables["NEW"], "--command-config", client}
	status := kraftdRun(t, append([]string{"quorum", "describe", "-status"}, connection...)...)
	require.True(t, listsVoters(t, status, added), status)

	out, err := tryTool(t, featureTool, arguments(upgrade)...)
	require.Error(t, err, out)
	require.Contains(t, out, "Broker 1 supports levels")
	for _, m := range old.nodes {
		stop(t, m.process)
		m.release = kafka
		startBroker(m)
	}
	t.Log(tool(t, featureTool, arguments(upgrade)...))
	require.Contains(t, tool(t, featureTool, append(connection, "describe")...), "FinalizedVersionLevel: "+target.String())
	for _, m := range old.nodes {
		variables["ID"] = strconv.Itoa(m.id)
		t.Log(tool(t, "org.apache.kafka.tools.ClusterTool", arguments(unregister)...))
	}
	stopWriting()
	l.write("the upgraded brokers accept messages", l.inSync(3))
	l.allRead()

	for _, m := range old.nodes {
		m.process.Kill()
	}
	for _, m := range added {
		stop(t, m.process)
	}
	if dir := os.Getenv(keepVar); dir != "" {
		require.NoError(t, os.CopyFS(filepath.Join(dir, t.Name()), os.DirFS(recording)))
	}
	validateMetadataLog(t, added[0])
	validateMigration(t, recording, int32(added[0].id))
}

// migrationCommands returns the arguments of each command in the manual's section.
func migrationCommands(t *testing.T) (all []string) {
	page, err := os.ReadFile("../../docs/brokers.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "## Migrate combined nodes")
	for _, m := range regexp.MustCompile(`(?m)^   (?:kraftd|kafka-\w+\.sh) (.*)$`).FindAllStringSubmatch(section, -1) {
		all = append(all, m[1])
	}
	return all
}

// controllerTLS returns the settings of a controller listener that requires certificates, and a file for its clients.
func controllerTLS(t *testing.T) (settings map[string]string, client string) {
	dir := keytoolStores(t)
	settings = map[string]string{
		"ssl.truststore.type": "PKCS12", "ssl.truststore.location": dir + "/trust.p12", "ssl.truststore.password": "storepass",
		"ssl.keystore.type": "PKCS12", "ssl.keystore.location": dir + "/node.p12", "ssl.keystore.password": "storepass",
	}
	text := "security.protocol=SSL\n"
	for key, value := range settings {
		text += key + "=" + value + "\n"
	}
	settings["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL"
	settings["ssl.client.auth"] = "required"
	return settings, writeFile(t, dir, "client.properties", text)
}

// validateMigration requires that a recording is accepted, and that the properties of several replicas are checked at
// four in five of the events after the last of Kafka's voters has left. Those have the ids below firstKraftd.
func validateMigration(t *testing.T, recording string, firstKraftd int32) {
	program, err := quorate()
	require.NoError(t, err)
	out, err := exec.Command(program, "trace", "check", "-without", "1,2,3", recording).CombinedOutput()
	t.Logf("%s", out)
	require.NoError(t, err)
	require.Contains(t, string(out), "accepted without voters 1, 2 and 3 ")

	stream := traces.Stream{Paths: []string{recording}}
	whole, err := stream.Validate(t.Context(), traces.Options{})
	require.NoError(t, err)
	stream.Observe = func(it *traces.Item) (goOn bool) {
		if it.Event == nil {
			return true
		}
		for _, v := range it.Event.State.Voters {
			if v.ID < firstKraftd {
				return true
			}
		}
		return len(it.Event.State.Voters) == 0
	}
	mixed, err := stream.Validate(t.Context(), traces.Options{})
	require.NoError(t, err)
	events := whole.Stats.Events - mixed.Stats.Events
	checked := whole.Stats.Stream.WithHistory - mixed.Stats.Stream.WithHistory
	t.Logf("after Kafka's last voter left, the properties of several replicas were checked at %d of %d events", checked, events)
	require.Positive(t, events)
	require.GreaterOrEqual(t, 5*checked, 4*events)
}
