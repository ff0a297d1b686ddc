package controller

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/kafka/records"
)

// quorum commits at once, and applies the records to a controller.
type quorum struct {
	mu      sync.Mutex
	c       *Controller
	epoch   int32
	records [][]byte
	batches int
	reads   int
	err     error
	failed  error         // the error that the node was stopped with
	wait    chan struct{} // if not nil, proposals wait for this channel
	begun   chan struct{} // receives a value when a proposal begins to wait
}

func (q *quorum) ProposeIn(_ context.Context, epoch int32, records [][]byte) (int64, error) {
	if q.wait != nil {
		select {
		case q.begun <- struct{}{}:
			<-q.wait
		case <-q.wait: // begun may be full, since most tests never read it
		}
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.err != nil:
		return 0, q.err
	case epoch != q.epoch:
		return 0, node.ErrNotLeader
	case len(records) > 1000:
		return 0, node.ErrTooLarge
	}
	base := int64(len(q.records))
	b := node.Batch{Base: base, End: base + int64(len(records)), Epoch: epoch}
	for i, r := range records {
		b.Records = append(b.Records, node.Record{Offset: base + int64(i), Value: slices.Clone(r)})
	}
	q.records = append(q.records, records...)
	q.batches++
	return base, q.c.Apply(b)
}

func (q *quorum) Read(context.Context) (int64, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.reads++
	return int64(len(q.records)), q.err
}

func (q *quorum) Leader() core.ReplicaID { return 2 }

func (q *quorum) Fail(err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.failed = err
}

// all returns the configuration of a resource.
func (s *state) all(r resource) map[string]string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return maps.Collect(s.image.Configs(r.kind, r.name))
}

// whole returns a copy of the metadata with the partitions.
func (s *state) whole() *image.Image {
	m, _, _ := s.lend()
	return m
}

func newController() (*Controller, *quorum) {
	c := New(Config{ClusterID: "cluster", Nodes: []node.Voter{{ID: 1, Addr: "n1:9091"}, {ID: 2, Addr: "n2:9092"}}})
	q := &quorum{c: c, epoch: 3}
	c.Use(q)
	c.LeaderChange(node.Leadership{Epoch: 3, Leader: 2, Self: true})
	c.activeEpoch() // waits until the bootstrap records are written
	q.batches = 0
	return c, q
}

// operation parses a text such as "topic foo retention.ms = 5". The operators are =, +, - and x, which deletes.
func operation(text string) (r kmsg.IncrementalAlterConfigsRequestResource) {
	kinds := map[string]kmsg.ConfigResourceType{"topic": 2, "broker": 4, "logger": 8, "metrics": 16, "group": 32, "what": 99}
	ops := map[string]kmsg.IncrementalAlterConfigOp{"=": 0, "x": 1, "+": 2, "-": 3, "?": 9}
	f := strings.SplitN(text, " ", 5)
	r.ResourceType, r.ResourceName = kinds[f[0]], strings.ReplaceAll(f[1], "_", "")
	cfg := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	cfg.Name, cfg.Op = f[2], ops[f[3]]
	if len(f) > 4 {
		cfg.Value = new(f[4])
	}
	r.Configs = append(r.Configs, cfg)
	return r
}

func alter(c *Controller, validate bool, ops ...string) (codes []int16, messages []string) {
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.ValidateOnly = validate
	for _, op := range ops {
		q.Resources = append(q.Resources, operation(op))
	}
	for i, r := range c.Handle(context.Background(), q).(*kmsg.IncrementalAlterConfigsResponse).Resources {
		if r.ResourceType != q.Resources[i].ResourceType || r.ResourceName != q.Resources[i].ResourceName {
			panic("the answer is to something else")
		}
		codes = append(codes, r.ErrorCode)
		if r.ErrorMessage == nil {
			messages = append(messages, "")
		} else {
			messages = append(messages, *r.ErrorMessage)
		}
	}
	return codes, messages
}

// described returns the result of DescribeConfigs as "name=value/source/type(synonyms)". A sensitive value is null.
func described(c *Controller, kind kmsg.ConfigResourceType, name string, names []string) (all []string, code int16) {
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.IncludeSynonyms = true
	q.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kind, ResourceName: name, ConfigNames: names}}
	r := c.Handle(context.Background(), q).(*kmsg.DescribeConfigsResponse).Resources[0]
	for _, cfg := range r.Configs {
		value := func(v *string) string {
			if (v == nil) != cfg.IsSensitive {
				panic("a value is told, or missing, as it should not be")
			}
			if v == nil {
				return "null"
			}
			return *v
		}
		text := fmt.Sprintf("%s=%s/%d/%d", cfg.Name, value(cfg.Value), cfg.Source, cfg.ConfigType)
		for _, s := range cfg.ConfigSynonyms {
			text += fmt.Sprintf(" %s/%d", value(s.Value), s.Source)
		}
		all = append(all, text)
	}
	return all, r.ErrorCode
}

// TestAlter checks the result of each operation, and that invalid ones get Kafka's error codes.
func TestAlter(t *testing.T) {
	c, q := newController()
	for _, step := range []struct {
		op   string
		code int16
		says string   // the message
		then []string // the resulting configuration of topic foo
	}{
		{"topic foo retention.ms = 5", 0, "", []string{"retention.ms=5/1/5 5/1"}},
		{"topic foo retention.ms = -2", 40, "want [-1,...]", nil},
		{"topic foo retention.ms = 5s", 40, "want an integer of 64 bits", nil},
		{"topic foo max.compaction.lag.ms = 5", 0, "", nil},
		{"topic foo min.compaction.lag.ms = 6", 40, "min.compaction.lag.ms (6) > max.compaction.lag.ms (5)", nil},
		{"topic foo max.compaction.lag.ms x", 0, "", nil},
		{"topic foo segment.bytes = 1048575", 40, "want [1048576,...]", nil},
		{"topic foo compression.gzip.level = 0", 40, "want [1,...,9] or -1", nil},
		{"topic foo compression.gzip.level = 10", 40, "want [1,...,9] or -1", nil},
		{"topic foo leader.replication.throttled.replicas = 1:2,3", 40, "want [partitionId]:[brokerId]", nil},
		{"topic foo remote.log.copy.disable = true", 0, "", []string{"remote.log.copy.disable=true/1/1 true/1", "retention.ms=5/1/5 5/1"}},
		{"topic foo remote.log.copy.disable x", 0, "", nil},
		{"topic foo remote.copy.disable = true", 40, "Unknown topic config name", nil},
		{"topic foo segment.bytes = 3000000000", 40, "want an integer of 32 bits", nil},
		{"topic foo retention.ms + 5", 40, "Can't APPEND to key retention.ms because its type is not LIST.", nil},
		{"topic foo cleanup.policy +", 42, "Null value not supported", nil},
		{"topic foo cleanup.policy =", 42, "Null value not supported", nil},
		{"topic foo retention.ms ? 1", 42, "Unknown operation type 9", nil},
		{"topic foo what.is.that = 1", 40, "Unknown topic config name: what.is.that", nil},
		{"topic foo what.is.that x", 0, "", nil},
		{"topic foo preallocate = maybe", 40, "want true or false", nil},
		{"topic foo min.cleanable.dirty.ratio = 1.5", 40, "want [0,...,1]", nil},
		{"topic foo cleanup.policy + compact", 0, "", []string{"cleanup.policy=delete,compact/1/7 delete,compact/1", "retention.ms=5/1/5 5/1"}},
		{"topic foo cleanup.policy + compact", 0, "", []string{"cleanup.policy=delete,compact/1/7 delete,compact/1", "retention.ms=5/1/5 5/1"}},
		{"topic foo cleanup.policy - delete", 0, "", []string{"cleanup.policy=compact/1/7 compact/1", "retention.ms=5/1/5 5/1"}},
		{"topic foo cleanup.policy = shred", 40, "want [compact, delete]", nil},
		{"topic foo cleanup.policy x", 0, "", []string{"retention.ms=5/1/5 5/1"}},
		{"topic foo retention.ms x", 0, "", []string{}},
		{"topic _ retention.ms = 1", 42, "Default topic resources", nil},
		{"topic a/b retention.ms = 1", 17, "not a valid topic name", nil},
		{"topic .. retention.ms = 1", 17, "not a valid topic name", nil},
		{"broker x any.name = 1", 42, "not a non-negative integer", nil},
		{"broker -1 any.name = 1", 42, "not a non-negative integer", nil},
		{"logger 1 any.name = 1", 42, "Unexpected resource type 8", nil},
		{"what 1 any.name = 1", 35, "Unknown resource type 99", nil},
		{"metrics _ interval.ms = 1", 42, "can't be empty", nil},
		{"group _ x = 1", 42, "Default group", nil},
		{"broker _ x = " + strings.Repeat("v", 32768), 40, "exceeds the maximum value size", nil},
		{"broker _ x = " + strings.Repeat("한", 10923), 40, "exceeds the maximum value size", nil}, // bytes count (KAFKA-21116)
		{"broker _ x = " + strings.Repeat("v", 32767), 0, "", nil},
		{"metrics m match + a=b", 40, "Illegal client matching pattern", nil},
		{"metrics m match + client_id=(?!b).*", 0, "", nil},
		{"broker _ log.cleaner.threads = many", 40, "want an integer", nil},
		{"broker _ log.cleaner.threads = ${env:THREADS}", 0, "", nil},
	} {
		before := len(q.records)
		codes, messages := alter(c, true, step.op)
		require.Equal(t, []int16{step.code}, codes, "%s: %s", step.op, messages[0])
		require.Len(t, q.records, before, "it was only to be validated")
		codes, messages = alter(c, false, step.op)
		require.Equal(t, []int16{step.code}, codes, "%s: %s", step.op, messages[0])
		require.Contains(t, messages[0], step.says)
		if step.code != 0 {
			require.Len(t, q.records, before)
		}
		if step.then != nil {
			all, code := described(c, 2, "foo", nil)
			require.Zero(t, code)
			require.Equal(t, step.then, append([]string{}, all...), step.op)
		}
	}

	// Each resource changes atomically and independently of the others. A repeated resource is refused.
	codes, messages := alter(c, false, "topic a segment.ms = 1", "topic b segment.ms = 0", "topic c segment.ms = 1", "topic c segment.ms = 2")
	require.Equal(t, []int16{0, 40, 42}, codes)
	require.Contains(t, messages[2], "Duplicate resource.")
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	two := operation("topic d segment.ms = 1")
	two.Configs = append(two.Configs, operation("topic d preallocate = perhaps").Configs...)
	req.Resources = append(req.Resources, two)
	two.ResourceName, two.Configs = "e", slices.Repeat(two.Configs[:1], 2)
	req.Resources = append(req.Resources, two)
	resp := c.Handle(context.Background(), req).(*kmsg.IncrementalAlterConfigsResponse)
	require.EqualValues(t, 40, resp.Resources[0].ErrorCode)
	require.Zero(t, resp.Resources[1].ErrorCode, "the last operation on a key counts")
	for name, want := range map[string]int{"a": 1, "b": 0, "c": 0, "d": 0, "e": 1} {
		all, _ := described(c, 2, name, nil)
		require.Len(t, all, want, name)
	}
}

// A broker inherits the cluster-wide value of any key that it does not set itself.
func TestDescribeBroker(t *testing.T) {
	c, q := newController()
	codes, _ := alter(c, false, "broker _ log.retention.ms = 1", "broker 7 log.retention.ms = 2")
	require.Equal(t, []int16{0, 0}, codes)
	alter(c, false, "broker _ x = y")
	alter(c, false, "broker 7 listener.name.a.ssl.keystore.password = secret")
	all, _ := described(c, 4, "7", nil)
	require.Equal(t, []string{"listener.name.a.ssl.keystore.password=null/2/9 null/2", "log.retention.ms=2/2/5 2/2 1/3", "x=null/3/0 null/3"}, all)
	all, _ = described(c, 4, "", []string{"x", "none"})
	require.Equal(t, []string{"x=null/3/0 null/3"}, all)
	all, _ = described(c, 4, "7", []string{})
	require.Empty(t, all)
	_, code := described(c, 4, "seven", nil)
	require.EqualValues(t, 42, code)
	// An unchanged value is written again for a broker, but not for a topic.
	for op, more := range map[string]int{"broker 7 log.retention.ms = 2": 1, "broker 7 none x": 1, "topic t segment.ms x": 0} {
		before := len(q.records)
		alter(c, false, op)
		require.Len(t, q.records, before+more, op)
	}
}

// A small request cannot cause a large response, however often it repeats a resource.
func TestDescribeIsBounded(t *testing.T) {
	c, _ := newController()
	const long = 30_000
	value := strings.Repeat("x", long)
	codes, _ := alter(c, false, "broker _ a = "+value, "topic foo retention.ms = 5")
	require.Equal(t, []int16{0, 0}, codes)
	describe := func(most int, names []string, resources ...string) (codes []int16) {
		c.describes = most
		q := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range resources {
			q.Resources = append(q.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: 4, ResourceName: name, ConfigNames: names})
		}
		for _, of := range c.Handle(context.Background(), q).(*kmsg.DescribeConfigsResponse).Resources {
			if of.ErrorCode != 0 && !slices.Contains(codes, of.ErrorCode) {
				require.Contains(t, *of.ErrorMessage, fmt.Sprintf("limit of %d bytes", most))
			}
			codes = append(codes, of.ErrorCode)
		}
		return codes
	}
	// Each resource inherits the cluster default, so no resource has to be named twice.
	const most = 2 * (long + perConfig + 1)
	require.Equal(t, []int16{0, 0, messageTooLarge, messageTooLarge}, describe(most, nil, "1", "2", "3", "4"))
	require.Equal(t, make([]int16, 4), describe(most, []string{"none"}, "1", "2", "3", "4"))
}

// APPEND adds only elements that are not in the list yet. SUBTRACT removes one occurrence of each named element.
func TestAppendAndSubtract(t *testing.T) {
	require.Equal(t, []string{"a", "b", "b", "c"}, listed(opAppend, []string{"a", "b", "b"}, []string{"c", "a", "c"}))
	require.Equal(t, []string{"b", "c"}, listed(opSubtract, []string{"a", "b", "b", "c"}, []string{"b", "x", "a"}))
}

// An operation sees all earlier operations, even uncommitted ones. All waiting changes form one batch.
func TestChangesAreBatched(t *testing.T) {
	c, q := newController()
	q.wait, q.begun = make(chan struct{}), make(chan struct{}, 10)
	var wg sync.WaitGroup
	wg.Go(func() { alter(c, false, "topic t segment.ms = 1") })
	<-q.begun
	const many = 50
	for i := range many {
		wg.Go(func() {
			codes, _ := alter(c, false, fmt.Sprintf("topic t leader.replication.throttled.replicas + %d:1", i))
			require.Equal(t, []int16{0}, codes)
		})
	}
	for {
		c.changes.mu.Lock()
		n := len(c.changes.waiting)
		c.changes.mu.Unlock()
		if n == many {
			break
		}
	}
	close(q.wait)
	wg.Wait()
	require.Equal(t, 2, q.batches)
	v := c.all(resource{topicResource, "t"})["leader.replication.throttled.replicas"]
	require.Len(t, configdef.Elements(v), many)

	// Changes that do not fit in one batch together are split into two. A single change that is too large is
	// refused.
	big := func(n int) *kmsg.IncrementalAlterConfigsRequest {
		q := kmsg.NewPtrIncrementalAlterConfigsRequest()
		r := operation("broker 1 x0 = 1")
		for i := 1; i < n; i++ {
			r.Configs = append(r.Configs, operation(fmt.Sprintf("broker 1 x%d = 1", i)).Configs...)
		}
		q.Resources = append(q.Resources, r)
		return q
	}
	q.wait = nil
	group := []*change{}
	for _, n := range []int{600, 600, 1001} {
		group = append(group, &change{resources: big(n).Resources, refused: make([]*refusal, 1)})
	}
	c.commit(group)
	require.Nil(t, group[0].refused[0])
	require.Nil(t, group[1].refused[0])
	require.EqualValues(t, messageTooLarge, group[2].refused[0].code)
}

// A follower returns NOT_CONTROLLER, and an unknown outcome is reported as neither success nor failure.
func TestRefusals(t *testing.T) {
	c, q := newController()
	alterCode := func() int16 { codes, _ := alter(c, false, "topic foo segment.ms = 5"); return codes[0] }
	readCode := func() int16 { _, code := described(c, 2, "foo", nil); return code }
	check := func(alter, read int16) {
		t.Helper()
		require.Equal(t, read, readCode())
		require.Equal(t, alter, alterCode())
	}
	newTerm := func() {
		q.epoch++
		c.LeaderChange(node.Leadership{Epoch: q.epoch, Leader: 2, Self: true})
	}
	check(0, 0)
	alter(c, false, "topic foo segment.ms x")
	c.LeaderChange(node.Leadership{Epoch: 4, Leader: 1})
	q.err = &node.OpError{Code: core.NotLeaderOrFollower}
	check(41, 41)
	q.err = nil
	c.LeaderChange(node.Leadership{Epoch: 5, Leader: 2, Self: true})
	check(41, 0) // the node is in a later epoch than the controller knows
	q.epoch = 5
	for code, err := range map[int16]error{
		7:  &node.OpError{Code: core.NotLeaderOrFollower, Unknown: true},
		89: &node.OpError{Code: core.ThrottlingQuotaExceeded},
		-1: errors.New("?"),
		41: node.ErrStopped,
	} {
		newTerm()
		q.err = err
		check(code, code)
	}
	fresh := New(Config{})
	codes, _ := alter(fresh, false, "topic foo segment.ms = 5")
	require.Equal(t, []int16{41}, codes)
	_, code := described(fresh, 2, "foo", nil)
	require.EqualValues(t, 41, code)
	// Only a leader may report success for a request that writes nothing.
	q.err = nil
	newTerm()
	reads := q.reads
	alter(c, false, "topic foo segment.ms x")
	require.Equal(t, reads+1, q.reads)
}

// A broker repeats a forwarded request only after NOT_CONTROLLER.
func TestUnknownOutcomeOfForwardedRequest(t *testing.T) {
	c, q := newController()
	q.err = &node.OpError{Code: core.NotLeaderOrFollower, Unknown: true}
	request := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{operation("topic foo segment.ms = 5")}}
	resp := c.handleFor(t.Context(), node.Caller{Forwarded: true}, request)
	require.EqualValues(t, notController, resp.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode)
}

func TestStandbyDescribesItself(t *testing.T) {
	c, _ := newController()
	codes, _ := alter(c, false, "broker 0 max.connections.per.ip = 4321")
	require.Equal(t, []int16{0}, codes)
	c.LeaderChange(node.Leadership{Epoch: 4, Leader: 1})
	all, code := described(c, kmsg.ConfigResourceTypeBroker, "0", nil)
	require.Zero(t, code)
	require.Contains(t, all[0], "max.connections.per.ip=4321")
	_, code = described(c, kmsg.ConfigResourceTypeBroker, "1", nil)
	require.EqualValues(t, notController, code)
}

func TestMetadata(t *testing.T) {
	c, _ := newController()
	q := kmsg.NewPtrMetadataRequest()
	q.Topics = []kmsg.MetadataRequestTopic{{Topic: new("t")}}
	r := c.Handle(context.Background(), q).(*kmsg.MetadataResponse)
	require.Equal(t, "cluster", *r.ClusterID)
	require.EqualValues(t, 2, r.ControllerID)
	require.Len(t, r.Brokers, 2)
	require.Equal(t, "n2", r.Brokers[1].Host)
	require.EqualValues(t, 9092, r.Brokers[1].Port)
	require.EqualValues(t, 3, r.Topics[0].ErrorCode)
}

// memory is a snapshot in memory.
type memory [][]byte

func (m *memory) Append(records [][]byte) error {
	for _, r := range records {
		*m = append(*m, slices.Clone(r))
	}
	return nil
}

func (m memory) ID() snapshot.ID { return snapshot.ID{} }

func (m memory) Records(yield func([]byte) error) error {
	for _, r := range m {
		if err := yield(r); err != nil {
			return err
		}
	}
	return nil
}

// A snapshot holds the state at the time it was started, is identical on every replica, and preserves all records
// of a Kafka log. No snapshot is taken before a metadata.version is set, or inside a transaction.
func TestSnapshot(t *testing.T) {
	feature := func(level byte) []byte { return []byte("\x01\x0c\x00\x02m\x00" + string(level) + "\x00") }
	begin, end, abort := []byte("\x01\x17\x00\x00"), []byte("\x01\x18\x00\x00"), []byte("\x01\x19\x00\x00")
	cfg := func(name, value string) []byte {
		r := metadata.ConfigRecord{ResourceType: 4, Name: name}
		if value != "" {
			r.Value = &value
		}
		return r.Append(nil)
	}
	version := []byte("\x01\x0c\x00\x11metadata.version\x00\x19\x00")
	topic := []byte("\x01\x63\x00whatever") // a record from a newer Kafka
	a, b := newState(), newState()
	apply := func(s *state, records ...[]byte) {
		for _, r := range records {
			require.NoError(t, s.Apply(node.Batch{Records: []node.Record{{Value: r}}}))
		}
	}
	refused := func() {
		t.Helper()
		_, err := a.Snapshot()
		require.ErrorIs(t, err, node.ErrNoSnapshot)
	}
	refused()
	apply(&a, cfg("old", "1"), cfg("old", ""))
	refused()
	apply(&a, begin, version)
	refused()
	apply(&a, abort)
	refused()
	apply(&a, begin, version)
	refused()
	apply(&a, end, feature(7), topic, cfg("z", "1"), cfg("gone", "1"), []byte("\x01\x14\x00\x00"),
		begin, cfg("a", "never"), abort, begin, cfg("a", "2"), cfg("gone", ""), end, feature(9), begin, cfg("later", "3"))
	_, ok := a.all(resource{4, ""})["later"]
	require.False(t, ok, "the transaction has not ended")
	refused()
	apply(&a, abort)
	write, err := a.Snapshot()
	require.NoError(t, err)
	apply(&a, cfg("z", "changed"))
	var m memory
	require.NoError(t, write(&m))
	require.Equal(t, memory{version, feature(9), cfg("a", "2"), cfg("z", "1"), topic}, m)

	require.NoError(t, b.Load(m))
	require.Equal(t, map[string]string{"a": "2", "z": "1"}, b.all(resource{4, ""}))
	write, err = b.Snapshot()
	require.NoError(t, err)
	var again memory
	require.NoError(t, write(&again))
	require.Equal(t, m, again)
	apply(&b, cfg("z", "changed"))
	require.Equal(t, a.all(resource{4, ""}), b.all(resource{4, ""}))

	require.ErrorContains(t, b.Load(memory{feature(1), []byte("x")}), "record 1: not a metadata record")
	require.Equal(t, a.all(resource{4, ""}), b.all(resource{4, ""}), "what could not be loaded changes nothing")
	require.ErrorIs(t, b.Apply(node.Batch{Records: []node.Record{{Offset: 8, Value: []byte{9}}}}), records.ErrRecord)
}

// The settings of a topic that was never created can be deleted, even those that a real topic must keep.
func TestDeleteSettingOfMissingTopic(t *testing.T) {
	c := New(Config{ClusterID: "A", Settings: &brokers.Settings{Static: map[string]string{"remote.log.storage.system.enable": "true"}}})
	require.NoError(t, c.LoadBootstrap(memory{mv(30)}))
	lead(t, c)
	for _, op := range []string{"topic t remote.storage.enable = true", "topic t remote.storage.enable x"} {
		codes, messages := alter(c, false, op)
		require.Zero(t, codes[0], messages)
	}
	require.Empty(t, c.all(resource{topicResource, "t"}))
}
