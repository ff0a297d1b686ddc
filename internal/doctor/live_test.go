package doctor

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/properties"
	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/shared/bundle"
)

// fakeBrokers answers for the brokers 4 and 5 of a quorum that node 1 leads. They have one partition of each topic.
type fakeBrokers struct {
	t         *testing.T
	addresses map[int32]string
	topics    []string
	leader    int32
	isr       []int32
	// These hold a broker's id, or 0.
	closed, fenced, failedDir, ghost int32
	// The leader lists a silent broker as not fetching, a slow one as not catching up, and a forgotten one not at all.
	silent, slow, forgotten int32
	// routes holds the broker that answers at the address of another. hidesID denies the brokers' settings to the login.
	routes  map[int32]int32
	hidesID bool
	// offsets is the leader's error for ListOffsets, or nil.
	offsets *kerr.Error
	// filters is set if ACLs refuse the login any topic by name.
	filters          bool
	adding, removing []int32
	limit            string
	// creation is the error for any new topic, or nil.
	creation *kerr.Error
	// quota is the default for producers, and throttle the rate of all reassignments.
	quota    float64
	throttle string
}

func (f *fakeBrokers) answer(id int32, request kmsg.Request) kmsg.Response {
	switch q := request.(type) {
	case *kmsg.ApiVersionsRequest:
		r := &kmsg.ApiVersionsResponse{}
		for key, version := range map[kmsg.Key]int16{kmsg.ApiVersions: 3, kmsg.Metadata: 12, kmsg.DescribeCluster: 2, kmsg.DescribeConfigs: 4, kmsg.DescribeLogDirs: 4, kmsg.DescribeQuorum: 2, kmsg.DescribeACLs: 3, kmsg.ListPartitionReassignments: 0, kmsg.CreateTopics: 7, kmsg.DescribeClientQuotas: 1, kmsg.ListOffsets: 7} {
			r.ApiKeys = append(r.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key), MaxVersion: version})
		}
		return r
	case *kmsg.MetadataRequest:
		assert.False(f.t, q.AllowAutoTopicCreation)
		r := &kmsg.MetadataResponse{}
		for id, address := range f.addresses {
			if id != f.fenced {
				r.Brokers = append(r.Brokers, kmsg.MetadataResponseBroker{NodeID: id, Host: "127.0.0.1", Port: int32(netip.MustParseAddrPort(address).Port())})
			}
		}
		if f.filters && len(q.Topics) > 0 {
			r.Topics = append(r.Topics, kmsg.MetadataResponseTopic{Topic: q.Topics[0].Topic, ErrorCode: kerr.TopicAuthorizationFailed.Code})
		}
		if id == f.ghost {
			r.Topics = append(r.Topics, kmsg.MetadataResponseTopic{Topic: new("ghost"), Partitions: make([]kmsg.MetadataResponseTopicPartition, 1)})
		}
		for _, topic := range f.topics {
			r.Topics = append(r.Topics, kmsg.MetadataResponseTopic{Topic: &topic, Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: f.leader, Replicas: []int32{4, 5}, ISR: f.isr}}})
		}
		return r
	case *kmsg.DescribeClusterRequest:
		r := &kmsg.DescribeClusterResponse{}
		for id, address := range f.addresses {
			r.Brokers = append(r.Brokers, kmsg.DescribeClusterResponseBroker{NodeID: id, Host: "127.0.0.1", Port: int32(netip.MustParseAddrPort(address).Port()), IsFenced: id == f.fenced})
		}
		return r
	case *kmsg.DescribeConfigsRequest:
		r := &kmsg.DescribeConfigsResponse{}
		for _, resource := range q.Resources {
			if resource.ResourceType == kmsg.ConfigResourceTypeBroker && (f.hidesID || resource.ResourceName != fmt.Sprint(id)) {
				refusal := kmsg.DescribeConfigsResponseResource{ErrorCode: kerr.ClusterAuthorizationFailed.Code}
				if !f.hidesID {
					refusal.ErrorCode = kerr.InvalidRequest.Code
					refusal.ErrorMessage = new(fmt.Sprintf("Unexpected broker id, expected %d or empty string, but received %s", id, resource.ResourceName))
				}
				r.Resources = append(r.Resources, refusal)
				continue
			}
			config := kmsg.DescribeConfigsResponseResourceConfig{Name: minISRKey, Value: new("3")}
			if resource.ResourceType == kmsg.ConfigResourceTypeBroker {
				config.Name = "offsets.topic.replication.factor"
			}
			if f.limit != "" {
				config = kmsg.DescribeConfigsResponseResourceConfig{Name: "max.message.bytes", Value: &f.limit}
			}
			r.Resources = append(r.Resources, kmsg.DescribeConfigsResponseResource{ResourceName: resource.ResourceName, Configs: []kmsg.DescribeConfigsResponseResourceConfig{
				config, {Name: followerThrottled, Value: new("0:5")}, {Name: followerRateKey, Value: &f.throttle}, {Name: "node.id", Value: new(fmt.Sprint(id))},
			}})
		}
		return r
	case *kmsg.ListOffsetsRequest:
		var result kmsg.ListOffsetsResponseTopicPartition
		if id != f.leader {
			result.ErrorCode = kerr.NotLeaderForPartition.Code
		} else if f.offsets != nil {
			result.ErrorCode = f.offsets.Code
		}
		r := &kmsg.ListOffsetsResponse{}
		for _, t := range q.Topics {
			r.Topics = append(r.Topics, kmsg.ListOffsetsResponseTopic{Topic: t.Topic, Partitions: []kmsg.ListOffsetsResponseTopicPartition{result}})
		}
		return r
	case *kmsg.CreateTopicsRequest:
		assert.True(f.t, q.ValidateOnly)
		result := kmsg.CreateTopicsResponseTopic{Topic: q.Topics[0].Topic}
		if f.creation != nil {
			result.ErrorCode = f.creation.Code
		} else if q.Topics[0].ReplicationFactor > 2 {
			result.ErrorCode = kerr.InvalidReplicationFactor.Code
		}
		return &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{result}}
	case *kmsg.DescribeClientQuotasRequest:
		return &kmsg.DescribeClientQuotasResponse{Entries: []kmsg.DescribeClientQuotasResponseEntry{{
			Entity: []kmsg.DescribeClientQuotasResponseEntryEntity{{Type: "user"}},
			Values: []kmsg.DescribeClientQuotasResponseEntryValue{{Key: "producer_byte_rate", Value: cmp.Or(f.quota, 1024)}},
		}}}
	case *kmsg.DescribeACLsRequest:
		return &kmsg.DescribeACLsResponse{}
	case *kmsg.ListPartitionReassignmentsRequest:
		move := kmsg.ListPartitionReassignmentsResponseTopicPartition{Replicas: []int32{4, 5}, AddingReplicas: f.adding, RemovingReplicas: f.removing}
		r := &kmsg.ListPartitionReassignmentsResponse{}
		for _, topic := range f.topics {
			r.Topics = append(r.Topics, kmsg.ListPartitionReassignmentsResponseTopic{Topic: topic, Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{move}})
		}
		return r
	case *kmsg.DescribeLogDirsRequest:
		r := &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{{Dir: "/data"}}}
		if id == f.leader {
			r.Dirs[0].Topics = []kmsg.DescribeLogDirsResponseDirTopic{{Topic: "orders", Partitions: []kmsg.DescribeLogDirsResponseDirTopicPartition{{Size: 1 << 30}}}}
		}
		if id == f.failedDir {
			r.Dirs[0].ErrorCode = kerr.KafkaStorageError.Code
		}
		return r
	case *kmsg.DescribeQuorumRequest:
		state := func(id int32) replicaState {
			s := replicaState{ReplicaID: id, LogEndOffset: 50, LastFetchTimestamp: 200_000, LastCaughtUpTimestamp: 200_000}
			if id == f.slow || id == f.silent {
				s.LogEndOffset, s.LastCaughtUpTimestamp = 10, 94_000
			}
			if id == f.silent {
				s.LastFetchTimestamp = 94_000
			}
			return s
		}
		p := kmsg.DescribeQuorumResponseTopicPartition{
			LeaderID: 1, LeaderEpoch: 1, HighWatermark: 50, CurrentVoters: []replicaState{state(1)}, Observers: []replicaState{state(4), state(5)},
		}
		p.Observers = slices.DeleteFunc(p.Observers, func(o replicaState) bool {
			return o.ReplicaID == f.closed && f.closed == f.fenced || o.ReplicaID == f.forgotten
		})
		return &kmsg.DescribeQuorumResponse{Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}}
	}
	f.t.Errorf("the doctor sent %s", kmsg.NameForKey(request.Key()))
	return request.ResponseKind()
}

// serve answers the requests of a connection, which all have flexible versions.
func (f *fakeBrokers) serve(id int32, conn net.Conn) {
	defer conn.Close()
	for size := make([]byte, 4); ; {
		if _, err := io.ReadFull(conn, size); err != nil {
			return
		}
		in := kbin.Reader{Src: make([]byte, binary.BigEndian.Uint32(size))}
		if _, err := io.ReadFull(conn, in.Src); err != nil {
			return
		}
		q := kmsg.RequestForKey(in.Int16())
		q.SetVersion(in.Int16())
		out := kbin.AppendInt32(nil, in.Int32())
		in.NullableString()
		kmsg.SkipTags(&in)
		assert.NoError(f.t, q.ReadFrom(in.Src))
		if q.Key() != int16(kmsg.ApiVersions) {
			out = append(out, 0)
		}
		r := f.answer(id, q)
		r.SetVersion(q.GetVersion())
		if _, err := conn.Write(kbin.AppendBytes(nil, r.AppendTo(out))); err != nil {
			return
		}
	}
}

func TestLiveBrokers(t *testing.T) {
	for want, change := range map[string]func(f *fakeBrokers){
		"healthy":                              func(*fakeBrokers) {},
		"unknown":                              func(f *fakeBrokers) { f.closed = 4 },
		"unreachable [5]":                      func(f *fakeBrokers) { f.closed = 5 },
		"node-down [5]":                        func(f *fakeBrokers) { f.closed, f.fenced = 5, 5 },
		"broker-fenced [5]":                    func(f *fakeBrokers) { f.fenced = 5 },
		"failed-directory [5]":                 func(f *fakeBrokers) { f.failedDir, f.leader = 5, -1 },
		"offline-partitions [4 5]":             func(f *fakeBrokers) { f.leader = -1 },
		"min-isr [5]":                          func(f *fakeBrokers) { f.isr = []int32{4} },
		"healthy/reassigning":                  func(f *fakeBrokers) { f.isr, f.adding, f.throttle = []int32{4}, []int32{5}, "10000" },
		"configuration [5]/throttle":           func(f *fakeBrokers) { f.isr, f.adding, f.throttle = []int32{4}, []int32{5}, "1000" },
		"configuration []/quota":               func(f *fakeBrokers) { f.quota = 10 },
		"healthy/hidden topics":                func(f *fakeBrokers) { f.topics, f.filters = []string{"orders"}, true },
		"moved-back [5]":                       func(f *fakeBrokers) { f.adding, f.removing = []int32{5}, []int32{5} },
		"configuration []":                     func(f *fakeBrokers) { f.limit = "10" },
		"metadata-differs [4 5]":               func(f *fakeBrokers) { f.ghost = 5 },
		"placement []":                         func(f *fakeBrokers) { f.creation = kerr.InvalidReplicationFactor },
		"healthy/read-only login":              func(f *fakeBrokers) { f.creation = kerr.TopicAuthorizationFailed },
		"unknown/no answer":                    func(f *fakeBrokers) { f.creation = kerr.RequestTimedOut },
		"wrong-node [4 5]/swapped":             func(f *fakeBrokers) { f.routes = map[int32]int32{4: 5, 5: 4} },
		"wrong-node [5]":                       func(f *fakeBrokers) { f.routes = map[int32]int32{5: 4} },
		"unknown/swapped, for a limited login": func(f *fakeBrokers) { f.routes, f.hidesID = map[int32]int32{4: 5, 5: 4}, true },
		"healthy/limited login":                func(f *fakeBrokers) { f.hidesID, f.offsets = true, kerr.TopicAuthorizationFailed },
		"unknown/no offsets":                   func(f *fakeBrokers) { f.offsets = kerr.KafkaStorageError },
		"unexplained [4]/before a setting":     func(f *fakeBrokers) { f.offsets, f.quota = kerr.KafkaStorageError, 10 },
		"broker-stalled [5]/silent":            func(f *fakeBrokers) { f.silent, f.limit = 5, "10" },
		"broker-stalled [5]/slow":              func(f *fakeBrokers) { f.slow = 5 },
		"unknown/forgotten by the leader":      func(f *fakeBrokers) { f.forgotten = 5 },
		"internal-topic [4]":                   func(f *fakeBrokers) { f.topics = []string{"orders"} },
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			f := &fakeBrokers{t: t, addresses: map[int32]string{4: loopback.Addr(t), 5: loopback.Addr(t)}, topics: []string{"orders", offsetsTopic}, leader: 4, isr: []int32{4, 5}}
			change(f)
			var wg sync.WaitGroup
			defer wg.Wait()
			for id, address := range f.addresses {
				if id == f.closed {
					continue
				}
				l, err := net.Listen("tcp", address)
				require.NoError(t, err)
				defer l.Close()
				wg.Go(func() {
					for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
						wg.Go(func() { f.serve(cmp.Or(f.routes[id], id), conn) })
					}
				})
			}
			r := Examine(t.Context(), &bundle.Bundle{}, &Probe{Brokers: []string{f.addresses[4]}, Timeout: time.Minute})
			want, _, _ = strings.Cut(want, "/")
			expect(t, r, want, "")
			_, text := outcome(t, r)
			assert.NotContains(t, text, "Start the brokers", "they are running")
			assert.NotContains(t, text, "--bootstrap-server HOST:PORT")
		})
	}
}

// A broker whose disk hangs keeps its session, while its requests time out.
func TestStuckBroker(t *testing.T) {
	const leader, stuck = "b4:9092", "b5:9092"
	voter := replicaState{ReplicaID: 1, LastFetchTimestamp: 200_000}
	quorum := &kmsg.DescribeQuorumResponseTopicPartition{LeaderID: 1, CurrentVoters: []replicaState{voter}, Observers: []replicaState{
		{ReplicaID: 4, LastFetchTimestamp: 200_000}, {ReplicaID: 5, LastFetchTimestamp: 94_000},
	}}
	view := &brokerView{unfenced: map[int32]string{4: leader, 5: stuck}, forwards: true}
	for name, response := range map[string]Response{
		"all requests":    {Address: stuck, silent: true, hangs: true, broker: &brokerView{}},
		"its directories": {Address: stuck, answered: true, broker: &brokerView{dirsHang: true}},
	} {
		r := &Report{cluster: &cluster{nodes: map[int32]*node{}}}
		r.readLogs(&bundle.Bundle{})
		r.Live = []Response{{Address: leader, answered: true, quorum: quorum, broker: view}, response}
		r.addResponses()
		c := newChecker(r)
		c.runChecks()
		c.orderFindings()
		r.conclude()
		expect(t, r, "broker-stalled [5]", "brokers-current")
		_, text := outcome(t, r)
		assert.Len(t, r.Findings, 1, name)
		assert.Regexp(t, `(?s)^Symptom: broker 5 .*last fetched 1m46s ago`, text)
		assert.NotRegexp(t, "advertised.listeners|is down", text)
	}
}

func TestMovedVoterThatStillFollows(t *testing.T) {
	config := &configuration{file: "2.properties", node: 2, entries: map[string]properties.Entry{
		"process.roles": {Value: "controller"}, "controller.listener.names": {Value: "C"}, "listeners": {Value: "C://:9094"}, votersKey: {Value: "1@a:9093,2@b:9093"},
	}}
	moved := &node{id: 2, fetches: true, config: config}
	c := &checker{report: &Report{}, cluster: &cluster{
		asked: true, leader: 1, voters: []int32{1, 2}, nodes: map[int32]*node{1: {id: 1, fetches: true}, 2: moved}, configs: []*configuration{config},
	}}
	logged := diagnosis.Finding{Cause: diagnosis.AddressMoved, Nodes: one(2)}
	c.compareConfigurations()
	assert.Empty(t, c.report.Findings, "the port may be forwarded")
	assert.True(t, c.overtaken(logged, nil))

	moved.controllerSilent = evidence{File: "b:9093", Text: "no answer"}
	c.compareConfigurations()
	require.Len(t, c.report.Findings, 1)
	assert.Equal(t, diagnosis.AddressMoved, c.report.Findings[0].Cause)
	assert.False(t, c.overtaken(logged, nil))
}

func TestControllerIsNotCalledABroker(t *testing.T) {
	view := &brokerView{unfenced: map[int32]string{4: "a:1", 5: "b:1"}}
	voters := &brokerView{unfenced: map[int32]string{1: "c:1", 2: "a:1"}} // as kraftd lists them
	all := []Response{{broker: voters, responders: []int32{2}}, {broker: view, responders: []int32{5}}}
	require.Equal(t, "node 2", all[0].stranger(4, view))
	require.Equal(t, "broker 5", all[1].stranger(4, view))
	view.describeOutsiders(all)
	require.Equal(t, "node 2 answers, which the cluster does not list as a broker", all[0].Text)
	require.Empty(t, all[1].Text)
}

// A leader still lists the observer of a broker's earlier disk, or of a second process with its id.
func TestFormerObserverIsNotTheBroker(t *testing.T) {
	const now = 1_000_000
	leader := replicaState{ReplicaID: 1, LogEndOffset: 50, LastFetchTimestamp: now, LastCaughtUpTimestamp: now}
	current, former := leader, replicaState{ReplicaID: 5, LogEndOffset: 10, LastFetchTimestamp: now / 2, LastCaughtUpTimestamp: now / 2}
	current.ReplicaID = 5
	for _, observers := range [][]replicaState{{current, former}, {former, current}} {
		c := &cluster{nodes: map[int32]*node{}}
		c.addQuorum(&Response{Address: "a:1", quorum: &kmsg.DescribeQuorumResponseTopicPartition{
			LeaderID: 1, HighWatermark: 50, CurrentVoters: []replicaState{leader}, Observers: observers,
		}})
		require.True(t, c.nodes[5].fetches)
		require.Zero(t, c.nodes[5].lagging)
		require.Zero(t, c.nodes[5].behind)
	}
}
