package image

import (
	"errors"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// source generates random records about a small set of entities, so that the records interact.
type source struct{ *rand.Rand }

func (s source) id() records.UUID { return records.UUID{byte(1 + s.IntN(4))} }
func (s source) name() string     { return string(rune('a' + s.IntN(3))) }

func (s source) ids() []int32 {
	if s.IntN(3) == 0 {
		return nil
	}
	return []int32{int32(s.IntN(3)), 3, 4}[:s.IntN(4)]
}

func (s source) value() *string {
	if s.IntN(3) == 0 {
		return nil
	}
	v := s.name()
	return &v
}

func (s source) record() records.Record {
	broker, flag := int32(s.IntN(3)), int8(s.IntN(3)-1)
	partition := 20*broker - 1 // spread the partitions over three pages
	kinds := []func() records.Record{
		func() records.Record {
			return &records.FeatureLevelRecord{Name: s.name(), FeatureLevel: int16(s.IntN(3))}
		},
		func() records.Record {
			return &records.RegisterControllerRecord{ControllerID: broker, IncarnationID: s.id()}
		},
		func() records.Record { return &records.UnregisterControllerRecord{ControllerID: broker} },
		func() records.Record {
			return &records.RegisterBrokerRecord{BrokerID: broker, IncarnationID: s.id(), Rack: s.value(), Fenced: true, LogDirs: []records.UUID{s.id()}}
		},
		func() records.Record { return &records.UnregisterBrokerRecord{BrokerID: broker} },
		func() records.Record { return &records.FenceBrokerRecord{ID: broker} },
		func() records.Record { return &records.UnfenceBrokerRecord{ID: broker} },
		func() records.Record {
			return &records.BrokerRegistrationChangeRecord{BrokerID: broker, Fenced: flag, InControlledShutdown: int8(s.IntN(2)), CordonedLogDirs: []records.UUID{s.id()}}
		},
		func() records.Record { return &records.TopicRecord{Name: s.name(), TopicID: s.id()} },
		func() records.Record { return &records.RemoveTopicRecord{TopicID: s.id()} },
		func() records.Record {
			return &records.PartitionRecord{TopicID: s.id(), PartitionID: partition, Replicas: []int32{1, 2}, Isr: []int32{1}, Leader: 1, Directories: []records.UUID{{}, s.id()}}
		},
		func() records.Record {
			return &records.PartitionChangeRecord{
				TopicID: s.id(), PartitionID: partition, Leader: broker - 2, LeaderRecoveryState: flag, Isr: s.ids(), EligibleLeaderReplicas: s.ids(),
				LastKnownElr: s.ids(), AddingReplicas: s.ids(), RemovingReplicas: s.ids(),
			}
		},
		func() records.Record { return &records.ClearElrRecord{TopicName: []string{"", s.name()}[s.IntN(2)]} },
		func() records.Record {
			return &records.ConfigRecord{ResourceType: 2, ResourceName: s.name(), Name: s.name(), Value: s.value()}
		},
		func() records.Record { return &records.NoOpRecord{} },
		func() records.Record {
			return &records.ProducerIdsRecord{BrokerID: broker, NextProducerID: int64(s.IntN(9))}
		},
		func() records.Record { return &records.AccessControlEntryRecord{ID: s.id(), Principal: s.name()} },
		func() records.Record { return &records.RemoveAccessControlEntryRecord{ID: s.id()} },
		func() records.Record {
			return &records.UserScramCredentialRecord{Name: s.name(), Mechanism: 1, Iterations: broker}
		},
		func() records.Record { return &records.RemoveUserScramCredentialRecord{Name: s.name(), Mechanism: 1} },
		func() records.Record { return &records.DelegationTokenRecord{TokenID: s.name(), Owner: s.name()} },
		func() records.Record { return &records.RemoveDelegationTokenRecord{TokenID: s.name()} },
		func() records.Record {
			entity := []records.EntityData{{EntityType: "user", EntityName: s.value()}, {EntityType: "client-id"}}
			if s.IntN(2) == 0 {
				slices.Reverse(entity)
			}
			return &records.ClientQuotaRecord{Entity: entity, Key: s.name(), Value: 1, Remove: s.IntN(2) == 0}
		},
	}
	return kinds[s.IntN(len(kinds))]()
}

func encoded(m *Image) (all [][]byte) {
	for r := range m.All() {
		all = append(all, Encode(r, m.Version()))
	}
	return all
}

// An image loaded from a snapshot equals the original: it has the same records, and later records have the same
// effect on both. Those records do not affect an earlier copy.
func TestSnapshotMatchesImage(t *testing.T) {
	taken, refused := 0, 0
	for seed := range uint64(300) {
		s := source{rand.New(rand.NewPCG(seed, 1))}
		m := New()
		require.NoError(t, m.Replay(&records.FeatureLevelRecord{Name: metadata.VersionFeature, FeatureLevel: 33}, 0))
		for range s.IntN(150) {
			taken++
			if m.Replay(s.record(), 1) != nil {
				refused++
			}
		}
		cut := m.Copy()
		want := encoded(m)
		loaded := New()
		for _, b := range want {
			r, _, err := records.Decode(b)
			require.NoError(t, err)
			require.NoError(t, loaded.Replay(r, 1), "seed %d: %s", seed, records.Name(r))
		}
		require.Equal(t, want, encoded(loaded), "seed %d", seed)
		for range 30 {
			r := s.record()
			before, state := digest(m), canonical(m)
			require.Equal(t, before, digest(loaded), "seed %d", seed)
			a, b := m.Replay(r, 2), loaded.Replay(r, 2)
			require.Equal(t, a, b, "seed %d", seed)
			if before == digest(m) {
				require.Equal(t, state, canonical(m), "seed %d: the digest ignores %s", seed, records.Name(r))
			}
		}
		require.Equal(t, encoded(m), encoded(loaded), "seed %d", seed)
		require.Equal(t, want, encoded(cut), "seed %d: the copy", seed)
	}
	require.Greater(t, taken, 3*refused, "most records count")
}

func canonical(m *Image) (all [][]byte) {
	for r := range m.All() {
		if p, ok := r.(*records.PartitionRecord); ok && !slices.ContainsFunc(p.Directories, func(id records.UUID) bool { return id != records.UUID{} }) {
			r = Changed(p, &records.PartitionChangeRecord{Leader: NoChange, LeaderRecoveryState: -1, Directories: []records.UUID{}})
		}
		if r = records.Canonical(r); r != nil {
			all = append(all, Encode(r, m.Version()))
		}
	}
	return all
}

// Each pair has a record of the log, and the one that Kafka's snapshot has for it.
func TestDigestOfKafkasSnapshot(t *testing.T) {
	topic, user, client := records.UUID{1}, records.EntityData{EntityType: "user"}, records.EntityData{EntityType: "client-id"}
	fromLog, fromSnapshot := New(), New()
	for _, pair := range [][2]records.Record{
		{&records.FeatureLevelRecord{Name: metadata.VersionFeature, FeatureLevel: 33}, nil},
		{&records.TopicRecord{Name: "t", TopicID: topic}, nil},
		{&records.FeatureLevelRecord{Name: metadata.KRaftVersionFeature, FeatureLevel: 1}, &records.NoOpRecord{}},
		{
			&records.RegisterBrokerRecord{
				EndPoints: []records.BrokerEndpoint{{Name: "B"}, {Name: "A"}}, Features: []records.BrokerFeature{{Name: "b"}, {Name: "a"}},
				LogDirs: []records.UUID{{2}, {1}}, CordonedLogDirs: []records.UUID{{2}, {1}},
			},
			&records.RegisterBrokerRecord{
				EndPoints: []records.BrokerEndpoint{{Name: "A"}, {Name: "B"}}, Features: []records.BrokerFeature{{Name: "a"}, {Name: "b"}},
				LogDirs: []records.UUID{{1}, {2}}, CordonedLogDirs: []records.UUID{{1}, {2}},
			},
		},
		{
			&records.RegisterControllerRecord{
				EndPoints: []records.ControllerEndpoint{{Name: "B"}, {Name: "A"}}, Features: []records.ControllerFeature{{Name: "b"}, {Name: "a"}},
			},
			&records.RegisterControllerRecord{
				EndPoints: []records.ControllerEndpoint{{Name: "A"}, {Name: "B"}}, Features: []records.ControllerFeature{{Name: "a"}, {Name: "b"}},
			},
		},
		{&records.ClientQuotaRecord{Entity: []records.EntityData{user, client}}, &records.ClientQuotaRecord{Entity: []records.EntityData{client, user}}},
		{&records.ProducerIdsRecord{BrokerID: 4, BrokerEpoch: 9, NextProducerID: 1000}, &records.ProducerIdsRecord{BrokerID: -1, BrokerEpoch: -1, NextProducerID: 1000}},
		{
			&records.PartitionRecord{TopicID: topic, Replicas: []int32{1, 2}},
			&records.PartitionRecord{TopicID: topic, Replicas: []int32{1, 2}, Directories: make([]records.UUID, 2)},
		},
	} {
		if pair[1] == nil {
			pair[1] = pair[0]
		}
		require.NoError(t, errors.Join(fromLog.Replay(pair[0], 0), fromSnapshot.Replay(pair[1], 0)))
		require.Equal(t, digest(fromLog), digest(fromSnapshot), records.Name(pair[0]))
	}
	require.Equal(t, [2]uint64{2, 0x13ff8d57b7467317}, [2]uint64{DigestVersion, digest(fromLog)}, "another digest needs another version")
}

func TestDigestHasThePartitionsEpochs(t *testing.T) {
	topic, digests := records.UUID{1}, map[uint64]bool{}
	for _, p := range []records.PartitionRecord{{}, {LeaderEpoch: 1}, {PartitionEpoch: 1}} {
		m := New()
		p.TopicID, p.Replicas = topic, []int32{1}
		require.NoError(t, errors.Join(m.Replay(&records.TopicRecord{Name: "t", TopicID: topic}, 0), m.Replay(&p, 1)))
		digests[digest(m)] = true
	}
	require.Len(t, digests, 3)
}

func TestMetadataVersionComesFirst(t *testing.T) {
	m, want := New(), []string{metadata.VersionFeature, "group.version", "share.version"}
	for _, name := range want {
		require.NoError(t, m.Replay(&records.FeatureLevelRecord{Name: name, FeatureLevel: 21}, 0))
	}
	var names []string
	for r := range m.All() {
		names = append(names, r.(*records.FeatureLevelRecord).Name)
	}
	require.Equal(t, want, names)
}

func digest(m *Image) uint64 {
	hash, _ := m.Digest()
	return hash
}

// Lookups of missing entities return nothing, and a record that refers to a missing entity changes nothing.
func TestMissingEntities(t *testing.T) {
	m := New()
	for _, r := range []records.Record{
		&records.UnregisterBrokerRecord{}, &records.FenceBrokerRecord{}, &records.RemoveTopicRecord{}, &records.PartitionRecord{},
		&records.PartitionChangeRecord{}, &records.ClearElrRecord{TopicName: "t"},
	} {
		require.ErrorContains(t, m.Replay(r, 0), "which does not exist", records.Name(r))
	}
	require.Empty(t, encoded(m))
	require.NoError(t, m.Replay(&records.TopicRecord{Name: "t2", TopicID: records.UUID{2}}, 0))
	require.ErrorContains(t, m.Replay(&records.PartitionRecord{TopicID: records.UUID{2}}, 0), "has no replicas")
	require.Nil(t, m.Topic("t"))
	require.Nil(t, m.TopicOf(records.UUID{}))
	require.Nil(t, m.Partition(records.UUID{}, 0))
	require.Nil(t, m.ProducerIDs())
	acl := &records.AccessControlEntryRecord{}
	require.False(t, m.Has(acl))
	require.NoError(t, errors.Join(m.Replay(&records.ProducerIdsRecord{NextProducerID: 7}, 0), m.Replay(acl, 0)))
	require.True(t, m.Has(acl))
	require.EqualValues(t, 7, m.ProducerIDs().NextProducerID)
}

// BenchmarkPartitions measures the memory for each partition with 3 replicas.
func BenchmarkPartitions(b *testing.B) {
	for range b.N {
		m := New()
		for t := range 1000 {
			id := records.UUID{byte(t >> 8), byte(t)}
			if err := m.Replay(&records.TopicRecord{Name: strconv.Itoa(t), TopicID: id}, 0); err != nil {
				b.Fatal(err)
			}
			for p := range int32(100) {
				r, _, err := records.Decode(Encode(&records.PartitionRecord{
					TopicID: id, PartitionID: p, Replicas: []int32{1, 2, 3}, Isr: []int32{1, 2, 3}, Directories: make([]records.UUID, 3),
				}, 33))
				if err == nil {
					err = m.Replay(r, 0)
				}
				if err != nil {
					b.Fatal(err)
				}
			}
		}
		b.ReportMetric(float64(heap(b, m))/100_000, "B/partition")
	}
}

func heap(b *testing.B, m *Image) uint64 {
	b.StopTimer()
	defer b.StartTimer()
	var with, without runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&with)
	runtime.KeepAlive(m)
	*m = Image{}
	runtime.GC()
	runtime.ReadMemStats(&without)
	return with.HeapAlloc - without.HeapAlloc
}

// Partitions do not retain the replayed record's memory, and lists that were read survive later changes.
func TestListsAreCopied(t *testing.T) {
	m := New()
	topic := records.UUID{1}
	require.NoError(t, m.Replay(&records.TopicRecord{Name: "t", TopicID: topic}, 0))
	p := &records.PartitionRecord{TopicID: topic, Replicas: []int32{1, 2, 3}, Isr: []int32{1, 2, 3}, AddingReplicas: []int32{}, Directories: []records.UUID{{1}, {2}, {3}}}
	want := *p
	want.Replicas, want.Isr, want.Directories = slices.Clone(p.Replicas), slices.Clone(p.Isr), slices.Clone(p.Directories)
	require.NoError(t, m.Replay(p, 0))
	p.PartitionID = 2
	require.NoError(t, m.Replay(p, 0))
	p.PartitionID = 3
	require.NoError(t, m.Copy().Replay(p, 0))
	require.Nil(t, m.Partition(topic, 3))
	p.Replicas[0], p.Isr[1], p.Directories[2] = 7, 7, records.UUID{7}
	a := m.Partition(topic, 0)
	for range 20 {
		require.NoError(t, m.Replay(&records.PartitionRecord{TopicID: topic, Replicas: []int32{8}, Directories: []records.UUID{{8}}}, 0))
	}
	require.Equal(t, want, *a)
	want.PartitionID = 2
	require.Equal(t, want, *m.Partition(topic, 2))

	p.Replicas, p.Isr, p.AddingReplicas, p.Directories = want.Replicas, want.Isr, nil, want.Directories
	require.NoError(t, m.Replay(p, 0))
	require.Nil(t, m.Partition(topic, 3).AddingReplicas, "none is not the same as empty")
}
