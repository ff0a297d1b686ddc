package image

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/quorate/quorate/kafka/records"
)

// pageSize is a power of 2.
const pageSize = 32

// page holds pageSize consecutive partitions of a topic, which are looked up and copied together.
type page struct {
	topic      records.UUID
	first      int32
	owner      *int // identifies the image that may modify the page
	partitions []partition
}

// partition is the compact form in which partitions are stored.
type partition struct {
	leader, leaderEpoch, epoch int32
	recovery                   int8
	*lists                     // nil if the partition does not exist
}

// lists are a partition's lists of brokers and directories. They are immutable, and shared, since most partitions
// use few distinct sets of brokers.
type lists struct {
	replicas, isr, removing, adding, elr, lastKnown []int32
	directories                                     []records.UUID
}

func before(a, b *page) bool {
	c := bytes.Compare(a.topic[:], b.topic[:])
	return c < 0 || c == 0 && a.first < b.first
}

// read fills r with a partition, and reports whether it exists. The caller must not modify its lists.
func (g *page) read(number int32, r *records.PartitionRecord) bool {
	if g == nil || int(number-g.first) >= len(g.partitions) || g.partitions[number-g.first].lists == nil {
		return false
	}
	p := &g.partitions[number-g.first]
	*r = records.PartitionRecord{
		PartitionID: number, TopicID: g.topic, Replicas: p.replicas, Isr: p.isr, RemovingReplicas: p.removing, AddingReplicas: p.adding,
		Leader: p.leader, LeaderEpoch: p.leaderEpoch, PartitionEpoch: p.epoch, LeaderRecoveryState: p.recovery,
		Directories: p.directories, EligibleLeaderReplicas: p.elr, LastKnownElr: p.lastKnown,
	}
	return true
}

// scan reads the partitions, one after the other, until yield returns false.
func (g *page) scan(r *records.PartitionRecord, yield func(*records.PartitionRecord) bool) bool {
	for i := range g.partitions {
		if g.read(g.first+int32(i), r) && !yield(r) {
			return false
		}
	}
	return true
}

// page returns the page for a partition, or nil if there is none.
func (m *Image) page(topic records.UUID, number int32) *page {
	g, _ := m.pages.Get(&page{topic: topic, first: number &^ (pageSize - 1)})
	return g
}

// changing is like [Image.page], but returns a page that may be modified. It caches the most recent page.
func (m *Image) changing(topic records.UUID, number int32) *page {
	if g := m.last; g == nil || g.topic != topic || g.first != number&^(pageSize-1) {
		m.last = m.page(topic, number)
	}
	return m.last
}

// put stores a partition. Readers assume that it has at least one replica.
func (m *Image) put(p *records.PartitionRecord) error {
	if len(p.Replicas) == 0 {
		return fmt.Errorf("partition %s-%d has no replicas", p.TopicID, p.PartitionID)
	}
	g := m.changing(p.TopicID, p.PartitionID)
	if g == nil || g.owner != m.owner {
		n := &page{topic: p.TopicID, first: p.PartitionID &^ (pageSize - 1), owner: m.owner}
		if g != nil {
			n.partitions = slices.Clone(g.partitions)
		}
		m.pages.Set(n)
		m.last, g = n, n
	}
	for int(p.PartitionID-g.first) >= len(g.partitions) {
		g.partitions = append(g.partitions, partition{})
	}
	if m.listCache == nil {
		m.listCache = new(listCache)
	}
	g.partitions[p.PartitionID-g.first] = m.listCache.partition(p)
	return nil
}

// listCache caches recently used lists, so that partitions can share them.
type listCache [1024]*lists

// partition converts a record to its stored form, which shares no memory with the record.
func (a *listCache) partition(r *records.PartitionRecord) partition {
	l := lists{r.Replicas, r.Isr, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr, r.Directories}
	at := &a[l.hash()%uint64(len(a))]
	if *at == nil || !(*at).same(&l) {
		*at = l.clone()
	}
	return partition{r.Leader, r.LeaderEpoch, r.PartitionEpoch, r.LeaderRecoveryState, *at}
}

func (l *lists) brokers() [6]*[]int32 {
	return [...]*[]int32{&l.replicas, &l.isr, &l.removing, &l.adding, &l.elr, &l.lastKnown}
}

func (l *lists) hash() (h uint64) {
	const prime = 0x9e3779b97f4a7c15
	for _, list := range l.brokers() {
		h = (h + uint64(len(*list))) * prime
		for _, id := range *list {
			h = (h ^ h>>32 ^ uint64(id)) * prime
		}
	}
	for i := range l.directories {
		d := &l.directories[i]
		h = (h ^ h>>32 ^ binary.LittleEndian.Uint64(d[:8]) ^ binary.LittleEndian.Uint64(d[8:])) * prime
	}
	return h ^ h>>32
}

func (l *lists) same(o *lists) bool {
	all := o.brokers()
	for i, list := range l.brokers() {
		if !equal(*list, *all[i]) {
			return false
		}
	}
	return equal(l.directories, o.directories)
}

// equal distinguishes a nil list from an empty one.
func equal[T comparable](a, b []T) bool { return slices.Equal(a, b) && (a == nil) == (b == nil) }

// clone returns a copy in which equal lists of brokers share memory.
func (l *lists) clone() *lists {
	n := *l
	all := n.brokers()
	for i, list := range all {
		*list = slices.Clone(*list)
		for _, other := range all[:i] {
			if len(*list) > 0 && slices.Equal(*other, *list) {
				*list = *other
			}
		}
	}
	n.directories = slices.Clone(n.directories)
	return &n
}
