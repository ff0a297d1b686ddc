package image

import (
	"iter"
	"math/bits"
	"runtime"
	"slices"

	"github.com/quorate/quorate/kafka/records"
)

// Condition is a state of a partition by which an image indexes it.
type Condition uint8

// These are the indexed conditions.
const (
	// Offline partitions have no leader.
	Offline Condition = iota
	// Rebalanceable partitions have a leader other than their preferred replica, which is in sync.
	Rebalanceable
	// Reassigning partitions have replicas that are being added or removed.
	Reassigning
	// WithELR partitions have eligible leader replicas or a last known leader.
	WithELR
	conditions
)

// conditionsOf returns a bit for each condition that a partition meets.
func conditionsOf(p *records.PartitionRecord) uint8 {
	offline := p.Leader == NoLeader
	return uint8(bit(offline)<<Offline |
		bit(!offline && p.Leader != p.Replicas[0] && slices.Contains(p.Isr, p.Replicas[0]))<<Rebalanceable |
		bit(len(p.AddingReplicas)+len(p.RemovingReplicas) > 0)<<Reassigning |
		bit(len(p.EligibleLeaderReplicas)+len(p.LastKnownElr) > 0)<<WithELR)
}

// Counts are the totals of an image.
type Counts struct {
	Topics, Partitions int
	// Offline counts the partitions without a leader, and Imbalanced those whose leader is not the first replica.
	Offline, Imbalanced int
}

// add counts a partition n times, unless it does not exist. named is the result of [page.appendNamed].
func (c *Counts) add(leader int32, named []int32, n int) {
	if len(named) > 0 {
		c.Partitions += n
		c.Offline += n * bit(leader == NoLeader)
		c.Imbalanced += n * bit(leader != named[0])
	}
}

// Counts returns the totals.
func (m *Image) Counts() Counts {
	c := m.counts
	c.Topics = m.topics.Len()
	return c
}

// pageSets holds a sparse set of page numbers for each key. An entry maps a key and a block of 64 page numbers to a
// bit mask. Indexing pages rather than partitions keeps the index small, and most changes do not touch it.
type pageSets struct {
	// New partitions go to the last block. Its entries have a small tree of their own, which is faster to update.
	earlier, last sortedMap[uint64, uint64]
	lastBlock     uint64
}

func newPageSets() pageSets {
	return pageSets{earlier: newSortedMap[uint64, uint64](defaultDegree), last: newSortedMap[uint64, uint64](defaultDegree)}
}

func (s *pageSets) copy() pageSets { return pageSets{s.earlier.Copy(), s.last.Copy(), s.lastBlock} }

// set adds a page to a key's set, or removes it.
func (s *pageSets) set(key int32, page uint64, member bool) {
	if page/64 > s.lastBlock {
		for block, mask := range s.last.Scan {
			s.earlier.Set(block, mask)
		}
		s.last.Clear()
		s.lastBlock = page / 64
	}
	masks, block := s.earlier, uint64(uint32(key))<<32|page/64
	if page/64 == s.lastBlock {
		masks = s.last
	}
	was, _ := masks.Get(block)
	mask := was&^(1<<(page%64)) | uint64(bit(member))<<(page%64)
	switch {
	case mask == was:
	case mask == 0:
		masks.Delete(block)
	default:
		masks.Set(block, mask)
	}
}

// all returns a key's pages in ascending order.
func (s *pageSets) all(key int32) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		more := true
		visit := func(block, mask uint64) bool {
			if int32(block>>32) != key {
				return false
			}
			for ; mask != 0 && more; mask &= mask - 1 {
				more = yield(uint64(uint32(block))*64 + uint64(bits.TrailingZeros64(mask)))
			}
			return more
		}
		s.earlier.Ascend(uint64(uint32(key))<<32, visit)
		s.last.Ascend(uint64(uint32(key))<<32, visit)
	}
}

// reindexConditions updates the index after the conditions of a page's partition have changed.
func (m *Image) reindexConditions(g *page, was, is uint8) {
	for c := range conditions {
		if step := int8(is>>c&1) - int8(was>>c&1); step != 0 {
			g.meeting[c] += step
			if g.meeting[c] == 0 || g.meeting[c] == step {
				m.byCondition.set(int32(c), g.number, step > 0)
			}
		}
	}
}

// reindexBrokers updates the index after the brokers that a page's partition names have changed.
func (m *Image) reindexBrokers(g *page, was, is []int32) {
	for _, id := range is {
		if !slices.Contains(was, id) {
			m.byBroker.set(id, g.number, true)
		}
	}
	for _, id := range was {
		if !slices.Contains(is, id) && !slices.ContainsFunc(g.partitions[:], func(p partition) bool { return g.has(&p, id) }) {
			m.byBroker.set(id, g.number, false)
		}
	}
}

// InSyncCount returns the number of partitions that have a broker as their leader, or in their ISR or ELR.
func (m *Image) InSyncCount(broker int32) int {
	n, _ := m.inSync.Get(broker)
	return n
}

// recountInSync updates those numbers after a change. The arguments are results of [page.appendInSync].
func (m *Image) recountInSync(was, is []int32) {
	count := func(these, except []int32, step int) {
		for _, id := range these {
			if slices.Contains(except, id) {
				continue
			}
			if n := m.InSyncCount(id) + step; n == 0 {
				m.inSync.Delete(id)
			} else {
				m.inSync.Set(id, n)
			}
		}
	}
	count(was, is, -1)
	count(is, was, 1)
}

// unindex removes a page from the indexes and totals.
func (m *Image) unindex(g *page) {
	for i := range g.partitions {
		named := g.appendNamed(make([]int32, 0, 8), &g.partitions[i])
		m.counts.add(g.partitions[i].leader, named, -1)
		m.recountInSync(g.appendInSync(make([]int32, 0, 8), &g.partitions[i]), nil)
		for _, id := range named {
			m.byBroker.set(id, g.number, false)
		}
	}
	for c := range conditions {
		m.byCondition.set(int32(c), g.number, false)
	}
}

// PartitionsOn is like [Image.Partitions] for the partitions that name a broker as their leader or in any list. They
// come in the order of their creation, roughly.
func (m *Image) PartitionsOn(broker int32) iter.Seq[*records.PartitionRecord] {
	return m.matching(m.byBroker.all(broker), func(g *page, p *partition) bool { return g.has(p, broker) })
}

// PartitionsIn is like [Image.PartitionsOn] for the partitions that meet a condition.
func (m *Image) PartitionsIn(c Condition) iter.Seq[*records.PartitionRecord] {
	return m.matching(m.byCondition.all(int32(c)), func(_ *page, p *partition) bool { return p.conditions>>c&1 != 0 })
}

func (m *Image) matching(pages iter.Seq[uint64], matches func(*page, *partition) bool) iter.Seq[*records.PartitionRecord] {
	type match struct {
		page     *page
		position int32
	}
	return func(yield func(*records.PartitionRecord) bool) {
		r, numbers := new(records.PartitionRecord), make([]uint64, 0, prefetched)
		visit := func() bool {
			found, sum := make([]match, 0, 2*prefetched), byte(0)
			for _, g := range m.pages.load(make([]*page, 0, prefetched), numbers) {
				for i := range int32(pageSize) {
					if matches(g, &g.partitions[i]) {
						found = append(found, match{g, i})
					}
				}
			}
			for _, x := range found {
				sum += x.page.loadDirectories(&x.page.partitions[x.position])
			}
			runtime.KeepAlive(sum)
			for _, x := range found {
				if x.page.read(x.page.first+x.position, r) && !yield(r) {
					return false
				}
			}
			numbers = numbers[:0]
			return true
		}
		for number := range pages {
			numbers = append(numbers, number)
			if len(numbers) == prefetched && !visit() {
				return
			}
		}
		visit()
	}
}
