//go:build interop

package interop

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// journalTopic is the topic that holds the registry's journal.
const journalTopic = "kafkasql-journal"

// TestRegistry keeps the registry's journal in a topic of a Kafka node that is broker and controller. Instances and
// Kafka are killed. Each new instance starts from Kafka and the images alone; it must read only the tail, and have
// the same digest as before and as an instance that never used an image. Kafka's own tool reports the topic's
// offsets after a trim.
func TestRegistry(t *testing.T) {
	command := buildRegistry(t)
	broker := startBroker(t)
	images := filepath.Join(t.TempDir(), "images")
	run := func(args ...string) []string {
		return append([]string{"run", "--brokers", broker.bootstrap, "--topic", journalTopic, "--listen", "127.0.0.1:0", "--dir", t.TempDir()}, args...)
	}
	withImages := func() []string { return run("--objects", images, "--state-digest") }

	a := startRegistry(t, "a", command, withImages())
	require.EqualValues(t, 1, a.metric(t, "full_replay_total"))
	a.fill(t, 0, 120)
	require.Contains(t, registryRun(t, command, "checkpoint", "now", "--url", a.url), "CHECKPOINT")
	first := a.checkpoints(t, 1)[0]
	require.Equal(t, a.digest(t), digest{first.Offset, first.Digest})
	a.fill(t, 120, 40)
	want := a.digest(t)
	require.Equal(t, first.Offset+40, want.Offset)
	a.process.Kill()

	whole := startRegistry(t, "whole", command, run()) // without images
	require.EqualValues(t, 1, whole.metric(t, "full_replay_total"))
	require.EqualValues(t, want.Offset+1, whole.metric(t, "start_records_replayed"))
	require.Equal(t, want, whole.digest(t), "what was killed, and a replay of the whole topic")
	b := startRegistry(t, "b", command, withImages())
	b.requireFrom(t, first, want)
	t.Logf("from the image of offset %d and %d records, and from %d records: digest %.16s", first.Offset, want.Offset-first.Offset, want.Offset+1, want.Digest)

	b.fill(t, 160, 40)
	registryRun(t, command, "checkpoint", "now", "--url", b.url)
	second := b.checkpoints(t, 2)[1]
	b.fill(t, 200, 40)
	want = b.digest(t)
	whole.awaitDigest(t, want)
	answer := registryRun(t, command, "trim", "--dry-run", "--url", b.url)
	require.Contains(t, answer, fmt.Sprintf("the journal began at offset 0 and would be trimmed to %d;", first.Offset))
	require.EqualValues(t, 0, broker.offset(t, "earliest"), "a dry run trims nothing")
	answer = registryRun(t, command, "trim", "--url", b.url)
	require.Contains(t, answer, fmt.Sprintf("the journal began at offset 0 and is trimmed to %d;", first.Offset))
	require.Equal(t, first.Offset, broker.offset(t, "earliest"))
	b.process.Kill()

	// Kill Kafka too, after it has persisted the log start offset (internal/interop/README.md). The leader then has a new
	// epoch, against which earlier images are validated.
	eventually(t, "Kafka has written where the topic begins", func() bool {
		written, _ := os.ReadFile(filepath.Join(broker.dir, "log-start-offset-checkpoint"))
		return strings.Contains(string(written), fmt.Sprintf("%s 0 %d\n", journalTopic, first.Offset))
	})
	broker.process.Kill()
	broker.startKafka(t)
	c := startRegistry(t, "c", command, withImages())
	c.requireFrom(t, second, want)
	c.fill(t, 240, 40)
	next := c.digest(t)
	require.Equal(t, want.Offset+40, next.Offset)
	require.Greater(t, c.epoch(t), second.Epoch, "Kafka was killed")
	whole.awaitDigest(t, next)
	t.Logf("the topic begins at %d; from the image of offset %d and %d records, and never restarted: digest %.16s",
		first.Offset, second.Offset, want.Offset-second.Offset, want.Digest)
	c.process.Kill()

	// The older image ends with the first record that the topic still has.
	require.NoError(t, os.Truncate(filepath.Join(images, filepath.FromSlash(second.Key)), second.Size/2))
	d := startRegistry(t, "d", command, withImages())
	d.requireFrom(t, first, next)
	require.EqualValues(t, 1, d.metric(t, `images_rejected_total{reason="damaged"}`))

	// An instance must refuse to start without the deleted data.
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	refused := launch.StartTest(t, exec.CommandContext(ctx, command, run()...))
	require.Error(t, refused.Wait())
	said := refused.Output()
	require.Equal(t, 3, refused.ProcessState.ExitCode(), "%s", said)
	require.Contains(t, said, fmt.Sprintf("the journal begins at offset %d: the first missing offset is", first.Offset))
}

func buildRegistry(t *testing.T) string {
	command := filepath.Join(t.TempDir(), "registry")
	out, err := exec.Command("go", "build", "-C", "../../impl/registry", "-o", command, "./cmd/registry").CombinedOutput()
	require.NoError(t, err, "build the registry:\n%s", out)
	return command
}

// TestRegistryWithoutItsTopic deletes the journal of a killed instance, whose database is then the last copy.
func TestRegistryWithoutItsTopic(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	command, broker := buildRegistry(t), startBroker(t)
	args := []string{"run", "--brokers", broker.bootstrap, "--listen", "127.0.0.1:0", "--dir", t.TempDir()}
	a := startRegistry(t, "a", command, args)
	a.fill(t, 0, 3)
	schemas := a.ask(t, http.MethodGet, "/schemas", nil)
	a.process.Kill()
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.bootstrap))
	require.NoError(t, err)
	defer client.Close()
	_, err = kadm.NewClient(client).DeleteTopic(t.Context(), journalTopic)
	require.NoError(t, err)

	b := &instance{name: "b", process: launch.StartTest(t, exec.Command(command, args...))}
	eventually(t, "the instance keeps its database", func() bool {
		return strings.Contains(b.process.Output(), "may be the last copy") && listening.MatchString(b.process.Output())
	})
	b.url = "http://" + listening.FindStringSubmatch(b.process.Output())[1]
	eventually(t, "it serves its schemas", func() bool {
		answer, err := http.Get(b.url + "/schemas")
		return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
	})
	require.JSONEq(t, string(schemas), string(b.ask(t, http.MethodGet, "/schemas", nil)))
	b.process.Kill()

	c := startRegistry(t, "c", command, append(args, "--accept-new-journal"))
	registered := c.ask(t, http.MethodPost, "/subjects/new/versions", map[string]string{"schema": `"long"`})
	require.Contains(t, string(registered), `"id":4`)
	t.Logf("3 schemas were kept, and the next is %s", registered)
}

// broker is a Kafka node with both the broker and the controller role.
type broker struct {
	*member
	bootstrap string
}

func startBroker(t *testing.T) *broker {
	both := cluster(t, 2) // two addresses
	m := both[0]
	b := &broker{m, both[1].addr}
	m.settings = map[string]string{
		"process.roles": "broker,controller", "listeners": "PLAINTEXT://" + b.bootstrap + ",CONTROLLER://" + m.addr,
		"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT", "controller.quorum.voters": fmt.Sprintf("%d@%s", m.id, m.addr),
		"log.initial.task.delay.ms": "100", "log.flush.start.offset.checkpoint.interval.ms": "100",
		"num.network.threads": "1", "num.io.threads": "2", "log.cleaner.dedupe.buffer.size": "4194304",
	}
	m.formatKafka(t, "interop-registry")
	m.startKafka(t)
	return b
}

// offset returns the start ("earliest") or end ("latest") offset of the journal's topic, from Kafka's tool.
func (b *broker) offset(t *testing.T, which string) int64 {
	t.Helper()
	out := tool(t, offsetTool, "--bootstrap-server", b.bootstrap, "--topic", journalTopic, "--time", which)
	n, ok := strings.CutPrefix(strings.TrimSpace(out), journalTopic+":0:")
	require.True(t, ok, out)
	offset, err := strconv.ParseInt(n, 10, 64)
	require.NoError(t, err, out)
	return offset
}

// instance is a running registry process.
type instance struct {
	name    string
	process *launch.Process
	url     string
}

var listening = regexp.MustCompile(`(?m)^listening on (\S+)$`)

// startRegistry starts a registry instance and waits until it serves.
func startRegistry(t *testing.T, name, command string, args []string) *instance {
	t.Helper()
	i := &instance{name: name, process: launch.StartTest(t, exec.Command(command, args...))}
	eventually(t, name+" is ready", func() bool {
		if !i.process.Running() {
			t.Fatalf("%s ended", name)
		}
		m := listening.FindStringSubmatch(i.process.Output())
		if m == nil {
			return false
		}
		i.url = "http://" + m[1]
		answer, err := http.Get(i.url + "/health/ready")
		if err != nil {
			return false
		}
		answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	})
	return i
}

// registryRun runs a registry command to completion and returns its output.
func registryRun(t *testing.T, command string, args ...string) string {
	t.Helper()
	out, err := exec.Command(command, args...).CombinedOutput()
	require.NoError(t, err, "registry %v:\n%s", args, out)
	return string(out)
}

// ask sends an HTTP request and requires status 200.
func (i *instance) ask(t *testing.T, method, path string, body any) []byte {
	t.Helper()
	b, err := json.Marshal(body)
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, i.url+path, bytes.NewReader(b))
	require.NoError(t, err)
	answer, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer answer.Body.Close()
	b, err = io.ReadAll(answer.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, answer.StatusCode, "%s %s: %s", method, path, b)
	return b
}

// fill makes count writes of one record each: schemas whose number determines their id, and an occasional deletion
// of the previous one.
func (i *instance) fill(t *testing.T, from, count int) {
	t.Helper()
	id := from - from/4
	for n := from; n < from+count; n++ {
		subject := fmt.Sprintf("/subjects/s%d", n/4)
		if n%4 == 3 {
			i.ask(t, http.MethodDelete, subject, nil)
			continue
		}
		schema := fmt.Sprintf(`{"type":"fixed","name":"f","size":%d}`, n+1)
		if n%4 > 0 { // backward compatible with the existing schemas
			schema = fmt.Sprintf(`{"type":"fixed","name":"f","size":%d,"doc":"%d"}`, n/4*4+1, n)
		}
		id++
		var registered struct{ ID int }
		require.NoError(t, json.Unmarshal(i.ask(t, http.MethodPost, subject+"/versions", map[string]string{"schema": schema}), &registered))
		require.Equal(t, id, registered.ID)
	}
}

// digest is a hash of all rows at a journal offset.
type digest struct {
	Offset int64  `json:"offset"`
	Digest string `json:"stateDigest"`
}

func (i *instance) digest(t *testing.T) (d digest) {
	t.Helper()
	require.NoError(t, json.Unmarshal(i.ask(t, http.MethodGet, "/digest", nil), &d))
	require.Len(t, d.Digest, 64)
	return d
}

// epoch returns the epoch of the last applied record.
func (i *instance) epoch(t *testing.T) int32 {
	var d struct {
		Epoch int32 `json:"leaderEpoch"`
	}
	require.NoError(t, json.Unmarshal(i.ask(t, http.MethodGet, "/digest", nil), &d))
	return d.Epoch
}

// awaitDigest waits until an instance has applied the writes of the other instances.
func (i *instance) awaitDigest(t *testing.T, want digest) {
	t.Helper()
	var have digest
	eventually(t, fmt.Sprintf("%s has offset %d", i.name, want.Offset), func() bool {
		have = i.digest(t)
		return have.Offset >= want.Offset
	})
	require.Equal(t, want, have, i.name)
}

// image describes a checkpoint of the registry.
type image struct {
	ID     string `json:"checkpointId"`
	Key    string `json:"objectKey"`
	Size   int64  `json:"size"`
	Offset int64  `json:"offset"`
	Epoch  int32  `json:"leaderEpoch"`
	Digest string `json:"stateDigest"`
}

func (i *instance) checkpoints(t *testing.T, count int) (all []image) {
	t.Helper()
	require.NoError(t, json.Unmarshal(i.ask(t, http.MethodGet, "/checkpoints", nil), &all))
	require.Len(t, all, count)
	return all
}

// metric returns the value of a registry metric.
func (i *instance) metric(t *testing.T, name string) float64 {
	t.Helper()
	metrics := i.ask(t, http.MethodGet, "/metrics", nil)
	m := regexp.MustCompile(`(?m)^registry_` + regexp.QuoteMeta(name) + ` (\S+)$`).FindSubmatch(metrics)
	require.NotNil(t, m, "no metric %s", name)
	v, err := strconv.ParseFloat(string(m[1]), 64)
	require.NoError(t, err)
	return v
}

// requireFrom checks that an instance started from an image, read exactly the records after it, and has the
// expected digest.
func (i *instance) requireFrom(t *testing.T, c image, want digest) {
	t.Helper()
	require.EqualValues(t, 1, i.metric(t, "restore_used_total"), i.name)
	require.EqualValues(t, 0, i.metric(t, "full_replay_total"), i.name)
	require.EqualValues(t, want.Offset-c.Offset, i.metric(t, "start_records_replayed"), i.name)
	require.Equal(t, want, i.digest(t), i.name)
}
