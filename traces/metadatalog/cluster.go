package metadatalog

// This file holds the metadata that the rules of leadership depend on.

import (
	"encoding/binary"
	"slices"

	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/spec/designs/leadership"
)

// cluster is the part of the metadata that concerns leadership and registrations.
type cluster struct {
	controllers map[int32]*controllerNode
	brokers     map[int32]*broker
	topics      map[records.UUID]*topic
	byName      map[string]*topic
	minISR      map[string]int // by topic; "" is the cluster's default
	features    map[string]int16
	// placements interns the placements, so that partitions can share them.
	placements map[string]*placement
	partitions int
	// leaderless maps each partition without a leader to the point at which it lost its leader.
	leaderless map[*partition]since
}

// since is the offset and time at which a partition lost its leader. Within a snapshot, the time is unknown and is
// 0.
type since struct{ offset, time int64 }

// broker is the registration of a broker.
type broker struct {
	id                    int32
	epoch                 int64
	incarnation           records.UUID
	registered            bool
	fenced, stopping      bool
	dirs                  []records.UUID // online
	allDirs               []records.UUID // ever registered
	registration          Registration
	leads, inISR          int // partitions
	registrations, fences int
	lastFenced            int64
}

func (b *broker) unfenced() bool { return b.registered && !b.fenced }

// topic is a topic with its partitions.
type topic struct {
	id    records.UUID
	name  string
	parts []*partition
	// had holds the replica counts of partition 0 before each change, in the last batch that changed its replicas.
	had struct {
		base     int64
		replicas []int
	}
}

// partition is a partition in the specification's form. Brokers are numbered according to its placement.
type partition struct {
	topic *topic
	index int32
	// wrong holds the faults that were already reported for the partition.
	wrong   leadership.Fault
	unclean bool // the partition had an unclean election
	foreign bool // the partition was assigned to a ForeignDirectory
	on      *placement
	leadership.Partition
	isrOrder uint32 // the result of orderOf for the ISR, which Partition holds as a set
}

// orderOf returns a hash that distinguishes the orders of a list of brokers.
func orderOf(brokers []int32) (hash uint32) {
	const prime = 16777619
	for _, id := range brokers {
		hash = (hash + uint32(id)) * prime
	}
	return hash
}

// placement numbers the brokers that a partition refers to: its replicas in order, then
// any others.
type placement struct {
	brokers []*broker
	dirs    []records.UUID // the replicas' directories
}

// maxPlacement is the maximum number of brokers in a set of the specification.
const maxPlacement = 32

func newCluster() *cluster {
	return &cluster{
		controllers: map[int32]*controllerNode{}, brokers: map[int32]*broker{}, topics: map[records.UUID]*topic{}, byName: map[string]*topic{}, minISR: map[string]int{},
		features: map[string]int16{}, placements: map[string]*placement{}, leaderless: map[*partition]since{},
	}
}

func (c *cluster) broker(id int32) *broker {
	b := c.brokers[id]
	if b == nil {
		b = &broker{id: id}
		c.brokers[id] = b
	}
	return b
}

// place returns the placement of these brokers, or nil if there are too many.
func (c *cluster) place(replicas []int32, dirs []records.UUID, others ...int32) *placement {
	ids := slices.Clone(replicas)
	for _, id := range others {
		if id >= 0 && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	if len(ids) > maxPlacement {
		return nil
	}
	key := binary.AppendUvarint(nil, uint64(len(ids)))
	for _, id := range ids {
		key = binary.AppendVarint(key, int64(id))
	}
	for _, d := range dirs {
		key = append(key, d[:]...)
	}
	p := c.placements[string(key)]
	if p == nil {
		p = &placement{dirs: dirs}
		for _, id := range ids {
			p.brokers = append(p.brokers, c.broker(id))
		}
		c.placements[string(key)] = p
	}
	return p
}

// at returns the number of a broker, or None.
func (p *placement) at(id int32) int8 {
	for i, b := range p.brokers {
		if b.id == id {
			return int8(i)
		}
	}
	return leadership.None
}

func (p *placement) set(ids []int32) (s leadership.Set) {
	for _, id := range ids {
		s |= leadership.Of(p.at(id))
	}
	return s
}

// ids returns the broker ids of a set, in order.
func (p *placement) ids(s leadership.Set) (list []int32) {
	for i, b := range p.brokers {
		if s.Has(int8(i)) {
			list = append(list, b.id)
		}
	}
	return list
}

// id returns the id of a broker, or -1 for None.
func (p *placement) id(b int8) int32 {
	if b == leadership.None {
		return -1
	}
	return p.brokers[b].id
}

// states returns the unfenced brokers and the subset that may lead. A broker may lead if it is not in controlled
// shutdown and its directory is online.
func (p *placement) states() (unfenced, active leadership.Set) {
	unfenced, active = p.joining()
	for i, b := range p.brokers {
		if i < len(p.dirs) && !b.online(p.dirs[i]) {
			active &^= 1 << i
		}
	}
	return unfenced, active
}

// joining returns the unfenced brokers and the subset that may join an ISR.
func (p *placement) joining() (unfenced, active leadership.Set) {
	for i, b := range p.brokers {
		if b.unfenced() {
			unfenced |= 1 << i
			if !b.stopping {
				active |= 1 << i
			}
		}
	}
	return unfenced, active
}

// online reports whether a broker serves a directory (DirectoryId.isOnline).
func (b *broker) online(d records.UUID) bool {
	const migrating, unassigned, lost = 0, 1, 2 // reserved ids
	if binary.BigEndian.Uint64(d[:8]) == 0 {
		switch binary.BigEndian.Uint64(d[8:]) {
		case unassigned, migrating:
			return true
		case lost:
			return false
		}
	}
	return len(b.dirs) == 0 || slices.Contains(b.dirs, d)
}

// move changes the placement of a partition.
func (p *partition) move(to *placement) {
	if p.on == to {
		return
	}
	from := p.on
	number := func(b int8) int8 {
		if b == leadership.None {
			return b
		}
		return to.at(from.brokers[b].id)
	}
	for _, s := range []*leadership.Set{&p.Replicas, &p.Adding, &p.Removing, &p.ISR, &p.ELR} {
		var n leadership.Set
		for i := range from.brokers {
			if s.Has(int8(i)) {
				n |= leadership.Of(number(int8(i)))
			}
		}
		*s = n
	}
	p.Leader, p.Last, p.on = number(p.Leader), number(p.Last), to
}

// count adds the partition to its brokers' counters, or with -1 removes it.
func (p *partition) count(by int) {
	if p.Leader != leadership.None {
		p.on.brokers[p.Leader].leads += by
		for s := p.ISR; s != 0; s &= s - 1 { // a partition without a leader may keep its last ISR
			p.on.brokers[s.First()].inISR += by
		}
	}
}

// minISROf returns the possible values of a topic's min.insync.replicas, capped at the replica count of partition
// 0. There may be several values, because a batch may hold several operations and each sees partition 0 as it was
// before. If the setting is not in the log, the controller's default is unknown, and the result has both extremes.
func (j *validator) minISROf(t *topic) (all []int) {
	n, known := j.minISR[t.name]
	if !known {
		n, known = j.minISR[""]
	}
	if !known {
		return []int{1, maxPlacement + 1}
	}
	now := n
	if len(t.parts) > 0 && t.parts[0] != nil {
		now = t.parts[0].Replicas.Len()
	}
	all = append(j.limits[:0], min(n, now))
	if now < n {
		all = append(all, n) // only Kafka up to 4.4 caps it at the replicas of partition 0 (KAFKA-21266)
	}
	if t.had.base == j.now.Base {
		for _, had := range t.had.replicas {
			had = min(n, had)
			if !slices.Contains(all, had) {
				all = append(all, had)
			}
		}
	}
	j.limits = all
	return all
}

func (c *cluster) hasELR() bool { return c.features["eligible.leader.replicas.version"] > 0 }
