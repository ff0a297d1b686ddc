package doctor

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// marker is in every secret and in every name that a client has chosen.
const marker = "Zq7x"

// assertUnmarked checks that no format of a report has the marker.
func assertUnmarked(t *testing.T, r *Report, input string) {
	t.Helper()
	var all strings.Builder
	require.NoError(t, r.WriteText(&all))
	require.NoError(t, r.WriteHTML(&all))
	require.NoError(t, json.NewEncoder(&all).Encode(r))
	assert.False(t, strings.Contains(all.String(), marker), "the report quotes %s", input)
}

const failedStart = "ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\norg.apache.kafka.common.config.ConfigException: "

// secretKeys returns Kafka's passwords, and a key that it does not define.
func secretKeys(t *testing.T) []string {
	table, err := os.ReadFile("../../impl/configdef/kafka.txt")
	require.NoError(t, err)
	keys := []string{"plugin.login", "listener.name.a.ssl.key.password", "listener.name.a.plain.sasl.jaas.config"}
	for _, m := range regexp.MustCompile(`\t(\S+)\tPASSWORD`).FindAllSubmatch(table, -1) {
		keys = append(keys, string(m[1]))
	}
	require.Greater(t, len(keys), 15)
	return keys
}

func TestSecretSettings(t *testing.T) {
	for _, key := range secretKeys(t) {
		for _, listed := range []bool{false, true} {
			s := scene{}
			s.startBroker(1, 4, "1", key+" = null")
			s.start(50, 4, "1")
			if listed {
				s.at(50, 4, "INFO KafkaConfig values: \n\t%s = %s", key, marker)
			}
			s.at(51, 4, failedStart+"Something is wrong")
			files := s.files()
			files["4.properties"] = "process.roles=broker\nnode.id=4\n" + key + "=" + marker
			files["5.properties"] = "process.roles=broker\nnode.id=5\n" + key + `=\u` + marker
			r := examine(t, files)
			assertUnmarked(t, r, key)
			assert.Contains(t, strings.Join(r.Notes, "\n"), key+"=hidden instead of null")
		}
	}
}

func TestSecretsInMessages(t *testing.T) {
	for _, text := range []string{
		failedStart + "Invalid value % for configuration ssl.key.password: Expected a string",
		failedStart + "Value not specified for key '%' in JAAS config",
		failedStart + `Cannot parse PlainLoginModule required password="a\" %" user_b="%";`,
		failedStart + "Cannot open https://me:%@example.com/keys",
		"ERROR Encountered fatal fault: invalid settings {ssl.keystore.password=a %} (kafka.Kafka$)",
		"kafka-storage: error: unrecognized arguments: SCRAM-SHA-256=[name=a,password=%]",
		"Error: invalid variable KAFKA_SASL_JAAS_CONFIG: %",
	} {
		r := examine(t, map[string]string{"paste": strings.ReplaceAll(text, "%", marker)})
		assert.Equal(t, Broken, r.Verdict, text)
		assertUnmarked(t, r, text)
	}
}

const diskFull = "Encountered fatal fault: java.io.IOException: No space left on device " + marker

// logLike returns a name that consists of parts of logs.
func logLike(random *rand.Rand, lineBreaks bool) (name string) {
	parts := []string{
		"[2026-01-02 03:01:39,000] ERROR [RaftManager id=2] " + diskFull,
		`{"level":"ERROR","message":"[RaftManager id=2] ` + diskFull + `"}`,
		`level=ERROR msg=stopped node=2 error="` + diskFull + `"`,
		`Exception in thread "main" java.lang.OutOfMemoryError: ` + marker,
		"Caused by: java.nio.file.AccessDeniedException: " + marker,
		"__consumer_offsets'): INVALID_CONFIG (" + marker,
		"error DUPLICATE_BROKER_REGISTRATION " + marker,
		"kraftd start: node 2: " + diskFull,
	}
	joints := []string{"", " ", `\n`, "&#10;", "<br>", "'", `"`, "{", " (kafka.server.KafkaApis) "}
	if lineBreaks { // with a logger before a line break, nothing would tell the name from the next entry
		joints[len(joints)-1] = "\n"
		name = "\n"
	}
	for range 1 + random.IntN(3) {
		name += parts[random.IntN(len(parts))] + joints[random.IntN(len(joints))]
	}
	return name
}

// assertIgnored checks that a name does not change the verdict on the logs that have it.
func assertIgnored(t *testing.T, logs func(name string) map[string]string, names ...string) {
	t.Helper()
	want := examine(t, logs("orders"))
	for _, name := range names {
		got, input := examine(t, logs(name)), logs(name)["1.log"]
		input = input[max(0, len(input)-700):]
		assert.Equal(t, want.Summary, strings.ReplaceAll(got.Summary, name+"-0", "orders-0"), input) // it may name a partition
		assert.Empty(t, got.Unread, input)
		assertUnmarked(t, got, input)
	}
}

// kafkaEntry is an entry in which % stands for a name.
type kafkaEntry struct{ level, message, logger, thrown string }

var kafkaLayouts = []struct {
	format func(date string, e kafkaEntry) string
	// showsEnd is set if the layout shows where a message with line breaks ends.
	showsEnd bool
}{
	{func(date string, e kafkaEntry) string {
		return fmt.Sprintf("[%s] %s %s (%s)\n%s", date, e.level, e.message, e.logger, e.thrown)
	}, true},
	{func(date string, e kafkaEntry) string {
		return fmt.Sprintf("%s %s [thread-1] %s:1 - %s\n%s", date, e.level, e.logger, e.message, e.thrown)
	}, false},
	{func(date string, e kafkaEntry) string {
		return fmt.Sprintf(`{"time":%q,"level":%q,"logger":%q,"message":%q,"exception":%q}`, date, e.level, e.logger, e.message, e.thrown)
	}, true},
}

// repeatedIn returns the log of a healthy controller that repeats the entry until its end.
func (e kafkaEntry) repeatedIn(format func(string, kafkaEntry) string) func(string) map[string]string {
	return func(name string) map[string]string {
		s := scene{}
		s.start(0, 1, "1")
		files, named := s.files(), e
		named.message, named.thrown = strings.ReplaceAll(e.message, "%", name), strings.ReplaceAll(e.thrown, "%", name)
		for second := 28; second <= 40; second += 4 {
			files["1.log"] += "\n" + format(fmt.Sprintf("2026-01-02 03:01:%d,000", second), named)
		}
		return files
	}
}

func TestClientTextInKafkaLogs(t *testing.T) {
	const controller, managers = "[QuorumController id=1] ", "org.apache.kafka.controller."
	random := rand.New(rand.NewPCG(1, 1))
	for _, e := range []kafkaEntry{
		{"INFO", controller + "CreateTopics result(s): CreatableTopic(name='%', configs=[]): INVALID_TOPIC_EXCEPTION (Topic name is invalid: '%')", managers + "ReplicationControlManager", ""},
		{"INFO", controller + "Replayed ConfigRecord for ConfigResource(type=GROUP, name='%') which set configuration a to %", managers + "ConfigurationControlManager", ""},
		{"INFO", controller + "Replayed AccessControlEntryRecord for a, setting StandardAcl(resourceName=%)", managers + "AclControlManager", ""},
		{"INFO", controller + "Replayed ClientQuotaRecord for ClientQuotaEntity(entries={client-id=%}) removing a.", managers + "ClientQuotaControlManager", ""},
		{"INFO", controller + "Replayed UserScramCredentialRecord creating new entry for % with mechanism SCRAM_SHA_256.", managers + "ScramControlManager", ""},
		{"INFO", "Principal = User:% is Denied operation = CREATE from host = ::1 on resource = Topic:LITERAL:%", "kafka.authorizer.logger", ""},
		{"INFO", "[GroupCoordinator 1]: Preparing to rebalance group % in state Stable (reason: %)", "kafka.coordinator.group.GroupCoordinator", ""},
		{"INFO", "[GroupCoordinator id=1 topic=__consumer_offsets partition=3] [GroupId %] Member % joins.", "org.apache.kafka.coordinator.group.GroupMetadataManager", ""},
		{"INFO", "[TransactionCoordinator id=1] Initialized transactionalId % with producerId 0", "kafka.coordinator.transaction.TransactionCoordinator", ""},
		{"INFO", "[SocketServer listenerType=BROKER, nodeId=1] Failed authentication with /::1 (Unsupported SASL mechanism x%)", "org.apache.kafka.common.network.Selector", ""},
		{"ERROR", "[KafkaApi-1] Unexpected error handling request RequestHeader(apiKey=METADATA, clientId=%)", "kafka.server.KafkaApis", "org.apache.kafka.common.errors.InvalidRequestException: Topic %"},
		{"ERROR", "[ConfigAdminManager[nodeId=1]: validation of configProps {a=%} failed with exception", "kafka.server.ConfigAdminManager", "org.apache.kafka.common.config.ConfigException: Invalid value %"},
	} {
		for _, layout := range kafkaLayouts {
			assertIgnored(t, e.repeatedIn(layout.format), logLike(random, false), logLike(random, layout.showsEnd && e.thrown == ""))
		}
	}
}

// Even a message that is not known to quote clients is one entry, of one node.
func TestEntryWithinMessage(t *testing.T) {
	const fault = "[RaftManager id=2] Encountered fatal fault: No space left on device"
	e := kafkaEntry{level: "INFO", message: "The plugin has seen %", logger: "com.example.Plugin"}
	assertIgnored(t, e.repeatedIn(kafkaLayouts[0].format),
		"[2026-01-02 03:01:39,000] ERROR "+fault, `{"level":"ERROR","message":"`+fault+`"}`, "level=ERROR msg=stopped node=2")
}

func TestValidTopicNames(t *testing.T) {
	for _, e := range []kafkaEntry{
		{"INFO", "Created log for partition %-0 in /data/%-0 with properties {}", "kafka.log.LogManager", ""},
		{"INFO", "Sent auto-creation request for Set(%) to the active controller.", "kafka.server.DefaultAutoTopicCreationManager", ""},
		{"ERROR", "[ReplicaManager broker=1] Error processing append operation on partition %-0", "kafka.server.ReplicaManager", ""},
	} {
		assertIgnored(t, e.repeatedIn(kafkaLayouts[0].format), "INCONSISTENT_CLUSTER_ID", "java.lang.OutOfMemoryError", "AccessDeniedException", "__mine")
	}
}

// A line that was cut short within a client's text does not hide the entries after it.
func TestFaultAfterClientText(t *testing.T) {
	const joins = "[2026-01-02 03:00:00,000] INFO [GroupCoordinator 1]: Stabilized group a"
	const fault = "\n[2026-01-02 03:00:01,000] ERROR [RaftManager id=1] " + diskFull + " (kafka.Kafka$)\n"
	const whole = joins + " (kafka.coordinator.group.GroupCoordinator)"
	for _, log := range []string{joins + fault, joins + fault + whole, strings.ReplaceAll(whole+fault, "\n", " ")} {
		got, text := outcome(t, examine(t, map[string]string{"1.log": log}))
		assert.Equal(t, "disk-full", got, text)
	}
}

func TestClientTextInKraftdLogs(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, asJSON := range []bool{false, true} {
		for _, collect := range []func(string) string{strings.Clone, surroundings["compose"], surroundings["docker"]} {
			logs := func(name string) map[string]string {
				return map[string]string{"1.log": collect(kraftdLog(t, asJSON, name))}
			}
			require.Equal(t, Healthy, examine(t, logs("orders")).Verdict)
			names := []string{"FATAL", strings.Repeat("x", 5000) + logLike(random, false)}
			for i := range 8 {
				names = append(names, logLike(random, i%2 == 0))
			}
			assertIgnored(t, logs, names...)
		}
	}
}

// kraftdLog returns the log of a healthy kraftd, with a name in each attribute that a client controls.
func kraftdLog(t *testing.T, asJSON bool, name string) string {
	var text strings.Builder
	var handler slog.Handler = slog.NewTextHandler(&text, nil)
	if asJSON {
		handler = slog.NewJSONHandler(&text, nil)
	}
	now := time.Date(2026, 1, 2, 3, 1, 0, 0, time.UTC)
	log := func(level slog.Level, message string, attributes ...any) {
		now = now.Add(time.Second)
		r := slog.NewRecord(now, level, message, 0)
		r.Add(attributes...)
		require.NoError(t, handler.Handle(t.Context(), r))
	}
	log(slog.LevelInfo, "started", "node", 1, "incarnation", 1, "listen", "a:1")
	log(slog.LevelInfo, "using voter set", "node", 1, "voters", "1@a:1", "offset", 0)
	log(slog.LevelInfo, "is Leader", "node", 1, "epoch", 1, "leader", 1)
	log(slog.LevelInfo, "denied a request", "node", 1, "principal", name, "from", "b:1", "subjects", []string{name, name + "2"}, "reason", name)
	log(slog.LevelInfo, "rejected a voter change", "node", 1, "request", "AddRaftVoter", "error", name)
	log(slog.LevelInfo, "applied the dynamic access settings", "node", 1, "keys", []string{name})
	log(slog.LevelWarn, "refused: the client did not authenticate", "node", 1, "from", "b:1", "error", name)
	log(slog.LevelWarn, "refused a node of another cluster", "node", 1, "from", "b:1", "client", name, "itsCluster", name)
	log(slog.LevelWarn, "elected a replica that was not in sync, so messages may be lost", "node", 1, "topic", name)
	log(slog.LevelWarn, "refused a dynamic configuration", "error", name)
	return text.String()
}
