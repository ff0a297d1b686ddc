package image

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
	"github.com/tidwall/btree"
)

// Image is the metadata of a cluster. Its zero value is no image: [New] makes an empty one.
type Image struct {
	// Features are their levels; none is 0.
	Features map[string]int16
	// Brokers and Controllers are those that have registered.
	Brokers     map[int32]*Broker
	Controllers map[int32]*records.RegisterControllerRecord
	// Elections among the records replayed here. Neither a copy nor a snapshot has them.
	Elections Elections

	names   *btree.Map[string, *records.TopicRecord]
	topics  *btree.BTreeG[*records.TopicRecord]
	pages   *btree.BTreeG[*page] // of partitions
	configs *btree.BTreeG[*records.ConfigRecord]
	// others are records of which the last one of a name counts, and that nothing here reads.
	others *btree.Map[string, records.Record]
	// unknown are records of a newer Kafka as they were written. They are never changed.
	unknown [][]byte
	alike   *alike // nil until a partition is replayed
	owner   *int   // is that of the pages that no copy has
	last    *page  // that was changed
}

// Broker is a broker that has registered, as it is.
type Broker struct {
	records.RegisterBrokerRecord
	// Offset of its registration: a broker that has read so far knows itself (KAFKA-13959).
	Offset int64
}

// New makes an empty image.
func New() *Image {
	o := btree.Options{NoLocks: true}
	return &Image{
		Features: map[string]int16{}, Brokers: map[int32]*Broker{}, Controllers: map[int32]*records.RegisterControllerRecord{},
		names: new(btree.Map[string, *records.TopicRecord]), others: new(btree.Map[string, records.Record]),
		topics: btree.NewBTreeGOptions(func(a, b *records.TopicRecord) bool {
			return bytes.Compare(a.TopicID[:], b.TopicID[:]) < 0
		}, o),
		pages: btree.NewBTreeGOptions(before, o), owner: new(int),
		configs: btree.NewBTreeGOptions(func(a, b *records.ConfigRecord) bool {
			return cmp.Or(cmp.Compare(a.ResourceType, b.ResourceType), cmp.Compare(a.ResourceName, b.ResourceName), cmp.Compare(a.Name, b.Name)) < 0
		}, o),
	}
}

// Copy is the image as it is now.
func (m *Image) Copy() *Image {
	m.owner = new(int)
	return &Image{
		owner:    new(int),
		Features: maps.Clone(m.Features), Brokers: maps.Clone(m.Brokers), Controllers: maps.Clone(m.Controllers),
		names: m.names.Copy(), topics: m.topics.Copy(), pages: m.pages.Copy(), configs: m.configs.Copy(), others: m.others.Copy(),
		unknown: slices.Clip(m.unknown),
	}
}

// Version is the metadata.version, 0 if there is none yet.
func (m *Image) Version() metadata.Version {
	return metadata.Version(m.Features[metadata.VersionFeature])
}

// Topic is the topic of a name, nil if there is none.
func (m *Image) Topic(name string) *records.TopicRecord {
	t, _ := m.names.Get(name)
	return t
}

// TopicOf is the topic of an id, nil if there is none.
func (m *Image) TopicOf(id records.UUID) *records.TopicRecord {
	t, _ := m.topics.Get(&records.TopicRecord{TopicID: id})
	return t
}

// Topics are all topics, by id.
func (m *Image) Topics() iter.Seq[*records.TopicRecord] { return m.topics.Scan }

// Partition is a partition of a topic, nil if there is none. Nobody may change its lists.
func (m *Image) Partition(topic records.UUID, number int32) *records.PartitionRecord {
	r := new(records.PartitionRecord)
	if !m.page(topic, number).read(number, r) {
		return nil
	}
	return r
}

// Partitions are those of all topics, by topic. Each is only there until the next one, but for its lists,
// which nobody may change.
func (m *Image) Partitions() iter.Seq[*records.PartitionRecord] {
	return func(yield func(*records.PartitionRecord) bool) {
		r := new(records.PartitionRecord)
		m.pages.Scan(func(g *page) bool { return g.scan(r, yield) })
	}
}

// PartitionsOf are those of a topic, by their numbers, as [Image.Partitions] has them.
func (m *Image) PartitionsOf(topic records.UUID) iter.Seq[*records.PartitionRecord] {
	return func(yield func(*records.PartitionRecord) bool) {
		r := new(records.PartitionRecord)
		m.pages.Ascend(&page{topic: topic, first: math.MinInt32}, func(g *page) bool {
			return g.topic == topic && g.scan(r, yield)
		})
	}
}

// Config is a configuration of a resource, false if it is not set.
func (m *Image) Config(kind int8, resource, name string) (string, bool) {
	c, ok := m.configs.Get(&records.ConfigRecord{ResourceType: kind, ResourceName: resource, Name: name})
	if !ok {
		return "", false
	}
	return *c.Value, true
}

// Configs are those of a resource, by name.
func (m *Image) Configs(kind int8, resource string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		m.configs.Ascend(&records.ConfigRecord{ResourceType: kind, ResourceName: resource}, func(c *records.ConfigRecord) bool {
			return c.ResourceType == kind && c.ResourceName == resource && yield(c.Name, *c.Value)
		})
	}
}

// AllConfigs are those of all resources.
func (m *Image) AllConfigs() iter.Seq[*records.ConfigRecord] { return m.configs.Scan }

// Keep keeps a record of a type that is not known, whose bytes nobody may change any more.
func (m *Image) Keep(b []byte) { m.unknown = append(m.unknown, b) }

// Unknown are the records that were kept, in order. [Image.All] leaves them out.
func (m *Image) Unknown() [][]byte { return m.unknown }

// ProducerIDs is the last block of producer ids that was given away, nil if none was.
func (m *Image) ProducerIDs() *records.ProducerIdsRecord {
	p, _ := m.Replaced(new(records.ProducerIdsRecord)).(*records.ProducerIdsRecord)
	return p
}

// Replaced is the record that one about a credential, a quota or producer ids would replace or take
// away, nil if there is none.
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

// Has says whether there is a record of a type that nothing here reads, such as an ACL.
func (m *Image) Has(kind records.Record) (found bool) {
	prefix := kindOf(kind)
	m.others.Ascend(prefix, func(name string, _ records.Record) bool {
		found = len(name) >= len(prefix) && name[:len(prefix)] == prefix
		return false
	})
	return found
}

// All are the records that make this image of an empty one, in the versions that its
// metadata.version has: features first, metadata.version before all others.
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
			if more = yield(t); more {
				for p := range m.PartitionsOf(t.TopicID) {
					if more = yield(p); !more {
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

// errUnknown is a record that speaks of what is not there, which no controller writes.
func errUnknown(r records.Record, of any) error {
	return fmt.Errorf("%s of %v, which is not there", records.Name(r), of)
}
