package records

import (
	"bytes"
	"cmp"
	"slices"
)

// Canonical defines equal metadata: two records describe the same entity with the same value if their canonical forms are
// equal. It drops what a snapshot of Kafka's does not keep, since Kafka writes that from its own image and not from the
// records. It returns nil for a record that such a snapshot omits. The argument is not modified.
//
// Digests of the metadata depend on it, so a change needs a new image.DigestVersion.
func Canonical(r Record) Record {
	switch r := r.(type) {
	case *RegisterBrokerRecord: // BrokerRegistration keeps maps, and sorts the directories
		c := *r
		c.EndPoints = sortedBy(r.EndPoints, func(e BrokerEndpoint) string { return e.Name })
		c.Features = sortedBy(r.Features, func(f BrokerFeature) string { return f.Name })
		c.LogDirs, c.CordonedLogDirs = sortedUUIDs(r.LogDirs), sortedUUIDs(r.CordonedLogDirs)
		return &c
	case *RegisterControllerRecord:
		c := *r
		c.EndPoints = sortedBy(r.EndPoints, func(e ControllerEndpoint) string { return e.Name })
		c.Features = sortedBy(r.Features, func(f ControllerFeature) string { return f.Name })
		return &c
	case *ClientQuotaRecord:
		c := *r
		c.Entity = sortedBy(r.Entity, func(e EntityData) string { return e.EntityType })
		return &c
	case *ProducerIdsRecord: // ProducerIdsImage does not know which broker asked
		return &ProducerIdsRecord{BrokerID: -1, BrokerEpoch: -1, NextProducerID: r.NextProducerID}
	case *ConfigRecord:
		if mayBeDropped(r) {
			return nil
		}
	case *FeatureLevelRecord:
		if r.Name == "kraft.version" { // Kafka 3.9 wrote it, and later releases skip it (KAFKA-18979)
			return nil
		}
	}
	return r
}

// sortedBy returns a sorted copy, which is nil if the list is empty.
func sortedBy[T any](list []T, key func(T) string) []T {
	return slices.SortedStableFunc(slices.Values(list), func(a, b T) int { return cmp.Compare(key(a), key(b)) })
}

func sortedUUIDs(list []UUID) []UUID {
	return slices.SortedFunc(slices.Values(list), func(a, b UUID) int { return bytes.Compare(a[:], b[:]) })
}
