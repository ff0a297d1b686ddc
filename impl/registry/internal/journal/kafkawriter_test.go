package journal

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type fakeKafka struct {
	*kfake.Cluster
	*testing.T
	client *kgo.Client
}

func newFakeKafka(t *testing.T, brokers int) fakeKafka {
	c, err := kfake.NewCluster(kfake.NumBrokers(brokers))
	require.NoError(t, err)
	t.Cleanup(c.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return fakeKafka{c, t, client}
}

func (f fakeKafka) open() (*Kafka, error) {
	cfg := KafkaConfig{Brokers: f.ListenAddrs(), Topic: "t", Checkpoints: "c", Replication: -1}
	k, err := OpenKafka(f.Context(), cfg)
	if err == nil {
		f.Cleanup(func() { k.Close() })
	}
	return k, err
}

func openFake(t *testing.T) (fakeKafka, *Kafka) {
	f := newFakeKafka(t, 1)
	k, err := f.open()
	require.NoError(t, err)
	return f, k
}

// refuseOnce answers the next produce request with an error, after a call of first.
func (f fakeKafka) refuseOnce(err *kerr.Error, first func(*kmsg.ProduceRequest)) {
	var once sync.Once
	f.ControlKey(kmsg.Produce.Int16(), func(request kmsg.Request) (r kmsg.Response, _ error, isHandled bool) {
		once.Do(func() { isHandled = true })
		if !isHandled {
			return nil, nil, false
		}
		q, p := request.(*kmsg.ProduceRequest), kmsg.NewProduceResponseTopicPartition()
		first(q)
		p.ErrorCode = err.Code
		return &kmsg.ProduceResponse{Version: q.Version, Topics: []kmsg.ProduceResponseTopic{{
			Topic: q.Topics[0].Topic, TopicID: q.Topics[0].TopicID, Partitions: []kmsg.ProduceResponseTopicPartition{p},
		}}}, nil, true
	})
}

// deposeOnce lets a leader store the next batch, and lose its leadership before it answers. Meanwhile a caller leaves.
func (f fakeKafka) deposeOnce(leave func()) {
	f.refuseOnce(kerr.NotLeaderForPartition, func(q *kmsg.ProduceRequest) {
		f.SleepControl(func() { _, _ = f.client.Broker(0).Request(f.Context(), new(*q)) })
		leave()
	})
}

func newWrite(ctx context.Context, value string) *write {
	return &write{ctx: ctx, value: []byte(value), done: make(chan error, 1)}
}

// requireRecords appends a last record, and compares all before it.
func requireRecords(t *testing.T, k *Kafka, want ...string) {
	last, err := k.Append(t.Context(), []byte("last"))
	require.NoError(t, err)
	var all []string
	for next := int64(0); next <= last; {
		var records []Record
		records, next, err = k.Read(t.Context(), next)
		require.NoError(t, err)
		for _, r := range records {
			all = append(all, string(r.Value))
		}
	}
	require.Equal(t, append(want, "last"), all)
}

// The tests call settle themselves to choose the batches. The writer is idle meanwhile.
func TestCallerThatLeavesAffectsNoOther(t *testing.T) {
	f, k := openFake(t)
	impatient, leave := context.WithCancel(t.Context())
	defer leave()
	f.deposeOnce(leave)
	patient := newWrite(t.Context(), "patient")
	k.records.settle([]*write{newWrite(impatient, "impatient"), patient})
	require.NoError(t, <-patient.done)
	require.EqualValues(t, 1, patient.offset)

	k.records.settle([]*write{newWrite(impatient, "never sent"), patient})
	require.NoError(t, <-patient.done)
	requireRecords(t, k, "impatient", "patient", "patient")
}

// A broker would take the next record for a repetition if it had the same sequence number.
func TestWriteAfterAnAbandonedOne(t *testing.T) {
	f, k := openFake(t)
	impatient, leave := context.WithCancel(t.Context())
	defer leave()
	f.deposeOnce(leave)
	_, err := k.Append(impatient, []byte("impatient"))
	require.ErrorIs(t, err, ErrUnknown)
	requireRecords(t, k, "impatient")
}

func TestLargeRecordAffectsNoOther(t *testing.T) {
	f, k := openFake(t)
	f.refuseOnce(kerr.MessageTooLarge, func(*kmsg.ProduceRequest) {
		f.refuseOnce(kerr.MessageTooLarge, func(*kmsg.ProduceRequest) {})
	})
	large, small := newWrite(t.Context(), "large"), newWrite(t.Context(), "small")
	k.records.settle([]*write{large, small})
	require.ErrorIs(t, <-large.done, ErrTooLarge)
	require.NoError(t, <-small.done)
	requireRecords(t, k, "small")
}

func TestWriteAfterARefusedProducerID(t *testing.T) {
	f, k := openFake(t)
	f.ControlKey(kmsg.InitProducerID.Int16(), func(q kmsg.Request) (kmsg.Response, error, bool) {
		code := kerr.ClusterAuthorizationFailed.Code
		return &kmsg.InitProducerIDResponse{Version: q.GetVersion(), ErrorCode: code}, nil, true
	})
	_, err := k.Append(t.Context(), []byte("refused"))
	require.ErrorIs(t, err, kerr.ClusterAuthorizationFailed)
	requireRecords(t, k)
}

func TestNewTopicsSurviveALoss(t *testing.T) {
	const minISR = "min.insync.replicas"
	allowAll := func(kmsg.CreateTopicsRequestTopic) *kerr.Error { return nil }
	for name, c := range map[string]struct {
		brokers  int
		refuses  func(kmsg.CreateTopicsRequestTopic) *kerr.Error
		replicas int // 0 if the start must fail
		minISR   string
	}{
		"three brokers": {3, allowAll, 3, "2"},
		"two brokers":   {2, allowAll, 2, "1"},
		"one broker":    {1, allowAll, 1, "1"},
		"a policy": {3, func(t kmsg.CreateTopicsRequestTopic) *kerr.Error {
			for _, c := range t.Configs {
				if c.Name == minISR || strings.HasPrefix(c.Name, "unclean") {
					return kerr.PolicyViolation
				}
			}
			return nil
		}, 3, "1"},
		"an error is no refusal": {3, func(t kmsg.CreateTopicsRequestTopic) *kerr.Error {
			if t.ReplicationFactor > 1 {
				return kerr.UnknownServerError
			}
			return nil
		}, 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFakeKafka(t, c.brokers)
			f.ControlKey(kmsg.CreateTopics.Int16(), func(q kmsg.Request) (kmsg.Response, error, bool) {
				topic := &q.(*kmsg.CreateTopicsRequest).Topics[0]
				topic.ReplicationFactor = max(topic.ReplicationFactor, 1) // Kafka's default
				err := c.refuses(*topic)
				if err == nil {
					return nil, nil, false
				}
				f.KeepControl()
				refused := []kmsg.CreateTopicsResponseTopic{{Topic: topic.Topic, ErrorCode: err.Code}}
				return &kmsg.CreateTopicsResponse{Version: q.GetVersion(), Topics: refused}, nil, true
			})
			if _, err := f.open(); c.replicas == 0 || err != nil {
				require.Equal(t, c.replicas == 0, err != nil, err)
				return
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			admin := kadm.NewClient(f.client)
			topics, err := admin.ListTopics(ctx, "t", "c")
			require.NoError(t, err)
			configs, err := admin.DescribeTopicConfigs(ctx, "t", "c")
			require.NoError(t, err)
			require.Len(t, configs, 2)
			for _, topic := range configs {
				require.Len(t, topics[topic.Name].Partitions[0].Replicas, c.replicas)
				values := map[string]string{}
				for _, config := range topic.Configs {
					values[config.Key] = config.MaybeValue()
				}
				require.Equal(t, c.minISR, values[minISR])
			}
		})
	}
}
