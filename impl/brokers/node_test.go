package brokers

import (
	"slices"
	"time"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// node is a broker of the simulation: its replicas have messages, and a crash may cut their logs.
type node struct {
	id    int32
	up    bool
	life  byte
	epoch int64 // -1: it is not registered
	clean int64 // the epoch before a clean stop, -1 if the last one was none
	stops bool  // it wants to
	view  *image.Image
	read  int64 // the offset that view has
	logs  map[at]*replica
}

// at is a partition.
type at struct {
	topic records.UUID
	n     int32
}

type message struct{ number, epoch int32 }

type replica struct {
	log   []message
	epoch int32 // in which the rest counts
	// The state of a leader.
	began   int // where its epoch begins
	hw      int
	has     map[int32]follower
	pending []int32 // the ISR that it has requested from the controller
}

type follower struct {
	end    int
	epoch  int64 // of the broker that fetched
	caught time.Time
}

// maxLag is replica.lag.time.max.ms.
const maxLag = 10 * time.Second

func (n *node) replica(p at) *replica {
	r := n.logs[p]
	if r == nil {
		r = &replica{epoch: -1}
		n.logs[p] = r
	}
	return r
}

// leads is the partition as a leader knows it; nil: this node does not know that it leads it.
func (n *node) leads(p at) *records.PartitionRecord {
	if !n.up || n.view == nil || n.epoch < 0 {
		return nil
	}
	if x := n.view.Partition(p.topic, p.n); x != nil && x.Leader == n.id {
		return x
	}
	return nil
}

// learn reads the metadata.
func (s *sim) learn(n *node) {
	if !n.up {
		return
	}
	n.view, n.read = s.m.Copy(), s.next-1
	for p := range n.view.Partitions() {
		if !slices.Contains(p.Replicas, n.id) {
			continue
		}
		r := n.replica(at{p.TopicID, p.PartitionID})
		if r.epoch != p.LeaderEpoch {
			r.epoch, r.began, r.hw, r.has = p.LeaderEpoch, len(r.log), 0, map[int32]follower{}
			for _, id := range p.Isr {
				r.has[id] = follower{caught: s.now}
			}
		}
		r.pending = nil
		s.commits(n, at{p.TopicID, p.PartitionID})
	}
}

// produce appends a message.
func (s *sim) produce(n *node, p at) {
	x := n.leads(p)
	if x == nil || len(x.Isr) < s.minISR(n.view, p) {
		return
	}
	r := n.replica(p)
	s.written++
	r.log = append(r.log, message{s.written, x.LeaderEpoch})
	s.commits(n, p)
}

// fetch makes a follower fetch some messages from its leader, which learns the follower's offset.
func (s *sim) fetch(f, l *node, p at, some int) {
	x := l.leads(p)
	if f == l || x == nil || !f.up || f.view == nil || f.epoch < 0 || f.stops || !slices.Contains(x.Replicas, f.id) {
		return
	}
	if y := f.view.Partition(p.topic, p.n); y == nil || y.Leader != l.id || y.LeaderEpoch != x.LeaderEpoch {
		return
	}
	from, to := l.replica(p), f.replica(p)
	same := 0
	for same < min(len(from.log), len(to.log)) && from.log[same] == to.log[same] {
		same++
	}
	to.log = append(slices.Clone(to.log[:same]), from.log[same:min(len(from.log), same+some)]...)
	k := follower{end: len(to.log), epoch: f.epoch, caught: from.has[f.id].caught}
	if k.end == len(from.log) {
		k.caught = s.now
	}
	from.has[f.id] = k
	s.commits(l, p)
}

// counts reports whether a leader waits for a replica before it commits: one in the ISR, in the requested ISR, or
// caught up and about to join (Partition.maybeIncrementLeaderHW).
func (s *sim) counts(n *node, x *records.PartitionRecord, r *replica, id int32) bool {
	return slices.Contains(x.Isr, id) || slices.Contains(r.pending, id) ||
		s.eligible(n, id) && !r.has[id].caught.IsZero() && s.now.Sub(r.has[id].caught) < maxLag
}

// eligible reports whether a replica may join the ISR, in the leader's view (KAFKA-15021).
func (s *sim) eligible(n *node, id int32) bool { return active(n.view.Brokers[id]) }

// commits advances a leader's high watermark, which acknowledges the messages below it.
func (s *sim) commits(n *node, p at) {
	x := n.leads(p)
	if x == nil || len(x.Isr) < s.minISR(n.view, p) {
		return
	}
	r := n.replica(p)
	end := len(r.log)
	for _, id := range x.Replicas {
		if id != n.id && s.counts(n, x, r, id) {
			end = min(end, r.has[id].end)
		}
	}
	for ; r.hw < end; r.hw++ {
		s.acked[p][r.log[r.hw].number] = true
	}
}

// asks is a leader that wants a replica in the ISR that has caught up, or one out that is slow; nil if
// neither is so.
func (s *sim) asks(n *node, p at) *kmsg.AlterPartitionRequest {
	x := n.leads(p)
	if x == nil {
		return nil
	}
	r := n.replica(p)
	isr := []int32{n.id}
	for _, id := range x.Replicas {
		in, f := slices.Contains(x.Isr, id), r.has[id]
		if id != n.id && (in && s.now.Sub(f.caught) < maxLag || !in && f.epoch > 0 && f.end >= max(r.hw, r.began) && x.LeaderRecoveryState == recovered) {
			isr = append(isr, id)
		}
	}
	if len(isr) == len(x.Isr) && subset(isr, x.Isr) && x.LeaderRecoveryState == recovered {
		return nil
	}
	a := kmsg.AlterPartitionRequestTopicPartition{Partition: p.n, LeaderEpoch: x.LeaderEpoch, PartitionEpoch: x.PartitionEpoch}
	for _, id := range isr {
		epoch := n.epoch
		if id != n.id {
			epoch = r.has[id].epoch
		}
		if epoch == 0 { // it has not fetched in this epoch
			epoch = n.view.Brokers[id].BrokerEpoch
		}
		a.NewEpochISR = append(a.NewEpochISR, kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: id, BrokerEpoch: epoch})
	}
	r.pending = isr
	q := kmsg.NewPtrAlterPartitionRequest()
	q.Version, q.BrokerID, q.BrokerEpoch = 3, n.id, n.epoch
	q.Topics = []kmsg.AlterPartitionRequestTopic{{TopicID: p.topic, Partitions: []kmsg.AlterPartitionRequestTopicPartition{a}}}
	return q
}

// ends kills a broker, or stops it cleanly. A kill may lose unflushed messages.
func (s *sim) ends(n *node, clean bool) {
	n.up, n.view, n.clean = false, nil, -1
	if clean {
		n.clean = n.epoch
		return
	}
	for _, p := range s.partitions() { // in an order that does not depend on a map
		if r := n.logs[p]; r != nil && s.cuts && s.IntN(2) == 0 {
			r.log = r.log[:s.IntN(len(r.log)+1)]
		}
	}
}

// starts is a new process.
func (s *sim) starts(n *node) {
	n.up, n.stops, n.epoch = true, false, -1
	n.life++
	for _, r := range n.logs {
		*r = replica{log: r.log, epoch: -1}
	}
}
