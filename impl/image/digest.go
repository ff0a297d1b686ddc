package image

import (
	"encoding/binary"
	"math/bits"

	"github.com/cespare/xxhash/v2"

	"github.com/quorate/quorate/kafka/records"
)

// DigestVersion changes with whatever [Image.Digest] hashes. Only digests of the same version are compared. Version 0
// hashed what Kafka's snapshots do not keep, and version 1 the settings that Kafka drops.
const DigestVersion = 2

// Digest returns a hash of the metadata, and about the number of bytes that it covers. Images with the same metadata
// have the same digest, whether they replayed a log or loaded a snapshot, be it Kafka's ([records.Canonical]).
//
// It does not use [Image.All], so that it can show what a snapshot omits. The result can confirm a guess at a secret, so it
// must not leave the node without a key (impl/internal/digest).
func (m *Image) Digest() (digest uint64, size int64) {
	version := m.Version()
	var encoded []byte
	// The hashes of the entities are added, so their order does not matter.
	add := func(r records.Record) bool {
		r = records.Canonical(r)
		if r == nil {
			return true
		}
		encoded = records.Append(encoded[:0], r, versionOf(r, version))
		digest += xxhash.Sum64(encoded)
		size += int64(len(encoded))
		return true
	}
	for name, level := range m.Features {
		add(&records.FeatureLevelRecord{Name: name, FeatureLevel: level})
	}
	for _, b := range m.Brokers {
		add(&b.RegisterBrokerRecord) // a snapshot does not keep b.Offset
	}
	for _, c := range m.Controllers {
		add(c)
	}
	m.topics.Scan(func(t *records.TopicRecord) bool { return add(t) })
	m.configs.Scan(func(c *records.ConfigRecord) bool { return add(c) })
	m.others.Scan(func(_ string, r records.Record) bool { return add(r) })
	for _, b := range m.unknown {
		digest += xxhash.Sum64(b)
		size += int64(len(b))
	}
	const partitionBytes = 100
	recordVersion := versionOf(new(records.PartitionRecord), version)
	for g := range m.pages.all() {
		for i := range g.partitions {
			if g.partitions[i].exists() {
				digest += g.digest(i, recordVersion)
				size += partitionBytes
			}
		}
	}
	return digest, size
}

// digest hashes the fields that a version of PartitionRecord has. Encoding the record would take several times as long.
func (g *page) digest(i int, recordVersion int16) uint64 {
	p := &g.partitions[i]
	h := mixUUID(1, &g.topic)
	h = mix(h, pair(g.first+int32(i), p.leader))
	h = mix(h, pair(p.leaderEpoch, p.epoch))
	h = mix(h, uint64(p.recovery))
	lengths := p.lengths[:]
	if recordVersion < 2 {
		lengths = lengths[:elrList]
	}
	at := p.brokersAt
	for list, length := range lengths {
		for range length { // nil and empty are alike
			h = mix(h, pair(int32(list), g.brokers[at]))
			at++
		}
	}
	if recordVersion >= 1 {
		for k := range p.directories {
			// A partition from before directories has none in the log, and a zero for each replica in Kafka's snapshot.
			if id := &g.directories[p.directoriesAt+k]; *id != (records.UUID{}) {
				h = mixUUID(mix(h, uint64(k)), id)
			}
		}
	}
	return mix(h, 0)
}

func pair(a, b int32) uint64 { return uint64(uint32(a))<<32 | uint64(uint32(b)) }

func mix(h, word uint64) uint64 {
	high, low := bits.Mul64(h^word, 0x9e3779b97f4a7c15)
	return high ^ low
}

func mixUUID(h uint64, id *records.UUID) uint64 {
	return mix(mix(h, binary.LittleEndian.Uint64(id[:8])), binary.LittleEndian.Uint64(id[8:]))
}
