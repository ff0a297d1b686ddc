//go:build interop

package interop

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
)

// measureVar sets the number of partitions that TestMeasure creates, in topics of 1,000. If it is unset, the test
// is skipped. If onlyVar is set, Kafka is not measured.
const (
	measureVar = "QUORATE_INTEROP_PARTITIONS"
	onlyVar    = "QUORATE_INTEROP_ONLY_KRAFTD"
)

// stubCluster is the cluster id that stub brokers use.
const stubCluster = "interop-measure"

// stub is a broker without data: it only sends a broker's requests to the controller.
type stub struct {
	addr  string
	id    int32
	epoch int64
}

func (b *stub) registration() *kmsg.BrokerRegistrationRequest {
	q := kmsg.NewPtrBrokerRegistrationRequest()
	q.Version, q.BrokerID, q.ClusterID, q.IncarnationID, q.PreviousBrokerEpoch = 4, b.id, stubCluster, [16]byte{byte(b.id)}, -1
	q.Listeners = []kmsg.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "127.0.0.1", Port: 9}}
	q.LogDirs = [][16]byte{{byte(b.id), 1}}
	feature := func(name string, most int16) {
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: name, MaxSupportedVersion: most})
	}
	feature(metadata.VersionFeature, int16(metadata.LatestProduction))
	q.Features[0].MinSupportedVersion = int16(metadata.MinVersion)
	feature(metadata.KRaftVersionFeature, 1)
	for _, name := range metadata.FeatureNames() {
		f, _ := metadata.FeatureOf(name)
		feature(name, f.Max())
	}
	return q
}

func (b *stub) register() error {
	r, err := ask(b.addr, b.registration())
	if err != nil {
		return err
	}
	registered := r.(*kmsg.BrokerRegistrationResponse)
	if b.epoch = registered.BrokerEpoch; registered.ErrorCode != 0 {
		return fmt.Errorf("registration: error %d", registered.ErrorCode)
	}
	return nil
}

// beat sends the heartbeat of a broker that has read the whole log.
func (b *stub) beat(fence bool) error {
	q := kmsg.NewPtrBrokerHeartbeatRequest()
	q.Version, q.BrokerID, q.BrokerEpoch, q.CurrentMetadataOffset, q.WantFence = 1, b.id, b.epoch, 1<<40, fence
	r, err := askWithin(waitTimeout, b.addr, q)
	if err != nil {
		return err
	}
	if r := r.(*kmsg.BrokerHeartbeatResponse); r.ErrorCode != 0 || r.IsFenced != fence {
		return fmt.Errorf("heartbeat: error %d, fenced %t", r.ErrorCode, r.IsFenced)
	}
	return nil
}

// cpu returns the CPU time of a process in seconds.
func (p *process) cpu(t *testing.T) float64 {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.Process.Pid))
	require.NoError(t, err)
	_, rest, _ := strings.Cut(string(b), ") ")
	ticks := 0
	for _, field := range strings.Fields(rest)[11:13] {
		n, err := strconv.Atoi(field)
		require.NoError(t, err)
		ticks += n
	}
	return float64(ticks) / 100
}

// resident returns the resident memory of a process in MB.
func (p *process) resident(t *testing.T) int {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Process.Pid))
	require.NoError(t, err)
	_, rest, _ := strings.Cut(string(b), "VmRSS:")
	kb, err := strconv.Atoi(strings.Fields(rest)[0])
	require.NoError(t, err)
	return kb * 1024 / 1e6
}

// TestMeasure compares the performance of kraftd and Kafka's controller, with three brokers that replicate every
// partition.
func TestMeasure(t *testing.T) {
	partitions, err := strconv.Atoi(os.Getenv(measureVar))
	if err != nil {
		t.Skip(measureVar + " is not set")
	}
	defer func(flags []string) { javaFlags = flags }(javaFlags)
	javaFlags = []string{"-Xmx1G", "-Xms1G", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35"} // kafka-server-start.sh
	kinds := []string{"kraftd", "kafka"}
	if os.Getenv(onlyVar) != "" {
		kinds = kinds[:1]
	}
	for _, kind := range kinds {
		m := cluster(t, 1)[0]
		m.settings = map[string]string{"broker.session.timeout.ms": "3600000"} // no broker is fenced by a session timeout
		begin := m.startKraftd
		if m.formatKraftd(t, stubCluster); kind == "kafka" {
			begin = m.startBusy
		}
		before := 0.0
		log := func(what string, since time.Time) {
			cpu := m.process.cpu(t)
			t.Logf("%-7s %-40s %7.2f s, %6.2f s of a processor, then %5d MB", kind, what, time.Since(since).Seconds(), cpu-before, m.process.resident(t))
			before = cpu
		}
		brokers := []*stub{{addr: m.addr, id: 11}, {addr: m.addr, id: 12}, {addr: m.addr, id: 13}}
		since := time.Now()
		begin(t)
		eventually(t, "a broker is registered", func() bool { return brokers[0].register() == nil })
		log("start until a broker is registered", since)
		for _, b := range brokers {
			require.NoError(t, b.register())
			require.NoError(t, b.beat(false))
		}
		since = time.Now()
		for i := range partitions / 1000 {
			q := kmsg.NewPtrCreateTopicsRequest()
			q.Version, q.TimeoutMillis = 7, int32(waitTimeout.Milliseconds())
			topic := kmsg.NewCreateTopicsRequestTopic()
			topic.Topic, topic.NumPartitions, topic.ReplicationFactor = fmt.Sprintf("topic-%d", i), 1000, 3
			q.Topics = append(q.Topics, topic)
			r, err := askWithin(waitTimeout, m.addr, q)
			require.NoError(t, err)
			require.Zero(t, r.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
		}
		log(fmt.Sprintf("create %d partitions", partitions), since)
		since = time.Now()
		require.NoError(t, brokers[0].beat(true))
		log("fence a broker that is in all of them", since)
		m.process.kill()
		before = 0
		since = time.Now()
		begin(t)
		eventually(t, "it serves again", func() bool { return brokers[1].beat(false) == nil })
		log("start again after kill -9", since)
		m.process.kill()
		t.Logf("%-7s %-40s %7.2f s", kind, "another controller serves after kill -9", failover(t, kind).Seconds())
	}
}

// failover kills the active controller of a three-node quorum, and returns the time until another controller
// responds to a broker.
func failover(t *testing.T, kind string) time.Duration {
	members := cluster(t, 3)
	for _, m := range members {
		if m.formatKraftd(t, stubCluster); kind == "kafka" {
			m.startBusy(t)
		} else {
			m.startKraftd(t)
		}
	}
	served := func() bool {
		for _, m := range members {
			if m.process.running() && (&stub{addr: m.addr, id: 11}).register() == nil {
				return true
			}
		}
		return false
	}
	eventually(t, "a broker is registered", served)
	leader, _ := awaitLeader(t, members)
	leader.process.kill()
	began := time.Now()
	for !served() {
		time.Sleep(time.Millisecond)
	}
	took := time.Since(began)
	for _, m := range members {
		m.process.kill()
	}
	return took
}
