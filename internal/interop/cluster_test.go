//go:build interop

package interop

// This file has the members of a test cluster, whose directories kraftd and Kafka can run in turn.

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/launch"
)

// Kafka's main classes.
const (
	kafkaServer    = "kafka.Kafka"
	storageTool    = "kafka.tools.StorageTool"
	dumpTool       = "org.apache.kafka.tools.DumpLogSegments"
	quorumTool     = "org.apache.kafka.tools.MetadataQuorumCommand"
	configTool     = "org.apache.kafka.tools.ConfigCommand"
	featureTool    = "org.apache.kafka.tools.FeatureCommand"
	offsetTool     = "org.apache.kafka.tools.GetOffsetShell"
	metadataLogDir = "__cluster_metadata-0"
)

// member is a cluster node that kraftd and Kafka can take turns running.
type member struct {
	id       int
	addr     string
	dir      string
	logs     string // directory for Kafka's logs
	settings map[string]string
	voters   string
	starts   int
	listened int // the result of incident.listened before the latest start
	process  *launch.Process
	java     bool   // whether the current or last process is Kafka
	damaged  bool   // the test damages its files, so it may raise alerts
	trace    string // the log file of Kafka's raft layer; empty for none

	release *distribution // the Kafka that it runs
}

// cluster returns n members with unformatted directories. Their timeouts are short but keep the ratios of Kafka's
// defaults.
func cluster(t *testing.T, n int, settings ...map[string]string) []*member {
	root := t.TempDir()
	var all []*member
	var voters []string
	for i := range n {
		m := &member{id: i + 1, addr: loopback.Addr(t), dir: filepath.Join(root, fmt.Sprintf("d%d", i+1)), logs: root}
		m.settings, m.release = map[string]string{}, kafka
		if i < len(settings) && settings[i] != nil {
			m.settings = settings[i]
		}
		voters = append(voters, fmt.Sprintf("%d@%s", m.id, m.addr))
		all = append(all, m)
	}
	for _, m := range all {
		m.voters = strings.Join(voters, ",")
	}
	return all
}

// config writes the member's configuration file, which both kraftd and Kafka accept.
func (m *member) config(t *testing.T) string {
	config := kraftdconfig.Controller(m.id, m.addr, m.dir).With("controller.quorum.voters=" + m.voters).WithMap(m.settings)
	return config.Write(t, filepath.Join(m.logs, fmt.Sprintf("node%d.properties", m.id)))
}

func (m *member) formatKraftd(t *testing.T, cluster string) {
	kraftdRun(t, "format", "-config", m.config(t), "-cluster-id", cluster)
}

func (m *member) formatKafka(t *testing.T, cluster string) {
	m.release.tool(t, storageTool, "format", "-c", m.config(t), "-t", cluster)
}

// startKraftd starts kraftd.
func (m *member) startKraftd(t *testing.T) {
	t.Helper()
	m.startProgram(t, kraftd)
}

// startProgram starts the kraftd at a path.
func (m *member) startProgram(t *testing.T, program string) {
	t.Helper()
	m.starts++
	m.java = false
	file := m.config(t)
	p := launch.StartTest(t, exec.Command(program, "start", "-config", file))
	m.process = p
	t.Cleanup(func() {
		if !m.damaged {
			requireNoAlerts(t, m.id, p.Output())
		}
	})
	eventually(t, fmt.Sprintf("kraftd %d serves", m.id), func() bool {
		if !m.process.Running() {
			t.Fatalf("kraftd %d ended", m.id)
		}
		return strings.Contains(m.process.Output(), " serves ")
	})
}

// kafkaLog returns the log of this node's latest Kafka process.
func (m *member) kafkaLog() string {
	return filepath.Join(m.logs, fmt.Sprintf("kafka%d-%d.log", m.id, m.starts))
}

// startKafka starts a Kafka controller. Its log is checked for errors when the test ends.
func (m *member) startKafka(t *testing.T) {
	t.Helper()
	m.launchKafka(t)
	m.awaitKafka(t)
}

// launchKafka starts Kafka without waiting, so that all members of a quorum can start together. awaitKafka waits
// until it serves.
func (m *member) launchKafka(t *testing.T) {
	t.Helper()
	m.starts++
	m.java = true
	log := m.kafkaLog()
	t.Cleanup(func() {
		requireNoErrors(t, log)
		if t.Failed() {
			b, _ := os.ReadFile(log)
			t.Logf("%s:\n%s", log, lastLines(string(b), 40))
		}
	})
	cmd := m.release.command(context.Background(), t, log, kafkaServer, m.config(t))
	if m.trace != "" {
		settings, err := filepath.Abs("testdata/log4j2-trace.properties")
		require.NoError(t, err)
		cmd.Args = slices.Insert(cmd.Args, len(javaFlags)+2, "-Dlog4j2.configurationFile="+settings, "-Dinterop.trace="+m.trace)
	}
	m.process = launch.StartTest(t, cmd)
}

// kafkaStarted is what a server logs when it serves.
const kafkaStarted = "Kafka Server started"

func (m *member) awaitKafka(t *testing.T) {
	t.Helper()
	log := m.kafkaLog()
	eventually(t, fmt.Sprintf("kafka %d has started", m.id), func() bool {
		if !m.process.Running() {
			t.Fatalf("kafka %d ended", m.id)
		}
		b, _ := os.ReadFile(log)
		return strings.Contains(string(b), kafkaStarted)
	})
}

// awaitRegistered waits until a Kafka controller has replayed its own registration, which the leader writes to the
// log.
func (m *member) awaitRegistered(t *testing.T) {
	t.Helper()
	if !m.java {
		return
	}
	eventually(t, fmt.Sprintf("kafka %d is registered", m.id), func() bool {
		b, _ := os.ReadFile(m.kafkaLog())
		return strings.Contains(string(b), "Our registration has been persisted to the metadata log")
	})
}

func (m *member) kind() string {
	if m.java {
		return "kafka"
	}
	return "kraftd"
}
