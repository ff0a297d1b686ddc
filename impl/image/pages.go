package image

import (
	"cmp"
	"encoding/binary"
	"iter"
	"math"

	"github.com/quorate/quorate/kafka/records"
)

// Fencing a broker changes a few partitions of every topic, and the controller copies its image after every batch. So
// pages are small, and finding or replacing one touches little memory.

// pageSize is a power of 2.
const pageSize = 8

// page holds pageSize consecutive partitions of a topic, which are looked up and copied together.
type page struct {
	owner       *int    // identifies the image that may modify the page
	brokers     []int32 // see lists.go
	directories []records.UUID
	topic       records.UUID
	first       int32
	meeting     [conditions]int8 // how many partitions meet each condition
	number      uint64           // identifies the page in the indexes
	partitions  [pageSize]partition
}

// The pages are found through two levels of arrays, which are also copied when they change.
const (
	groupSize  = 16
	volumeSize = 32 * groupSize
)

// pageGroup holds the pages with groupSize consecutive numbers.
type pageGroup struct {
	owner *int
	pages [groupSize]*page
}

// pageVolume holds the groups of the pages with volumeSize consecutive numbers.
type pageVolume struct {
	owner  *int
	groups [volumeSize / groupSize]*pageGroup
}

// extent is a series of pages of one topic, with consecutive partitions and consecutive numbers.
type extent struct {
	topic  [2]uint64
	first  int32 // the first partition
	pages  int32
	number uint64 // of the first page
}

func extentAt(topic records.UUID, first int32) extent {
	return extent{topic: [2]uint64{binary.BigEndian.Uint64(topic[:8]), binary.BigEndian.Uint64(topic[8:])}, first: first}
}

// index returns the position in e of the page where at begins, which may be past the end, or -1.
func (e extent) index(at extent) int64 {
	if e.topic != at.topic || at.first < e.first {
		return -1
	}
	return (int64(at.first) - int64(e.first)) / pageSize
}

// has reports whether e includes the page where at begins.
func (e extent) has(at extent) bool {
	i := e.index(at)
	return i >= 0 && i < int64(e.pages)
}

// pageTable finds pages by topic and by number.
type pageTable struct {
	extents sortedSet[extent]
	volumes sortedMap[uint64, *pageVolume]
	next    uint64 // the number of the next new page
}

func newPageTable() pageTable {
	before := func(a, b extent) bool {
		if a.topic[0] != b.topic[0] {
			return a.topic[0] < b.topic[0]
		}
		return cmp.Or(cmp.Compare(a.topic[1], b.topic[1]), cmp.Compare(a.first, b.first)) < 0
	}
	return pageTable{extents: newSortedSet(16, before), volumes: newSortedMap[uint64, *pageVolume](defaultDegree)}
}

func (t *pageTable) copy() pageTable { return pageTable{t.extents.Copy(), t.volumes.Copy(), t.next} }

// group returns the group of a page that exists.
func (t *pageTable) group(number uint64) *pageGroup {
	volume, _ := t.volumes.Get(number / volumeSize)
	return volume.groups[number%volumeSize/groupSize]
}

// numbered returns a page that exists.
func (t *pageTable) numbered(number uint64) *page { return t.group(number).pages[number%groupSize] }

// numberOf returns the number of the page for a partition, or false if there is none. recent caches an extent between
// calls. It is valid until a topic is removed.
func (t *pageTable) numberOf(id PartitionID, recent *extent) (uint64, bool) {
	at := extentAt(id.Topic, id.Number)
	if !recent.has(at) {
		*recent = t.extents.Floor(at)
	}
	return recent.number + uint64(recent.index(at)), recent.has(at)
}

// find returns the page for a partition, or nil if there is none. See numberOf for recent.
func (t *pageTable) find(id PartitionID, recent *extent) *page {
	if number, ok := t.numberOf(id, recent); ok {
		return t.numbered(number)
	}
	return nil
}

// last returns the last page of a topic, or nil.
func (t *pageTable) last(topic records.UUID) *page {
	at := extentAt(topic, math.MaxInt32)
	if e := t.extents.Floor(at); e.topic == at.topic && e.pages > 0 {
		return t.numbered(e.number + uint64(e.pages-1))
	}
	return nil
}

// add numbers and stores a new page.
func (t *pageTable) add(g *page) {
	at := extentAt(g.topic, g.first)
	e := t.extents.Floor(at)
	if e.pages == 0 || e.index(at) != int64(e.pages) || e.number+uint64(e.pages) != t.next {
		e, e.number = at, t.next
	}
	g.number = t.next
	t.next++
	e.pages++
	t.extents.Set(e)
	t.set(g.number, g, g.owner)
}

// set replaces a page, or removes it if g is nil.
func (t *pageTable) set(number uint64, g *page, owner *int) {
	volume, _ := t.volumes.Get(number / volumeSize)
	if volume == nil || volume.owner != owner {
		volume = clone(volume)
		volume.owner = owner
		t.volumes.Set(number/volumeSize, volume)
	}
	group := &volume.groups[number%volumeSize/groupSize]
	if *group == nil || (*group).owner != owner {
		*group = clone(*group)
		(*group).owner = owner
	}
	(*group).pages[number%groupSize] = g
	if g == nil && (*group).pages == [groupSize]*page{} {
		*group = nil
		if volume.groups == (pageVolume{}).groups {
			t.volumes.Delete(number / volumeSize)
		}
	}
}

// clone returns a copy of *p, or a zero value if p is nil.
func clone[T any](p *T) *T {
	if p == nil {
		return new(T)
	}
	return new(*p)
}

// remove removes the pages of a topic, and returns them.
func (t *pageTable) remove(topic records.UUID, owner *int) (gone []*page) {
	for at := extentAt(topic, math.MaxInt32); ; {
		e := t.extents.Floor(at)
		if e.topic != at.topic || e.pages == 0 {
			return gone
		}
		for number := e.number; number < e.number+uint64(e.pages); number++ {
			gone = append(gone, t.numbered(number))
			t.set(number, nil, owner)
		}
		t.extents.Delete(e)
	}
}

// all returns all pages, ordered by topic and partition.
func (t *pageTable) all() iter.Seq[*page] {
	return func(yield func(*page) bool) {
		t.extents.Scan(func(e extent) bool { return t.scan(e, yield) })
	}
}

// of returns the pages of a topic in order.
func (t *pageTable) of(topic records.UUID) iter.Seq[*page] {
	return func(yield func(*page) bool) {
		at := extentAt(topic, math.MinInt32)
		t.extents.Ascend(at, func(e extent) bool { return e.topic == at.topic && t.scan(e, yield) })
	}
}

func (t *pageTable) scan(e extent, yield func(*page) bool) bool {
	for i := range uint64(e.pages) {
		if !yield(t.numbered(e.number + i)) {
			return false
		}
	}
	return true
}
