//go:build interop

package interop

// This file asks the doctor about one running cluster, under each of a list of operational faults.

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/shared/tlstest"
)

var operationsOnly = flag.String("doctor.faults", "", "run only the faults of TestDoctorOnOperations whose names match this `pattern`")

// TestDoctorOnOperations applies each of operationalFaults and brokerFaults to one cluster of three kraftd and three Kafka brokers, asks the
// doctor, and undoes it. It saves the reports, and fails if the doctor misses a fault altogether or changes the metadata.
func TestDoctorOnOperations(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "doctor.dir")
	if *doctorDir == "" {
		t.Skip("needs -doctor.dir")
	}
	_, err := quorate()
	require.NoError(t, err)
	o := startOperated(t)
	score := map[string]int{}
	for i, f := range slices.Concat(operationalFaults, brokerFaults) {
		if !regexp.MustCompile(*operationsOnly).MatchString(f.name) {
			continue
		}
		if strings.HasSuffix(f.name, " disk") && os.Geteuid() != 0 {
			fmt.Printf("%-8s %s: mounting one needs root\n", "skipped", f.name)
			continue
		}
		undo := f.apply(o)
		began := time.Now()
		writes := o.write(8*time.Second) == nil
		time.Sleep(time.Until(began.Add(18 * time.Second))) // sessions expire, and errors repeat

		before := o.metadataLog()
		verdict, summary := o.ask(fmt.Sprint("fault-", i+1))
		unchanged := bytes.Equal(before, o.metadataLog())
		assert.True(t, unchanged, "%s: the metadata log has changed", f.name)
		result := "other"
		switch {
		case verdict == "healthy" && f.mayBeHarmless && writes:
			result = "harmless"
		case verdict == "healthy":
			result = "missed"
			t.Errorf("%s: nothing is wrong", f.name)
		case verdict == "broken" && regexp.MustCompile(f.headline).MatchString(summary):
			result = "right"
		}
		score[result]++
		fmt.Printf("%-8s %s (writes work: %t, log unchanged: %t): %s: %s\n", result, f.name, writes, unchanged, verdict, summary)

		undo()
		eventually(t, "the cluster works again", func() bool { return o.write(5*time.Second) == nil })
		o.awaitHealthy(fmt.Sprint("undone-", i+1))
	}
	fmt.Println("interop:", score)
}

// operated is a cluster whose controllers and clients use TLS. The brokers 4 to 6 have two directories each.
type operated struct {
	*target
	authority        *tlstest.Authority
	voters, servers  []*member
	internal         []string // the addresses that brokers use for each other
	clientProperties string
	client           *kgo.Client
	admin            *kadm.Client
}

func startOperated(t *testing.T) *operated {
	c := newTarget(t, filepath.Join(*doctorDir, "operations"), 0, "-XX:SharedArchiveFile="+archiveClasses(t))
	o := &operated{target: c, authority: tlstest.NewAuthority(t, "ca")}
	o.java = false
	trust := o.save("ca.pem", o.authority.PEM)
	o.clientProperties = o.save("client.properties", "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location="+trust)
	o.voters = o.static(3)
	for _, m := range o.voters {
		o.controllers = append(o.controllers, m.addr)
		o.secure(m)
		// Without these, the log grows by itself.
		m.settings["metadata.max.idle.interval.ms"], m.settings["auto.leader.rebalance.enable"] = "0", "false"
		m.settings["broker.session.timeout.ms"], m.settings["controller.quorum.fetch.timeout.ms"] = "6000", "6000"
		kraftdRun(t, "format", "-config", m.config(t), "-cluster-id", incidentCluster)
	}
	for id := 4; id <= 6; id++ {
		m := o.addBroker(id, incidentCluster)
		o.servers, o.brokers = append(o.servers, m), append(o.brokers, m.addr)
	}
	o.run(o.members...)

	var err error
	o.client, err = kgo.NewClient(o.clientOptions()...)
	require.NoError(t, err)
	t.Cleanup(o.client.Close)
	o.admin = kadm.NewClient(o.client)
	eventually(t, "the topic takes writes", func() bool {
		o.admin.CreateTopic(t.Context(), 3, 3, map[string]*string{"min.insync.replicas": new("2")}, workloadTopic)
		return o.write(5*time.Second) == nil
	})
	o.awaitHealthy("start")
	return o
}

// save writes a file that the doctor is not given, and returns its name.
func (o *operated) save(name, text string) string {
	name = filepath.Join(o.dir, name)
	require.NoError(o, os.WriteFile(name, []byte(text), 0o600))
	return name
}

func (o *operated) secure(m *member) {
	host, _, _ := net.SplitHostPort(m.addr)
	key, chain := o.authority.Issue("node", host)
	maps.Copy(m.settings, map[string]string{
		"listener.security.protocol.map": "CONTROLLER:SSL,CLIENT:SSL,INTERNAL:PLAINTEXT", "ssl.client.auth": "none",
		"ssl.keystore.type": "PEM", "ssl.keystore.location": o.save(fmt.Sprint(m.id, ".pem"), key+chain),
		"ssl.truststore.type": "PEM", "ssl.truststore.location": filepath.Join(o.dir, "ca.pem"),
	})
}

func (o *operated) addBroker(id int, cluster string) *member {
	m, internal := o.broker(id, fmt.Sprint("node", id), o.voters), loopback.Addr(o.T)
	o.secure(m)
	for _, dir := range []string{m.dir, m.dir + "-b"} {
		require.NoError(o, os.MkdirAll(dir, 0o755))
		require.NoError(o, os.WriteFile(filepath.Join(dir, "meta.properties"), fmt.Appendf(nil, "version=1\nnode.id=%d\ncluster.id=%s\n", id, cluster), 0o644))
	}
	maps.Copy(m.settings, map[string]string{
		"listeners": "INTERNAL://" + internal + ",CLIENT://" + m.addr, "inter.broker.listener.name": "INTERNAL", "log.dirs": m.dir + "," + m.dir + "-b",
		"log.index.size.max.bytes": "4096", "offsets.topic.num.partitions": "2", "transaction.state.log.num.partitions": "2",
		"broker.heartbeat.interval.ms": "1000", "replica.lag.time.max.ms": "6000", "controller.quorum.fetch.timeout.ms": "6000",
		"initial.broker.registration.timeout.ms": "120000",
	})
	o.internal = append(o.internal, internal)
	return m
}

func (o *operated) clientOptions(more ...kgo.Opt) []kgo.Opt {
	return append(more, kgo.SeedBrokers(o.internal[:3]...), kgo.MetadataMinAge(500*time.Millisecond), kgo.DisableClientMetrics(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
}

// try runs a new client for a limited time.
func (o *operated) try(limit time.Duration, do func(context.Context, *kgo.Client) error, options ...kgo.Opt) error {
	ctx, cancel := context.WithTimeout(o.Context(), limit)
	defer cancel()
	client, err := kgo.NewClient(o.clientOptions(options...)...)
	require.NoError(o, err)
	defer func() { go client.Close() }() // leaving a group can block
	done := make(chan error, 1)
	go func() { done <- do(ctx, client) }() // a request in flight ignores ctx
	select {
	case err = <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// write sends two messages to each partition, one after the other.
func (o *operated) write(limit time.Duration) error {
	return o.try(limit, func(ctx context.Context, client *kgo.Client) error {
		for i := range int32(6) {
			if err := client.ProduceSync(ctx, &kgo.Record{Topic: workloadTopic, Partition: i % 3, Value: make([]byte, 200)}).FirstErr(); err != nil {
				return err
			}
		}
		return nil
	}, kgo.DisableIdempotentWrite())
}

// metadataLog returns the longest copy of the log.
func (o *operated) metadataLog() []byte {
	var copies [][]byte
	for _, m := range o.voters {
		segment, err := os.ReadFile(filepath.Join(m.dir, metadataLogDir, "00000000000000000000.log"))
		require.NoError(o, err)
		copies = append(copies, segment)
	}
	return slices.MaxFunc(copies, func(a, b []byte) int { return len(a) - len(b) })
}

// ask gives the doctor the logs, the configurations and the addresses, and saves its report.
func (o *operated) ask(name string) (verdict, summary string) {
	program, _ := quorate()
	args := append([]string{"doctor", "-json", "-command-config", o.clientProperties}, o.liveInput()...)
	args = append(args, filepath.Join(o.dir, "console"))
	for _, m := range o.members {
		args = append(args, m.config(o.T))
	}
	out, _ := exec.Command(program, args...).Output() // the exit code repeats the verdict
	o.save(name+".json", string(out))
	var report struct{ Verdict, Summary string }
	require.NoError(o, json.Unmarshal(out, &report))
	return report.Verdict, report.Summary
}

// awaitHealthy reports a cured fault that the doctor still blames.
func (o *operated) awaitHealthy(name string) {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(3 * time.Second) {
		verdict, summary := o.ask(name)
		if verdict == "healthy" || time.Now().After(deadline) {
			assert.Equal(o, "healthy", verdict, "%s: %s", name, summary)
			return
		}
		if strings.HasPrefix(summary, "the logs end with errors") {
			o.extendLogs()
		}
	}
}

// extendLogs makes each broker log a line, by giving it a new partition. The doctor takes a repeated error as ended once
// the log has gone on without it, but an idle broker logs nothing for minutes.
func (o *operated) extendLogs() {
	topic := fmt.Sprint("later-", time.Now().UnixNano())
	_, err := o.admin.CreateTopic(o.Context(), 1, 3, nil, topic)
	assert.NoError(o, err)
}

// restart starts nodes with another value of a setting, one after the other. An empty value removes the setting.
func (o *operated) restart(key, value string, members ...*member) {
	for _, m := range members {
		if m.process.Running() {
			stop(o.T, m.process)
		}
		if m.settings[key] = value; strings.TrimSpace(value) == "" {
			delete(m.settings, key)
		}
		o.launch(m)
		o.await(m)
	}
}
