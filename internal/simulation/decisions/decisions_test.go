package decisions

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/exchange"
	"github.com/quorate/quorate/kafka/records"
)

// story builds a history, one exchange at a time.
type story struct {
	exchange.History
	now   time.Duration
	epoch int32
}

var topicID = records.UUID{1}

// newStory has two unfenced brokers, whose epochs are their ids. Broker 1 leads a partition, and is alone in its ISR.
func newStory() *story {
	s := &story{SessionTimeout: 9 * time.Second, epoch: 1}
	s.write(&topic{Name: "t", TopicID: topicID})
	s.write(&broker{BrokerID: 1, BrokerEpoch: 1, Fenced: true}, &broker{BrokerID: 2, BrokerEpoch: 2, Fenced: true})
	s.write(&partition{TopicID: topicID, Replicas: []int32{2, 1}, Isr: []int32{1}, Leader: 1, PartitionEpoch: 5})
	for _, id := range []int32{1, 2} {
		s.beat(id, &records.BrokerRegistrationChangeRecord{BrokerID: id, Fenced: -1})
	}
	return s
}

func (s *story) write(all ...records.Record) { s.writeVersion(0, all...) }

func (s *story) writeVersion(version int16, all ...records.Record) {
	for _, r := range all {
		s.Log = append(s.Log, exchange.Record{Value: records.Append(nil, r, version), Epoch: s.epoch, Applied: s.now})
	}
}

func (s *story) ask(q kmsg.Request, r kmsg.Response, written ...records.Record) *exchange.Exchange {
	x := &exchange.Exchange{Node: int(s.epoch), Request: q, Response: r, Call: s.now, From: int64(len(s.Log)), Epoch: s.epoch}
	s.now += time.Millisecond
	s.write(written...)
	x.NodeFrom, x.To, x.Return = x.From, int64(len(s.Log)), s.now
	s.Exchanges = append(s.Exchanges, x)
	return x
}

func (s *story) beat(id int32, written ...records.Record) {
	q := &kmsg.BrokerHeartbeatRequest{BrokerID: id, BrokerEpoch: int64(id), CurrentMetadataOffset: 100}
	s.ask(q, &kmsg.BrokerHeartbeatResponse{IsCaughtUp: true}, written...)
}

// grow asks to add broker 2 to the ISR, and gets an answer.
func (s *story) grow(partitionEpoch int32, brokerEpoch int64, refusal *kerr.Error) *exchange.Exchange {
	a := isrChange{PartitionEpoch: partitionEpoch, NewEpochISR: []kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{
		{BrokerID: 1, BrokerEpoch: 1}, {BrokerID: 2, BrokerEpoch: brokerEpoch},
	}}
	q := &kmsg.AlterPartitionRequest{BrokerID: 1, BrokerEpoch: 1, Topics: []kmsg.AlterPartitionRequestTopic{{TopicID: topicID, Partitions: []isrChange{a}}}}
	results := []kmsg.AlterPartitionResponseTopicPartition{{LeaderID: 1, PartitionEpoch: 6, ISR: []int32{1, 2}}}
	r := &kmsg.AlterPartitionResponse{Version: 3, Topics: []kmsg.AlterPartitionResponseTopic{{Partitions: results}}}
	if refusal != nil {
		results[0].ErrorCode = refusal.Code
		return s.ask(q, r)
	}
	return s.ask(q, r, &records.PartitionChangeRecord{TopicID: topicID, Isr: []int32{1, 2}, Leader: sameLeader, LeaderRecoveryState: -1})
}

// moveLeader puts the leader's replica into a directory, and gives its broker another.
func (s *story) moveLeader(to, has records.UUID) {
	const withDirectories = 2
	s.writeVersion(withDirectories,
		&records.PartitionChangeRecord{TopicID: topicID, Directories: []records.UUID{{}, to}, Leader: sameLeader, LeaderRecoveryState: -1},
		&records.BrokerRegistrationChangeRecord{BrokerID: 1, BrokerEpoch: 1, LogDirs: []records.UUID{has}},
	)
}

// growAndElect is grow, with the answer NEW_LEADER_ELECTED.
func (s *story) growAndElect(leader int32) {
	x := s.grow(6, 2, kerr.NewLeaderElected)
	s.write(&records.PartitionChangeRecord{TopicID: topicID, Isr: []int32{1, 2}, Leader: leader, LeaderRecoveryState: -1})
	x.To++
}

func (s *story) elect(code int16, written ...records.Record) {
	s.ask(&kmsg.ElectLeadersRequest{}, &kmsg.ElectLeadersResponse{Topics: []kmsg.ElectLeadersResponseTopic{
		{Topic: "t", Partitions: []kmsg.ElectLeadersResponseTopicPartition{{ErrorCode: code}}},
	}}, written...)
}

// work commits a write every second, while broker 1 sends heartbeats.
func (s *story) work(seconds int) {
	for range seconds {
		s.now += time.Second
		s.beat(1)
		s.ask(&kmsg.IncrementalAlterConfigsRequest{}, &kmsg.IncrementalAlterConfigsResponse{
			Resources: []kmsg.IncrementalAlterConfigsResponseResource{{ResourceType: kmsg.ConfigResourceTypeClientMetrics}},
		}, &records.NoOpRecord{})
	}
}

func (s *story) fence(id int32) {
	s.write(&records.BrokerRegistrationChangeRecord{BrokerID: id, Fenced: 1})
}

func (s *story) lackDescriptors(node, seconds int) {
	s.Shortages = append(s.Shortages, exchange.Shortage{Node: node, From: s.now, Until: s.now + time.Duration(seconds)*time.Second})
}

func TestJudge(t *testing.T) {
	for _, c := range []struct {
		name      string
		tell      func(*story)
		objection string // empty if the story is valid
	}{
		{"a valid change", func(s *story) { s.grow(5, 2, nil) }, ""},
		{"an old partition epoch", func(s *story) { s.grow(4, 2, nil) }, "INVALID_UPDATE_VERSION"},
		{"an old broker epoch", func(s *story) { s.grow(5, 0, nil) }, "INELIGIBLE_REPLICA"},
		{"a needless refusal", func(s *story) { s.grow(5, 2, kerr.IneligibleReplica) }, "the reasons to refuse are []"},
		{"a refusal after a concurrent change", func(s *story) {
			refused := s.grow(5, 2, kerr.InvalidUpdateVersion)
			refused.To = s.grow(5, 2, nil).To
		}, ""},
		{"an answer before the commit", func(s *story) { s.grow(5, 2, nil).To-- }, "is not the next one"},
		{"a leader without its directory is replaced", func(s *story) {
			s.moveLeader(records.UUID{7}, records.UUID{8})
			s.growAndElect(2)
		}, ""},
		{"a leader with its directory is replaced", func(s *story) {
			s.moveLeader(records.UUID{7}, records.UUID{7})
			s.growAndElect(2)
		}, "no reassignment or failed directory"},
		{"an election is only reported", func(s *story) {
			s.moveLeader(records.UUID{7}, records.UUID{8})
			s.growAndElect(sameLeader)
		}, "has not got another leader"},
		{"an election deposes a leader without its directory", func(s *story) {
			s.moveLeader(records.UUID{7}, records.UUID{8})
			s.elect(0, &records.PartitionChangeRecord{TopicID: topicID, Leader: -1, LeaderRecoveryState: -1})
		}, ""},
		{"an election only drops the ELR", func(s *story) {
			const withELR = 2
			change := records.PartitionChangeRecord{TopicID: topicID, Leader: sameLeader, LeaderRecoveryState: -1}
			change.EligibleLeaderReplicas = []int32{2}
			s.writeVersion(withELR, &change)
			s.elect(0)
			change.EligibleLeaderReplicas = []int32{}
			s.writeVersion(withELR, &change)
			s.Exchanges[len(s.Exchanges)-1].To++
		}, ""},
		{"an election succeeds without a record", func(s *story) { s.elect(0) }, "can elect a leader"},
		{"no election of a replica out of sync", func(s *story) { s.elect(kerr.PreferredLeaderNotAvailable.Code) }, ""},
		{"no election of a replica in sync", func(s *story) {
			s.grow(5, 2, nil)
			s.elect(kerr.PreferredLeaderNotAvailable.Code)
		}, "can elect a leader"},
		{"a heartbeat of an unknown broker", func(s *story) { s.beat(3) }, "broker 3 has epoch 3"},
		{"an unfencing without a heartbeat", func(s *story) {
			s.write(&broker{BrokerID: 3, Fenced: true}, &records.BrokerRegistrationChangeRecord{BrokerID: 3, Fenced: -1})
		}, "has sent no heartbeat"},
		{"an expired session", func(s *story) { s.work(10); s.fence(2); s.work(20) }, ""},
		{"a live broker is fenced", func(s *story) { s.work(10); s.fence(1) }, "has missed it for at most 1.0"},
		{"a live broker is replaced", func(s *story) { s.write(&broker{BrokerID: 1, BrokerEpoch: 9, Fenced: true}) }, "fenced or replaced"},
		{"a failover shortens a session", func(s *story) { s.work(6); s.epoch++; s.work(6); s.fence(2) }, "controller of epoch 2"},
		{"sessions pause without descriptors", func(s *story) { s.lackDescriptors(1, 15); s.work(20) }, ""},
		{"a pause outlasts the shortage", func(s *story) { s.lackDescriptors(1, 15); s.work(40) }, "is still unfenced"},
		{"a shortage restarts a session", func(s *story) { s.work(8); s.lackDescriptors(1, 1); s.work(10) }, "is still unfenced"},
		{"another node lacks descriptors", func(s *story) { s.lackDescriptors(9, 15); s.work(20) }, "is still unfenced"},
		{"a failover forgets a session", func(s *story) { s.epoch++; s.work(20) }, "broker 2, which is unfenced at offset 5, is still"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStory()
			c.tell(s)
			counts, err := Judge(s.History)
			if c.objection != "" {
				require.ErrorContains(t, err, c.objection)
				return
			}
			require.NoError(t, err)
			require.Greater(t, counts[Accepted]+counts[Refused], 2)
		})
	}
}
