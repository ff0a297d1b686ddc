package image

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// Image is the metadata of a cluster. The zero value is not usable: call [New].
type Image struct {
	// Features maps each enabled feature to its level, which is never 0.
	Features map[string]int16
	// Brokers and Controllers hold the registered nodes. Copies share Brokers until a record changes it.
	Brokers     map[int32]*Broker
	Controllers map[int32]*records.RegisterControllerRecord
	// Elections counts the elections that this image replayed. Copies and snapshots do not include it.
	Elections Elections

	names   sortedMap[string, *records.TopicRecord]
	topics  sortedSet[*records.TopicRecord]
	pages   pageTable // of partitions
	configs sortedSet[*records.ConfigRecord]
	// others holds the latest record for each name, of the types that this package does not interpret.
	others sortedMap[string, records.Record]
	// unknown holds the encoded records of a newer Kafka. They are never modified.
	unknown [][]byte
	owner   *int   // marks the pages that no copy shares
	last    *page  // the most recently changed page
	recent  extent // the extent of a recently changed page
	// ownsBrokers is set if no copy shares Brokers.
	ownsBrokers bool

	// The remaining fields are derived from the metadata, so that a request costs only what it touches.
	similar                      sortedSet[*records.TopicRecord] // the topics whose names may collide
	byBroker, byCondition        pageSets
	inSync                       sortedMap[int32, int] // see [Image.InSyncCount]
	acls                         aclIndexes
	counts                       Counts
	releases                     [8]int32 // the number of brokers for each bit of configdef.Releases
	brokers, elections, defaults Revision
}

// Broker is the current state of a registered broker.
type Broker struct {
	records.RegisterBrokerRecord
	// Offset is the offset of the broker's registration record, which the broker must read before it is unfenced
	// (KAFKA-13959).
	Offset int64
}

// New returns an empty image.
func New() *Image {
	return &Image{
		Features: map[string]int16{}, Brokers: map[int32]*Broker{}, Controllers: map[int32]*records.RegisterControllerRecord{},
		names: newSortedMap[string, *records.TopicRecord](defaultDegree), others: newSortedMap[string, records.Record](smallDegree),
		topics: newSortedSet(defaultDegree, func(a, b *records.TopicRecord) bool {
			return bytes.Compare(a.TopicID[:], b.TopicID[:]) < 0
		}),
		pages: newPageTable(), owner: new(int),
		similar: newSortedSet(defaultDegree, func(a, b *records.TopicRecord) bool {
			return cmp.Or(compareUnified(a.Name, b.Name), bytes.Compare(a.TopicID[:], b.TopicID[:])) < 0
		}),
		byBroker: newPageSets(), byCondition: newPageSets(),
		inSync: newSortedMap[int32, int](defaultDegree), acls: newACLIndexes(),
		brokers: newRevision(), elections: newRevision(), defaults: newRevision(),
		configs: newSortedSet(defaultDegree, func(a, b *records.ConfigRecord) bool {
			return cmp.Or(cmp.Compare(a.ResourceType, b.ResourceType), cmp.Compare(a.ResourceName, b.ResourceName), cmp.Compare(a.Name, b.Name)) < 0
		}),
	}
}

// Copy returns a copy that later changes do not affect.
func (m *Image) Copy() *Image {
	c := m.copyExceptPartitions()
	m.owner, c.owner = new(int), new(int)
	c.pages, c.byBroker, c.byCondition, c.inSync = m.pages.copy(), m.byBroker.copy(), m.byCondition.copy(), m.inSync.Copy()
	return c
}

// Lend is like Copy for a copy that is needed only until release is called. After that, m changes its partitions in
// place again, so neither the copy nor copies of it may be used. Like Copy, release counts as a change of m.
func (m *Image) Lend() (c *Image, release func()) {
	before := m.owner
	c = m.Copy()
	during := m.owner
	return c, func() {
		if m.owner == during { // otherwise a later copy shares the pages
			m.owner = before
		}
	}
}

// WithoutPartitions returns a read-only copy that has no partitions, except in [Image.Counts]. Unlike after Copy, m
// still changes its partitions in place.
func (m *Image) WithoutPartitions() *Image {
	c := m.copyExceptPartitions()
	c.pages, c.byBroker, c.byCondition, c.inSync = empty.pages, empty.byBroker, empty.byCondition, empty.inSync
	return c
}

var empty = New()

func (m *Image) copyExceptPartitions() *Image {
	m.ownsBrokers = false
	return &Image{
		Features: maps.Clone(m.Features), Brokers: m.Brokers, Controllers: maps.Clone(m.Controllers),
		names: m.names.Copy(), topics: m.topics.Copy(), configs: m.configs.Copy(), others: m.others.Copy(),
		unknown: slices.Clip(m.unknown), similar: m.similar.Copy(),
		acls: m.acls.copy(), counts: m.counts, releases: m.releases, brokers: m.brokers, elections: m.elections, defaults: m.defaults,
	}
}

// Version returns the metadata.version, or 0 if there is none yet.
func (m *Image) Version() metadata.Version {
	return metadata.Version(m.Features[metadata.VersionFeature])
}

// Topic returns the topic with the given name, or nil.
func (m *Image) Topic(name string) *records.TopicRecord {
	t, _ := m.names.Get(name)
	return t
}

// CollidingTopic returns a topic whose name equals the given one if '.' and '_' count as the same, or nil
// (Topic.hasCollision). A name with neither collides with none.
func (m *Image) CollidingTopic(name string) (found *records.TopicRecord) {
	m.similar.Ascend(&records.TopicRecord{Name: name}, func(t *records.TopicRecord) bool {
		if compareUnified(t.Name, name) == 0 {
			found = t
		}
		return false
	})
	return found
}

// compareUnified compares names as if each '.' were '_'.
func compareUnified(a, b string) int {
	unified := func(c byte) byte {
		if c == '.' {
			return '_'
		}
		return c
	}
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] && unified(a[i]) != unified(b[i]) {
			return cmp.Compare(unified(a[i]), unified(b[i]))
		}
	}
	return cmp.Compare(len(a), len(b))
}

// TopicOf returns the topic with the given id, or nil.
func (m *Image) TopicOf(id records.UUID) *records.TopicRecord {
	t, _ := m.topics.Get(&records.TopicRecord{TopicID: id})
	return t
}

// Topics returns all topics, in the order of their ids.
func (m *Image) Topics() iter.Seq[*records.TopicRecord] { return m.topics.Scan }

// Partition returns a partition of a topic, or nil. The caller must not modify its lists.
func (m *Image) Partition(topic records.UUID, number int32) *records.PartitionRecord {
	var r records.PartitionRecord // allocated by the caller, and only if it escapes
	if !m.readPartition(topic, number, &r) {
		return nil
	}
	return &r
}

func (m *Image) readPartition(topic records.UUID, number int32, r *records.PartitionRecord) bool {
	return m.pages.find(PartitionID{topic, number}, new(extent)).read(number, r)
}

// Partitions returns all partitions, ordered by topic. Each record is valid only until the next iteration. Its
// lists stay valid, but must not be modified.
func (m *Image) Partitions() iter.Seq[*records.PartitionRecord] {
	return func(yield func(*records.PartitionRecord) bool) {
		r := new(records.PartitionRecord)
		m.pages.all()(func(g *page) bool { return g.scan(r, yield) })
	}
}

// PartitionsOf is like [Image.Partitions] for one topic, in the order of partition numbers.
func (m *Image) PartitionsOf(topic records.UUID) iter.Seq[*records.PartitionRecord] {
	return func(yield func(*records.PartitionRecord) bool) {
		r := new(records.PartitionRecord)
		m.pages.of(topic)(func(g *page) bool { return g.scan(r, yield) })
	}
}

// Config returns the value of a resource's key, and whether it is set.
func (m *Image) Config(kind int8, resource, name string) (string, bool) {
	c, ok := m.configs.Get(&records.ConfigRecord{ResourceType: kind, ResourceName: resource, Name: name})
	if !ok {
		return "", false
	}
	return *c.Value, true
}

// Configs returns a resource's keys and values, sorted by key.
func (m *Image) Configs(kind int8, resource string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		m.configs.Ascend(&records.ConfigRecord{ResourceType: kind, ResourceName: resource}, func(c *records.ConfigRecord) bool {
			return c.ResourceType == kind && c.ResourceName == resource && yield(c.Name, *c.Value)
		})
	}
}

// ConfigsOfKind returns the configurations of all resources of one type.
func (m *Image) ConfigsOfKind(kind int8) iter.Seq[*records.ConfigRecord] {
	return func(yield func(*records.ConfigRecord) bool) {
		m.configs.Ascend(&records.ConfigRecord{ResourceType: kind}, func(c *records.ConfigRecord) bool { return c.ResourceType == kind && yield(c) })
	}
}

// AllConfigs returns the configurations of all resources.
func (m *Image) AllConfigs() iter.Seq[*records.ConfigRecord] { return m.configs.Scan }

// Keep preserves a record of an unknown type. The caller must not modify b afterwards.
func (m *Image) Keep(b []byte) { m.unknown = append(m.unknown, b) }

// Unknown returns the records given to Keep, in order. [Image.All] omits them.
func (m *Image) Unknown() [][]byte { return m.unknown }

// ProducerIDs returns the last allocated block of producer ids, or nil.
func (m *Image) ProducerIDs() *records.ProducerIdsRecord {
	p, _ := m.Replaced(new(records.ProducerIdsRecord)).(*records.ProducerIdsRecord)
	return p
}

// Replaced returns the stored record that a credential, quota or producer id record would replace or remove, or
// nil.
func (m *Image) Replaced(by records.Record) records.Record {
	r, _ := m.others.Get(nameOf(by))
	return r
}

// ACLs returns all ACLs, ordered by id.
func (m *Image) ACLs() iter.Seq[*records.AccessControlEntryRecord] {
	return othersOf(m, new(records.AccessControlEntryRecord))
}

// Tokens returns all delegation tokens, ordered by id.
func (m *Image) Tokens() iter.Seq[*records.DelegationTokenRecord] {
	return othersOf(m, new(records.DelegationTokenRecord))
}

// othersOf returns the records in m.others that have the type of kind.
func othersOf[R records.Record](m *Image, kind R) iter.Seq[R] {
	return func(yield func(R) bool) {
		m.others.Ascend(kindOf(kind), func(_ string, r records.Record) bool {
			typed, ok := r.(R)
			return ok && yield(typed)
		})
	}
}

// Has reports whether the image has a record of an uninterpreted type, such as an ACL.
func (m *Image) Has(kind records.Record) bool {
	prefix := kindOf(kind)
	return strings.HasPrefix(m.others.Ceiling(prefix), prefix)
}

// All returns the records that rebuild this image, in the record versions of its metadata.version. metadata.version
// comes first, then the other features.
func (m *Image) All() iter.Seq[records.Record] {
	return func(yield func(records.Record) bool) {
		names := slices.SortedFunc(maps.Keys(m.Features), func(a, b string) int {
			if first := metadata.VersionFeature; a == first || b == first {
				return cmp.Compare(bit(a != first), bit(b != first))
			}
			return cmp.Compare(a, b)
		})
		for _, name := range names {
			if !yield(&records.FeatureLevelRecord{Name: name, FeatureLevel: m.Features[name]}) {
				return
			}
		}
		for _, id := range slices.Sorted(maps.Keys(m.Brokers)) {
			if !yield(&m.Brokers[id].RegisterBrokerRecord) {
				return
			}
		}
		for _, id := range slices.Sorted(maps.Keys(m.Controllers)) {
			if !yield(m.Controllers[id]) {
				return
			}
		}
		more := true
		m.topics.Scan(func(t *records.TopicRecord) bool {
			more = yield(t)
			if more {
				for p := range m.PartitionsOf(t.TopicID) {
					more = yield(p)
					if !more {
						break
					}
				}
			}
			return more
		})
		if more {
			m.configs.Scan(func(c *records.ConfigRecord) bool { more = yield(c); return more })
		}
		if more {
			m.others.Scan(func(_ string, r records.Record) bool { return yield(r) })
		}
	}
}

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}

// errUnknown returns the error for a record that refers to a missing entity. No controller writes such a record.
func errUnknown(r records.Record, of any) error {
	return fmt.Errorf("%s refers to %v, which does not exist", records.Name(r), of)
}
