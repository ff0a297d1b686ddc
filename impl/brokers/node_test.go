package brokers

import (
	"slices"
	"time"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// node is a simulated broker. Its replicas hold messages, and a crash may truncate their logs.
type node struct {
	id    int32
	up    bool
	life  byte
	epoch int64 // -1 if the broker is not registered
	clean int64 // the epoch before a clean shutdown, or -1 if the last shutdown was unclean
	stops bool  // the broker wants to shut down
	view  *image.Image
	read  int64 // the metadata offset of view
	logs  map[at]*replica
}

// at identifies a partition.
type at struct {
	topic records.UUID
	n     int32
}

type message struct{ number, epoch int32 }

type replica struct {
	log   []message
	epoch int32 // the leader epoch to which the other fields apply
	// The remaining fields are used only on the leader.
	began   int // the offset at which the leader's epoch begins
	hw      int
	has     map[int32]follower
	pending []int32 // the ISR that the leader has requested from the controller
}

type follower struct {
	end    int
	epoch  int64 // the broker epoch of the fetching follower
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

// leads returns the node's view of a partition, or nil unless the node believes that it is the leader.
func (n *node) leads(p at) *records.PartitionRecord {
	if !n.up || n.view == nil || n.epoch < 0 {
		return nil
	}
	if x := n.view.Partition(p.topic, p.n); x != nil && x.Leader == n.id {
		return x
	}
	return nil
}

// learn makes a broker read the metadata log.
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

// counts reports whether a leader waits for a replica before committing. It does so if the replica is in the ISR,
// is in the requested ISR, or has caught up and is about to join (Partition.maybeIncrementLeaderHW).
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

// asks returns a leader's request to add a caught-up replica to the ISR or to remove a slow replica. It returns nil
// if no change is needed.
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
		if epoch == 0 { // the follower has not fetched in this epoch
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
	for _, p := range s.partitions() { // iterate in a deterministic order
		if r := n.logs[p]; r != nil && s.cuts && s.IntN(2) == 0 {
			r.log = r.log[:s.IntN(len(r.log)+1)]
		}
	}
}

// starts starts a new broker process.
func (s *sim) starts(n *node) {
	n.up, n.stops, n.epoch = true, false, -1
	n.life++
	for _, r := range n.logs {
		*r = replica{log: r.log, epoch: -1}
	}
}
