//go:build interop

package interop

// This file moves a running cluster from Kafka's controllers to kraftd repeatedly, and requires that no alert fires.

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

var migrations = flag.Int("migrations", 10, "the number of migrations of TestMigrationsRaiseNoAlert")

// TestMigrationsRaiseNoAlert replaces Kafka's controllers by kraftd one at a time, again and again. Between the steps the
// metadata changes and Kafka writes a snapshot, so one kraftd loads from it what another has replayed. The nodes must compare
// their states without an alert, and their recordings must be accepted.
func TestMigrationsRaiseNoAlert(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "migrations") // each migration takes a minute
	const name = "interop-migrations"
	all := cluster(t, 4)
	controllers, broker, key := all[:3], all[3], traceKeyFile(t)
	for _, m := range controllers {
		m.voters = votersOf(controllers)
		m.settings = map[string]string{
			"metadata.log.max.snapshot.interval.ms": "2000", "quorate.trace.key.file": key, "quorate.metrics.listener": loopback.Addr(t),
		}
		m.formatKafka(t, name)
		m.startBusy(t)
	}
	broker.settings = map[string]string{
		"listeners":                      fmt.Sprintf("PLAINTEXT://%s,ZETA://%s,ALPHA://%s", broker.addr, loopback.Addr(t), loopback.Addr(t)),
		"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,ZETA:PLAINTEXT,ALPHA:PLAINTEXT,CONTROLLER:PLAINTEXT",
		"log.dirs":                       broker.dir + "," + broker.dir + "b," + broker.dir + "c",
	}
	startBrokers(t, name, all[3:], controllers)
	newLoad(t, all[3:], "1").client.Close()
	for round := range *migrations {
		traces := t.TempDir()
		for i, m := range controllers {
			if i == 1 { // it registers again
				stop(t, broker.process)
				broker.startBusy(t)
			}
			changeMetadata(t, broker, round*len(controllers)+i)
			awaitSnapshot(t, m, controllers)
			stop(t, m.process)
			m.settings["quorate.trace.file"] = filepath.Join(traces, fmt.Sprintf("node-%d.events", m.id))
			m.startKraftd(t)
			awaitCaughtUp(t, controllers)
		}
		for _, m := range controllers {
			eventually(t, "the states are compared", func() bool { return comparedTwice.MatchString(metricsOf(m)) })
		}
		time.Sleep(5 * time.Second) // a difference is reported after the next comparison
		for _, m := range controllers {
			requireNoAlerts(t, m.id, m.process.Output())
			stop(t, m.process)
			m.startBusy(t)
			awaitCaughtUp(t, controllers)
		}
		program, err := quorate()
		require.NoError(t, err)
		out, err := exec.Command(program, "trace", "check", traces).CombinedOutput()
		t.Logf("migration %d:\n%s", round+1, out)
		require.NoError(t, err)
	}
	for _, m := range all {
		m.process.Kill()
	}
	validateMetadataLog(t, controllers[0])
}

var comparedTwice = regexp.MustCompile(`(?m)^quorate_state_comparisons_total ([2-9]|\d\d+)$`)

func metricsOf(m *member) string {
	response, err := http.Get("http://" + m.settings["quorate.metrics.listener"] + "/metrics")
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	page, _ := io.ReadAll(response.Body)
	return string(page)
}

// changeMetadata adds a topic and a quota, and produces with a new producer id.
func changeMetadata(t *testing.T, broker *member, step int) {
	name := fmt.Sprint("step", step)
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.addr), kgo.DefaultProduceTopic(name))
	require.NoError(t, err)
	defer client.Close()
	admin := kadm.NewClient(client)
	quota := kadm.AlterClientQuotaEntry{
		Entity: kadm.ClientQuotaEntity{{Type: "user", Name: &name}, {Type: "client-id", Name: &name}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1e6}},
	}
	eventually(t, "the metadata has changed", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		admin.CreateTopic(ctx, 2, 1, nil, name) // the message below shows whether it exists
		altered, err := admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{quota})
		return err == nil && altered[0].Err == nil && client.ProduceSync(ctx, kgo.StringRecord(name)).FirstErr() == nil
	})
}

// awaitSnapshot waits until a controller has a snapshot of all that is committed now.
func awaitSnapshot(t *testing.T, m *member, controllers []*member) {
	_, s := awaitLeader(t, controllers)
	eventually(t, "Kafka has written a snapshot", func() bool {
		files, _ := os.ReadDir(filepath.Join(m.dir, metadataLogDir))
		return slices.ContainsFunc(files, func(f os.DirEntry) bool {
			return filepath.Ext(f.Name()) == ".checkpoint" && f.Name() >= fmt.Sprintf("%020d", s.highWatermark)
		})
	})
}

// awaitCaughtUp waits until each controller has fetched a record that is written after the call.
func awaitCaughtUp(t *testing.T, controllers []*member) {
	_, before := awaitLeader(t, controllers)
	eventually(t, "all controllers have caught up", func() bool {
		s, ok := describe(controllers)
		for _, end := range s.ends {
			ok = ok && end > before.highWatermark+1
		}
		return ok
	})
}
