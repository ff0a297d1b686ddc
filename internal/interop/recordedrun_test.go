//go:build interop

package interop

// This file operates a real cluster that records its steps, for the tests of recording_test.go.

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/launch"
)

// recordedRun operates five controllers that record. It judges nothing: a step that does not finish only ends the run.
type recordedRun struct {
	t       *testing.T
	program string
	traces  string
	// pause is the time between two steps, and limit the time for one.
	pause, limit time.Duration
	// brokers are Kafka's. Without them, the cluster id is in the log, so that new nodes need no format.
	brokers []*member

	nodes, voters []*member
	stranger      *member // a node of another cluster
	kills         int
	// createdTopic is set once the client has succeeded in that, which needs a registered broker.
	createdTopic atomic.Bool
}

const recordedCluster = "interop-recording-0000"

func newRecordedRun(t *testing.T, program string, brokers int, settings ...string) *recordedRun {
	all := dynamicMembers(t, 6+brokers)
	r := &recordedRun{t: t, program: program, traces: t.TempDir(), nodes: all[:5], stranger: all[5], brokers: all[6:]}
	for _, m := range all[:6] {
		m.settings["controller.quorum.bootstrap.servers"] = addrsOf(r.nodes)
		m.settings["metadata.max.retention.bytes"] = "1"
		m.settings["unstable.feature.versions.enable"] = fmt.Sprint(brokers == 0)
		for _, setting := range settings {
			key, value, _ := strings.Cut(setting, "=")
			m.settings[key] = value
		}
	}
	for _, m := range r.brokers {
		clear(m.settings) // those of a controller
	}
	key := traceKeyFile(t)
	for i, m := range r.nodes {
		name := fmt.Sprintf("node-%d.%s", m.id, []string{"ndjson", "events"}[i%2])
		m.settings["quorate.trace.file"] = filepath.Join(r.traces, name)
		m.settings["quorate.trace.key.file"] = key
	}
	return r
}

// traceKeyFile returns a file for quorate.trace.key.file.
func traceKeyFile(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "trace.key")
	require.NoError(t, os.WriteFile(path, []byte("the key that the nodes of all tests share"), 0o600))
	return path
}

func addrsOf(members []*member) string {
	var addrs []string
	for _, m := range members {
		addrs = append(addrs, m.addr)
	}
	return strings.Join(addrs, ",")
}

func (r *recordedRun) command(args ...string) error {
	ctx, cancel := context.WithTimeout(r.t.Context(), r.limit)
	defer cancel()
	if out, err := exec.CommandContext(ctx, r.program, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("kraftd %v: %w: %s", args, err, out)
	}
	return nil
}

func (r *recordedRun) format(m *member, cluster string, flags ...string) {
	args := []string{"format", "-config", m.config(r.t), "-cluster-id", cluster}
	require.NoError(r.t, r.command(append(args, flags...)...))
}

func (r *recordedRun) start(m *member) {
	m.process = launch.StartTest(r.t, exec.Command(r.program, "start", "-config", m.config(r.t)))
}

func (r *recordedRun) stop(m *member) {
	if m.process != nil {
		m.process.Process.Signal(syscall.SIGTERM) // it may have failed already
		m.process.WaitWithin(r.limit)
		m.process.Kill()
	}
}

func (r *recordedRun) retry(try func() error) error {
	deadline := time.Now().Add(r.limit)
	for {
		err := try()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// settle waits until exactly r.voters vote, and have caught up. It returns the leader.
func (r *recordedRun) settle() (leader *member, err error) {
	var target int64
	err = r.retry(func() error {
		s, ok := describe(r.voters)
		if ok && target == 0 {
			target = s.highWatermark + 1
		}
		lags := func(m *member) bool { return s.ends[int32(m.id)] < target }
		if !ok || len(s.ends) != len(r.voters) || slices.ContainsFunc(r.voters, lags) {
			return fmt.Errorf("the quorum does not settle: %+v", s)
		}
		leader = r.nodes[s.leader-1]
		return nil
	})
	return leader, err
}

// changeVoters repeats a command until the quorum has as many voters as r.voters.
func (r *recordedRun) changeVoters(args ...string) error {
	return r.retry(func() error {
		if s, ok := describe(r.nodes); ok && len(s.ends) == len(r.voters) {
			return nil
		}
		return r.command(slices.Concat([]string{"quorum"}, args, []string{"-bootstrap-controller", addrsOf(r.nodes)})...)
	})
}

func (r *recordedRun) startEmpty(m *member) {
	if len(r.brokers) > 0 {
		r.format(m, recordedCluster, "-no-initial-controllers")
	}
	r.start(m)
}

func (r *recordedRun) add(m *member) error {
	r.voters = append(r.voters, m)
	return r.changeVoters("add-controller", "-command-config", m.config(r.t))
}

func (r *recordedRun) remove(m *member, directory string) error {
	r.voters = slices.DeleteFunc(r.voters, func(v *member) bool { return v == m })
	return r.changeVoters("remove-controller", "-controller-id", fmt.Sprint(m.id), "-controller-directory-id", directory)
}

func (r *recordedRun) kill(m *member, down time.Duration) {
	m.process.Kill()
	r.kills++
	time.Sleep(down)
	r.start(m)
}

// follower returns a different voter from kill to kill.
func (r *recordedRun) follower(leader *member) *member {
	others := slices.DeleteFunc(slices.Clone(r.voters), func(m *member) bool { return m == leader })
	return others[r.kills%len(others)]
}

// steps returns what the operator does, given the leader.
func (r *recordedRun) steps() []func(leader *member) error {
	killLeader := func(leader *member) error { r.kill(leader, 0); return nil }
	killFollower := func(leader *member) error { r.kill(r.follower(leader), 0); return nil }
	outage := func(leader *member) error { r.kill(r.follower(leader), 2*r.pause); return nil }
	restart := func(leader *member) error { r.stop(leader); r.start(leader); return nil }
	grow := func(leader *member) error {
		m := r.nodes[len(r.voters)]
		r.startEmpty(m)
		return errors.Join(r.add(m), killFollower(leader))
	}
	// A follower sleeps until it needs a snapshot, while the leader has several changes in flight.
	freeze := func(leader *member) error {
		p := r.follower(leader).process.Process
		err := p.Signal(syscall.SIGSTOP)
		burst(leader, 12*time.Second)
		return errors.Join(err, p.Signal(syscall.SIGCONT))
	}
	shrink := func(leader *member) error { return r.remove(leader, leader.directory(r.t)) }
	misdirect := func(*member) error {
		r.format(r.stranger, "another-cluster-000000", "-no-initial-controllers")
		r.start(r.stranger)
		time.Sleep(r.pause)
		r.stranger.process.Kill()
		return nil
	}
	replaceDisk := func(leader *member) error {
		m := r.follower(leader)
		m.process.Kill()
		old, err := metaprops.Read(fs.OS{}, m.dir)
		require.NoError(r.t, errors.Join(err, os.RemoveAll(m.dir)))
		r.startEmpty(m)
		time.Sleep(r.pause)
		r.kill(leader, 0) // the election asks the new disk for the old one's vote
		return errors.Join(r.remove(m, old.Directory.String()), r.add(m))
	}
	return []func(*member) error{
		killFollower, killLeader, outage, freeze, misdirect, grow, restart, grow, killLeader, killFollower,
		replaceDisk, outage, killLeader, shrink, killFollower, shrink, killLeader, restart,
	}
}

// recordedPauses is the number of pauses in a run.
const recordedPauses = 25

// begin starts three voters, and a client that writes until the test ends.
func (r *recordedRun) begin() {
	r.voters = slices.Clone(r.nodes[:3])
	var initial []string
	for _, m := range r.voters {
		initial = append(initial, fmt.Sprintf("%d@%s:%s", m.id, m.addr, metaprops.NewDirectoryID()))
	}
	flags := []string{
		"-initial-controllers", strings.Join(initial, ","), "-add-scram", "SCRAM-SHA-256=[name=user,password=example]",
	}
	if len(r.brokers) == 0 {
		flags = append(flags, "-release-version", metadata.ClusterIDVersion.String())
	}
	for _, m := range r.voters {
		r.format(m, recordedCluster, flags...)
		r.start(m)
	}
	var client sync.WaitGroup
	client.Go(r.write)
	r.t.Cleanup(client.Wait)
}

// operate performs all steps, and calls between after each.
func (r *recordedRun) operate(between func()) error {
	leader, err := r.settle()
	for i, step := range r.steps() {
		if err != nil {
			return fmt.Errorf("after %d steps: %w", i, err)
		}
		time.Sleep(r.pause)
		if err = step(leader); err == nil {
			leader, err = r.settle()
		}
		between()
	}
	time.Sleep(r.pause)
	if err == nil && !r.createdTopic.Load() {
		return errors.New("the client has created no topic")
	}
	return err
}

// write changes the metadata ten times a second. It asks every node, and only the leader obeys.
func (r *recordedRun) write() {
	for i := 0; r.t.Context().Err() == nil; i++ {
		for _, m := range r.nodes {
			response, _ := askWithin(time.Second, m.addr, r.change(i))
			if c, ok := response.(*kmsg.CreateTopicsResponse); ok && len(c.Topics) > 0 && c.Topics[0].ErrorCode == 0 {
				r.createdTopic.Store(true)
			}
			if b, ok := response.(*kmsg.BrokerRegistrationResponse); ok && b.ErrorCode == 0 {
				askWithin(time.Second, m.addr, &kmsg.BrokerHeartbeatRequest{
					BrokerID: scriptedBroker, BrokerEpoch: b.BrokerEpoch, CurrentMetadataOffset: 1 << 40,
				})
			}
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// burst changes four settings at once, again and again.
func burst(leader *member, duration time.Duration) {
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		var clients sync.WaitGroup
		for _, key := range []string{"log.retention.bytes", "log.retention.ms", "log.roll.ms", "log.flush.interval.ms"} {
			change := setConfigs(kmsg.ConfigResourceTypeBroker, "", time.Now().UnixMilli(), key)
			clients.Go(func() { askWithin(time.Second, leader.addr, change) })
		}
		clients.Wait()
	}
}

// scriptedBroker is the id of the broker that the client registers, if there are no real ones.
const scriptedBroker = 100

// change returns the client's request number i.
func (r *recordedRun) change(i int) kmsg.Request {
	const round = 20
	topic := func(age int) string { return fmt.Sprint("topic", i/round-age) }
	switch {
	case i%round == 10 && len(r.brokers) == 0:
		return &kmsg.BrokerRegistrationRequest{
			Version: 4, BrokerID: scriptedBroker, ClusterID: recordedCluster, IncarnationID: [16]byte{1},
			LogDirs: [][16]byte{{1, 2, 3}}, PreviousBrokerEpoch: -1,
			Listeners: []kmsg.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "127.0.0.1", Port: 1}},
			Features:  anyFeatureLevel(),
		}
	case i%round == 11:
		return &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 1000, Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: topic(0), NumPartitions: 2, ReplicationFactor: 1},
		}}
	case i%round == 12:
		return &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 1000, TopicNames: []string{topic(3)}}
	}
	return setConfigs(kmsg.ConfigResourceTypeTopic, topic(1), 1_000_000+int64(i), "retention.ms", "segment.ms")
}

func setConfigs(kind kmsg.ConfigResourceType, name string, value int64, keys ...string) kmsg.Request {
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kind, ResourceName: name}
	for _, key := range keys {
		config := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: new(fmt.Sprint(value))}
		resource.Configs = append(resource.Configs, config)
	}
	return &kmsg.IncrementalAlterConfigsRequest{
		Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource},
	}
}

func anyFeatureLevel() (list []kmsg.BrokerRegistrationRequestFeature) {
	for _, name := range []string{
		metadata.VersionFeature, metadata.KRaftVersionFeature, metadata.ELRFeature,
		"group.version", "transaction.version", "share.version", "streams.version",
	} {
		list = append(list, kmsg.BrokerRegistrationRequestFeature{Name: name, MaxSupportedVersion: math.MaxInt16})
	}
	return list
}
