package doctor

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/kafka/records"
)

// partitions summarizes the partitions in the metadata.
type partitions struct {
	source string
	// hidden says why the source may have left topics out, or is empty.
	hidden string
	total  int
	topics map[string]bool
	// replicas counts the replicas on each broker, and outOfSync those that should be in sync and are not.
	replicas, outOfSync map[int32]int
	// offline have no leader, and belowMin fewer in-sync replicas than min.insync.replicas.
	offline, belowMin affected
	// fewReplicas holds the topics with fewer replicas than min.insync.replicas.
	fewReplicas map[string]bool
	// moving counts the reassignments in progress.
	moving int
	// movedBack lists the partitions that a reassignment both adds to a broker and removes from it. waitsForFormer lists
	// those without a leader whose only eligible leader replicas are no longer replicas.
	movedBack, waitsForFormer map[int32][]string
}

// affected counts partitions by topic, and lists the brokers that they lack.
type affected struct {
	total  int
	topics map[string]int
	lack   map[int32]bool
}

func newPartitions(source string) *partitions {
	return &partitions{
		source: source, topics: map[string]bool{}, replicas: map[int32]int{}, outOfSync: map[int32]int{},
		fewReplicas: map[string]bool{}, movedBack: map[int32][]string{}, waitsForFormer: map[int32][]string{},
	}
}

// add counts a partition.
func (all *partitions) add(topic string, p *records.PartitionRecord, minISR int) {
	all.total, all.topics[topic] = all.total+1, true
	all.addMove(topic, p)
	if minISR > len(p.Replicas) {
		all.fewReplicas[topic] = true
	}
	var to *affected
	if p.Leader < 0 {
		to = &all.offline
	} else if len(p.Isr) < min(minISR, len(p.Replicas)-len(p.AddingReplicas)) {
		to = &all.belowMin
	}
	if to != nil {
		if to.topics == nil {
			to.topics, to.lack = map[string]int{}, map[int32]bool{}
		}
		to.total++
		to.topics[topic]++
	}
	for _, id := range p.Replicas {
		all.replicas[id]++
		if inSync := p.Leader >= 0 && slices.Contains(p.Isr, id); inSync || slices.Contains(p.AddingReplicas, id) {
			continue
		}
		all.outOfSync[id]++
		if to != nil {
			to.lack[id] = true
		}
	}
}

// addMove records what reassignments have done to a partition.
func (all *partitions) addMove(topic string, p *records.PartitionRecord) {
	if len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 {
		all.moving++
	}
	for _, id := range p.AddingReplicas {
		if slices.Contains(p.RemovingReplicas, id) {
			all.movedBack[id] = append(all.movedBack[id], fmt.Sprint(topic, "-", p.PartitionID))
		}
	}
	isReplica := func(id int32) bool { return slices.Contains(p.Replicas, id) }
	if p.Leader >= 0 || len(p.Isr) > 0 || slices.ContainsFunc(p.EligibleLeaderReplicas, isReplica) {
		return
	}
	for _, id := range p.EligibleLeaderReplicas {
		all.waitsForFormer[id] = append(all.waitsForFormer[id], fmt.Sprint(topic, "-", p.PartitionID))
	}
}
