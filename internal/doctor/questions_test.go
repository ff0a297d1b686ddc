package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/simulation/virtual"
	"github.com/quorate/quorate/kafka/records"
)

// With files alone, the controller's code answers the questions.
func TestQuestionsToFiles(t *testing.T) {
	for want, change := range map[string]func(d disks){
		"placement []":  func(d disks) { d["1.properties"] += "default.replication.factor=3" },
		"placement [5]": func(d disks) { d["5.properties"] += "default.replication.factor=3" },
		"healthy":       func(d disks) { d["5.properties"] += "default.replication.factor=3\nauto.create.topics.enable=false" },
		"internal-topic [4]": func(d disks) {
			all := history(4)
			all[5].(*records.TopicRecord).Name = "orders"
			d.setLog(1000, all, 1, 2, 3)
			for name := range d {
				if strings.HasPrefix(name, "d4/") || strings.HasPrefix(name, "d5/") || name == "4.log" {
					delete(d, name)
				}
			}
		},
	} {
		d := newDisks(newScene("1, 2, 3"))
		change(d)
		expect(t, examine(t, d), want, "")
	}
}

func TestOwnQuestionsAreNoEvidence(t *testing.T) {
	for _, line := range []string{
		"INFO [QuorumController id=#] Validate-only CreateTopics result(s): CreatableTopic(name='__consumer_offsets'): INVALID_REPLICATION_FACTOR (error)",
		"ERROR [ControllerApis nodeId=#] Unexpected error handling request RequestHeader(apiKey=DESCRIBE_QUORUM, clientId=quorate-doctor, correlationId=2) " +
			"(kafka.server.ControllerApis)\norg.apache.kafka.common.errors.ClusterAuthorizationException: Request needs DESCRIBE permission",
	} {
		s := newScene("1, 2, 3")
		s.repeat(60, 100, 1, line)
		expect(t, s.examine(t), "healthy", "")

		s = newScene("1, 2, 3")
		s.repeat(60, 100, 1, strings.NewReplacer("Validate-only ", "", "quorate-doctor", "app").Replace(line))
		assert.NotEqual(t, Healthy, s.examine(t).Verdict, "the same from another client: %s", line)
	}
}

func TestCuredAuthentication(t *testing.T) {
	const (
		fails   = "ERROR [RaftManager id=#] Connection to node 1 (c1/10.0.0.1:9093) failed authentication due to: SSL handshake failed"
		repeats = "ERROR [RaftManager id=#] Request OutboundRequest() failed due to authentication error"
	)
	for _, cured := range []bool{true, false} {
		s := newScene("1, 2, 3")
		s.repeat(60, 70, 4, fails)
		if s.repeat(60, 100, 4, repeats); cured {
			s.at(74, 4, "INFO [RaftManager id=#] High watermark set to Optional[LogOffsetMetadata(offset=9)] for the first time for epoch 1")
		}
		got, text := outcome(t, s.examine(t))
		assert.Equal(t, !cured, got == "authentication", text)
	}
}

func TestInvalidConfigurations(t *testing.T) {
	const broker = "process.roles=broker\nnode.id=4\ncontroller.listener.names=C\ncontroller.quorum.voters=1@:9093\n"
	for more, key := range map[string]string{
		"":                                               "",
		"listeners=${env:L}":                             "",
		"ssl.keystore.location=/of/another/host":         "",
		"listeners=IN://:9092":                           "listeners",
		"listeners=PLAINTEXT://0.0.0.0:9092":             "listeners",
		"inter.broker.listener.name=IN":                  "inter.broker.listener.name",
		"log.retention.hours=168 # a week":               "log.retention.hours",
		"quorate.repair.enable=false\nlog.dirs=/a":       "controller.quorum.voters", // only Kafka takes a voter without a host
		"num.partitions=x\\\nssl.key.password " + marker: "num.partitions",
	} {
		r := examine(t, disks{"4.properties": broker + more})
		if assertUnmarked(t, r, more); key == "" {
			expect(t, r, "unknown", "")
		} else {
			expect(t, r, "configuration [4]", "configurations")
			assert.Contains(t, r.Summary, ": "+key+": ")
		}
	}

	expect(t, examine(t, disks{"shared.properties": "process.roles=broker"}), "unknown", "configurations")

	d := newDisks(newScene("1, 2, 3"))
	d["2.properties"] += "num.partitions=0"
	r := examine(t, d)
	expect(t, r, "healthy", "configurations")
	assert.Contains(t, strings.Join(r.Notes, "\n"), "Node 2 would not start again")
}

// A node without descriptors, or whose disk is full, accepts connections and does not respond.
func TestStuckNodeIsNotStopped(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		addr := loopback.Addr(t)
		l, err := virtual.Host(t).Listen(addr) // the kernel accepts
		require.NoError(t, err)
		defer l.Close()
		log := strings.ReplaceAll(kraftdLog(t, false, "a"), "a:1", addr)
		probe := &Probe{Addresses: []string{addr}, Dialer: client.Dialer{Host: virtual.Host(t)}, Timeout: 200 * time.Millisecond}
		_, text := outcome(t, examineLive(t, map[string]string{"1.log": log}, probe))
		assert.Contains(t, text, "connection was accepted")
		assert.Contains(t, text, "accepts connections, but does not respond")

		log += `time=2026-01-02T03:01:30Z level=WARN msg="the node is impaired" node=1 cause=out-of-descriptors why="it waits"`
		r := examineLive(t, map[string]string{"1.log": log}, probe)
		expect(t, r, "out-of-descriptors [1]", "nodes-up")
		assert.Len(t, r.Findings, 1)
	})
}

// A broker that restarts is refused until its last session has expired.
func TestCuredRegistration(t *testing.T) {
	log := kraftdLog(t, false, "a") +
		`time=2026-01-02T03:01:30Z level=WARN msg="refused to register a broker" node=1 broker=4 error=DUPLICATE_BROKER_REGISTRATION` + "\n"
	got, text := outcome(t, examine(t, map[string]string{"1.log": log}))
	assert.Equal(t, "duplicate-broker-id", got, text)
	log += `time=2026-01-02T03:01:31Z level=INFO msg="registered a broker" node=1 broker=4` + "\n"
	got, text = outcome(t, examine(t, map[string]string{"1.log": log}))
	assert.NotEqual(t, "duplicate-broker-id", got, text)
}
