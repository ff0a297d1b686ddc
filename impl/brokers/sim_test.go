package brokers

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// sim is a seeded simulation of brokers that crash, lose unflushed data, lag, and repeat stale requests, under a
// series of controllers.
type sim struct {
	*fixture
	*rand.Rand
	nodes   []*node
	cuts    bool
	written int32
	// acked holds the acknowledged messages, which a clean election must not lose.
	acked map[at]map[int32]bool
	// mail holds requests that may be delivered again.
	mail []kmsg.Request
}

const simNodes = 4

func newSim(t *testing.T, seed uint64) *sim {
	s := &sim{Rand: rand.New(rand.NewPCG(seed, 0)), acked: map[at]map[int32]bool{}}
	var features []string
	if s.cuts = s.IntN(3) > 0; s.cuts { // without an ELR, the last in-sync replica leads even if it lost data
		features = append(features, metadata.ELRFeature)
	}
	s.fixture = newFixture(t, features...)
	s.env.Random = s.Rand
	for id := range int32(simNodes) {
		n := &node{id: id, clean: -1, logs: map[at]*replica{}}
		s.nodes = append(s.nodes, n)
		s.starts(n)
		s.registers(n)
	}
	for _, n := range s.nodes {
		s.learn(n)
		s.beats(n)
	}
	for _, name := range []string{"a", "b"} {
		topic := topicOf(name, 2, int16(2+s.IntN(2)))
		two, yes := "2", "true"
		topic = configured(topic, "min.insync.replicas", &two)
		if s.IntN(3) == 0 {
			topic = configured(topic, "unclean.leader.election.enable", &yes)
		}
		require.Zero(t, s.create(topic)[0].ErrorCode)
	}
	for _, p := range s.partitions() {
		s.acked[p] = map[int32]bool{}
	}
	return s
}

func (s *sim) partitions() (all []at) {
	for p := range s.m.Partitions() {
		all = append(all, at{p.TopicID, p.PartitionID})
	}
	return all
}

func (s *sim) minISR(m *image.Image, p at) int {
	v, _ := m.Config(2, m.TopicOf(p.topic).Name, "min.insync.replicas")
	n, _ := strconv.Atoi(v)
	return min(max(n, 1), len(m.Partition(p.topic, 0).Replicas))
}

// decided commits a decision's records, and checks each partition whose leader changed.
func (s *sim) decided(all [][]byte) {
	before := s.m.Copy()
	s.write(all)
	for _, b := range all {
		r, _, _ := records.Decode(b)
		c, ok := r.(*records.PartitionChangeRecord)
		if !ok {
			continue
		}
		was, is := before.Partition(c.TopicID, c.PartitionID), s.m.Partition(c.TopicID, c.PartitionID)
		if is.Leader == nobody || is.LeaderEpoch == was.LeaderEpoch || is.LeaderRecoveryState != recovering {
			continue
		}
		p := at{c.TopicID, c.PartitionID} // an unclean election gives up the messages that the new leader lacks
		kept := map[int32]bool{}
		for _, m := range s.nodes[is.Leader].replica(p).log {
			kept[m.number] = s.acked[p][m.number]
		}
		s.acked[p] = kept
	}
	s.check()
}

// check requires that in-sync replicas have all acknowledged messages. A broker that has stopped or restarted is
// exempt until the controller knows.
func (s *sim) check() {
	for x := range s.m.Partitions() {
		p := at{x.TopicID, x.PartitionID}
		for _, id := range x.Isr {
			n := s.nodes[id]
			if x.Leader == nobody || !n.up || n.epoch != s.m.Brokers[id].BrokerEpoch {
				continue
			}
			has := map[int32]bool{}
			for _, m := range n.replica(p).log {
				has[m.number] = true
			}
			for number, acked := range s.acked[p] {
				require.True(s, has[number] || !acked, "message %d of partition %v was acknowledged, and broker %d lacks it: %+v", number, p, id, x)
			}
		}
	}
}

func (s *sim) registers(n *node) {
	if !n.up || n.epoch >= 0 {
		return
	}
	q := request(n.id, n.life)
	q.PreviousBrokerEpoch = n.clean
	all, resp := Register(s.m, q, s.at())
	s.decided(all)
	if resp.ErrorCode == 0 {
		n.epoch = resp.BrokerEpoch
	}
}

// beats sends a heartbeat, and stops the process if the controller allows it to shut down.
func (s *sim) beats(n *node) {
	if !n.up || n.epoch < 0 || n.view == nil {
		return
	}
	q := kmsg.NewPtrBrokerHeartbeatRequest()
	q.Version, q.BrokerID, q.BrokerEpoch, q.CurrentMetadataOffset, q.WantShutdown = 2, n.id, n.epoch, n.read, n.stops
	if resp := s.send(q).(*kmsg.BrokerHeartbeatResponse); resp.ShouldShutdown {
		s.ends(n, true)
	}
}

// send delivers a broker's request to the controller. The request may be delivered again later.
func (s *sim) send(q kmsg.Request) (resp kmsg.Response) {
	var all [][]byte
	switch q := q.(type) {
	case *kmsg.BrokerHeartbeatRequest:
		s.env.Sessions.Heard(q, s.now)
		all, resp = s.decideHeartbeat(q)
	case *kmsg.AlterPartitionRequest:
		all, resp = AlterPartition(s.m, q, s.at())
	}
	s.decided(all)
	s.mail = append(s.mail, q)
	return resp
}

// expires fences brokers whose sessions have ended.
func (s *sim) expires() {
	for {
		id, ok := s.env.Sessions.Ended(s.m, s.now)
		if !ok {
			return
		}
		s.decided(Fence(s.m, id, s.at()))
	}
}

func (s *sim) step() {
	n, p := s.nodes[s.IntN(simNodes)], s.partitions()
	on := p[s.IntN(len(p))]
	leader := n
	if id := s.m.Partition(on.topic, on.n).Leader; id != nobody && s.IntN(8) > 0 {
		leader = s.nodes[id]
	}
	switch dice := s.IntN(100); {
	case dice < 35:
		s.fetch(n, leader, on, 1+s.IntN(3))
	case dice < 50:
		s.produce(leader, on)
	case dice < 62:
		s.learn(n)
	case dice < 75:
		s.beats(n)
	case dice < 85:
		if q := s.asks(leader, on); q != nil {
			if s.IntN(3) > 0 {
				s.send(q)
			} else { // the request is delayed or lost
				s.mail = append(s.mail, q)
			}
		}
	case dice < 88:
		if len(s.mail) > 0 { // prefer a recent request
			s.send(s.mail[max(len(s.mail)-1-s.IntN(8), 0)])
		}
	case dice < 89:
		for _, n := range []*node{n, s.nodes[s.IntN(simNodes)]}[:1+s.IntN(2)] {
			if n.up {
				s.ends(n, false)
			}
		}
	case dice < 95:
		if !n.up {
			s.starts(n)
		}
		s.registers(n)
		s.learn(n)
	case dice < 96:
		n.stops = n.stops || n.up && s.IntN(2) == 0
	case dice < 97:
		switch s.IntN(5) {
		case 0:
			s.env.Sessions = NewSessions(timeout) // another controller
		case 3, 4:
			s.moves(on)
		case 1:
			s.now = s.now.Add(timeout)
		default:
			all, _ := Balance(s.m, s.at())
			s.decided(all)
			all, _ = Balance(s.m, s.at())
			require.Empty(s, all, "there is nothing left to do")
		}
	default:
		s.now = s.now.Add(time.Second)
		s.expires()
	}
}

// moves reassigns a partition to other brokers, or cancels the reassignment.
func (s *sim) moves(p at) {
	x := s.m.Partition(p.topic, p.n)
	to := kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: p.n}
	if s.IntN(4) > 0 {
		for _, id := range s.Perm(simNodes)[:len(x.Replicas)-len(x.RemovingReplicas)] {
			to.Replicas = append(to.Replicas, int32(id))
		}
	}
	all, _ := s.reassigns(s.m.TopicOf(p.topic).Name, to)
	s.decided(all)
}

// runWithoutFaults runs the simulation without faults for a while. The metadata log keeps growing, so no broker
// ever reaches its end.
func (s *sim) runWithoutFaults() {
	for range 20 {
		s.now = s.now.Add(timeout / 3)
		for _, n := range s.nodes {
			if !n.up {
				s.starts(n)
			}
			s.registers(n)
			s.learn(n)
		}
		s.commit(&records.NoOpRecord{})
		for _, n := range s.nodes {
			s.beats(n)
		}
		s.expires()
		s.replicates()
		for _, p := range s.partitions() {
			for _, n := range s.nodes {
				if q := s.asks(n, p); q != nil {
					s.send(q)
				}
			}
		}
	}
	for _, n := range s.nodes {
		require.False(s, s.m.Brokers[n.id].Fenced, "broker %d is there, and fenced", n.id)
		s.learn(n)
	}
	for p := range s.m.Partitions() {
		require.ElementsMatch(s, p.Replicas, p.Isr, "all are there: %+v", p)
		require.NotEqual(s, nobody, p.Leader)
	}
}

// replicates makes all followers catch up.
func (s *sim) replicates() {
	for p := range s.m.Partitions() {
		for _, f := range s.nodes {
			if p.Leader != nobody {
				s.fetch(f, s.nodes[p.Leader], at{p.TopicID, p.PartitionID}, len(s.nodes[p.Leader].replica(at{p.TopicID, p.PartitionID}).log))
			}
		}
	}
}

// shutDownOne shuts down a broker while clients write, and checks that the writes do not wait for that broker
// (KAFKA-15021).
func (s *sim) shutDownOne() {
	last := s.nodes[s.IntN(simNodes)]
	last.stops = true
	s.beats(last)
	for _, n := range s.nodes {
		s.learn(n)
	}
	for _, p := range s.partitions() {
		before := s.written
		for _, n := range s.nodes {
			if n != last {
				s.produce(n, p)
			}
		}
		s.replicates()
		if s.minISR(s.m, p) <= len(s.m.Partition(p.topic, p.n).Isr) {
			require.Greater(s, s.written, before)
			require.True(s, s.acked[p][s.written], "broker %d shuts down, and partition %v waits for it", last.id, p)
		}
	}
}

func TestSimulation(t *testing.T) {
	acked, crashed := 0, 0
	for seed := range uint64(60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := newSim(t, seed)
			for range 3 {
				for range 250 {
					s.step()
				}
				s.runWithoutFaults()
			}
			s.shutDownOne()
			for _, of := range s.acked {
				acked += len(of)
			}
			for _, n := range s.nodes {
				crashed += int(n.life) - 1
			}
		})
	}
	require.Greater(t, acked, 1000, "messages were acknowledged")
	require.Greater(t, crashed, 500, "processes ended")
}
