package brokers

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// RulesOf returns the configuration rules of a cluster. Their Releases are empty if no Kafka broker is
// registered. s may be nil.
func RulesOf(m *image.Image, s *Settings) configdef.Rules {
	dynamic := func(broker string) configdef.Values {
		return func(name string) (string, bool) { return m.Config(configdef.Broker, broker, name) }
	}
	rules := configdef.Rules{Cluster: dynamic(""), Releases: m.Releases()}
	if s != nil {
		rules.Node, rules.Static = dynamic(strconv.Itoa(int(s.Node))), configdef.ValuesOf(s.Static)
	}
	return rules
}

// ClearELR returns the records for a change of min.insync.replicas of some topics, where "" means all. A leader may
// then commit without the eligible leader replicas, so they must be cleared (KAFKA-16540).
//
// A partition without a leader commits nothing, and needs its ELR to get a leader again. ClearElrRecord would clear
// that too. If there is such a partition, ClearELR instead returns a change for each partition with a leader. These
// changes must precede the new value, and may span several batches. The other records go into its batch.
func ClearELR(m *image.Image, topics []string) (before, with [][]byte) {
	if m.Features[metadata.ELRFeature] == 0 {
		return nil, nil
	}
	if slices.Contains(topics, "") {
		topics = []string{""}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(topics))) {
		partitions := m.PartitionsIn(image.WithELR)
		if t := m.Topic(name); t != nil {
			partitions = m.PartitionsOf(t.TopicID)
		} else if name != "" {
			continue
		}
		d, offline := &draft{m: m}, false
		for p := range partitions {
			switch {
			case p.Leader == nobody:
				offline = offline || len(p.EligibleLeaderReplicas)+len(p.LastKnownElr) > 0
			case len(p.EligibleLeaderReplicas) > 0:
				n := *p
				n.EligibleLeaderReplicas = nil
				d.write(new(difference(p, &n)))
			}
		}
		if offline {
			before = append(before, d.records...)
		} else {
			with = append(with, image.Encode(&records.ClearElrRecord{TopicName: name}, m.Version()))
		}
	}
	return before, with
}
