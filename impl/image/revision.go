package image

import (
	"math/bits"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// Revision identifies the state of a part of an image, so that results derived from it can be cached. If two images
// have the same revision, that part is the same. No image has the zero Revision.
type Revision struct{ id *byte }

func newRevision() Revision { return Revision{new(byte)} }

// BrokersRevision returns the revision of [Image].Brokers.
func (m *Image) BrokersRevision() Revision { return m.brokers }

// DefaultsRevision returns the revision of the configurations of brokers, from which topics inherit.
func (m *Image) DefaultsRevision() Revision { return m.defaults }

// ElectionsRevision returns the revision of the settings, directories and assignments that leader elections depend
// on. While it stays the same, an offline partition can get a leader only when one of its own brokers changes.
func (m *Image) ElectionsRevision() Revision { return m.elections }

// affectsElections reports whether a record changes [Image.ElectionsRevision]. A record about a topic whose partitions
// all have leaders does not.
func (m *Image) affectsElections(r records.Record) bool {
	switch r := r.(type) {
	case *records.PartitionChangeRecord:
		if r.Replicas == nil && r.AddingReplicas == nil && r.RemovingReplicas == nil && r.Directories == nil {
			return false
		}
		p := m.Partition(r.TopicID, r.PartitionID)
		return r.Leader == NoLeader || p != nil && p.Leader == NoLeader
	case *records.ConfigRecord:
		return (r.Name == "min.insync.replicas" || r.Name == "unclean.leader.election.enable") &&
			(r.ResourceType != configdef.Topic || m.namesOffline(r.ResourceName))
	case *records.RegisterBrokerRecord:
		return !r.Fenced
	case *records.BrokerRegistrationChangeRecord:
		return len(r.LogDirs) > 0 || r.InControlledShutdown < 0
	case *records.ClearElrRecord:
		return r.TopicName == "" || m.namesOffline(r.TopicName)
	case *records.FeatureLevelRecord:
		return r.Name == metadata.VersionFeature || r.Name == metadata.ELRFeature
	}
	return false
}

// hasOffline reports whether a topic has a partition without a leader.
func (m *Image) hasOffline(topic records.UUID) bool {
	for g := range m.pages.of(topic) {
		if g.meeting[Offline] > 0 {
			return true
		}
	}
	return false
}

// namesOffline is hasOffline for a topic's name.
func (m *Image) namesOffline(topic string) bool {
	t := m.Topic(topic)
	return t != nil && m.hasOffline(t.TopicID)
}

// Releases returns the Kafka releases of the registered brokers.
func (m *Image) Releases() (all configdef.Releases) {
	for i, n := range m.releases {
		all |= configdef.Releases(bit(n > 0) << i)
	}
	return all
}

// countRelease counts the release of a broker, which may be nil, n times.
func (m *Image) countRelease(b *Broker, n int32) {
	if b == nil {
		return
	}
	if isObserver(b) {
		return
	}
	for _, f := range b.Features {
		if f.Name == metadata.VersionFeature {
			m.releases[bits.TrailingZeros8(uint8(configdef.ReleaseOf(f.MaxSupportedVersion)))] += n
		}
	}
}

// isObserver reports whether a broker is a kraftd, which stays fenced and loads no configurations.
func isObserver(b *Broker) bool {
	for _, f := range b.Features {
		earlierRelease := f.Name == metadata.VersionFeature && f.MaxSupportedVersion == int16(metadata.LegacyClusterIDVersion)
		if earlierRelease || f.Name == metadata.ClusterIDSupport {
			return b.Fenced
		}
	}
	return false
}
