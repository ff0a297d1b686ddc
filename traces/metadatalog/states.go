package metadatalog

// This file checks that copies with equal records also give equal metadata.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/kafka/records"
)

// Difference describes two copies that give different metadata at the same offset, although their records agree. The
// snapshot of one then holds a state that the log never had.
type Difference struct {
	// Copy is the copy that differs from most others, if there is one. It equals Other if a copy's latest snapshot
	// differs from its own log.
	Copy   string `json:"copy"`
	Other  string `json:"other"`
	Offset int64  `json:"offset"`
	Text   string `json:"text"`
}

// compareStates replays ref and each of the other copies to their last common offset, from the snapshots that their nodes
// would load, and reports the objects that differ.
func (r *Report) compareStates(ref *replica, others []*replica) {
	var differing []*replica
	first, compared := len(r.Differences), 0
	for _, l := range others {
		end := min(l.End, ref.End)
		mine, foundMine := l.latestBase(end)
		theirs, foundTheirs := ref.latestBase(end)
		if !foundMine || !foundTheirs {
			r.Notes = append(r.Notes, fmt.Sprintf("%s and %s cannot be replayed to a common offset, so their metadata is not compared", l.Name, ref.Name))
			continue
		}
		compared++
		if mine == nil && theirs == nil { // equal records give equal states
			continue
		}
		if text := l.stateAt(mine, end).differences(ref.stateAt(theirs, end), l.Name, ref.Name); text != "" {
			r.Differences, differing = append(r.Differences, Difference{l.Name, ref.Name, end, text}), append(differing, l)
		}
	}
	r.Compared = compared + 1
	if len(differing) > 1 && len(differing) == compared {
		for i := range differing {
			d := &r.Differences[first+i]
			d.Copy, d.Other = d.Other, d.Copy
		}
	}
	if len(differing) == 0 {
		r.compareWithLog(ref)
	}
}

// compareWithLog compares the state from a copy's latest snapshot with the one from as far back as its log reaches.
func (r *Report) compareWithLog(l *replica) {
	latest, found := l.latestBase(l.End)
	var earliest *file
	if l.start() > 0 {
		earliest = l.snapshotAfter(l.start())
	}
	if !found || latest == earliest || len(l.segments) == 0 {
		return
	}
	if text := l.stateAt(latest, l.End).differences(l.stateAt(earliest, l.End), latest.name, "the log"); text != "" {
		r.Differences = append(r.Differences, Difference{l.Name, l.Name, l.End, text})
	}
}

// latestBase returns the last snapshot from which the log reaches an offset, or nil if it does so only from offset 0.
func (l *replica) latestBase(end int64) (snapshot *file, found bool) {
	for i, s := range slices.Backward(l.snapshots) {
		if s.base > 0 && s.base <= end { // the log repeats the bootstrap snapshot
			return &l.snapshots[i], s.base == end || l.start() <= s.base
		}
	}
	return nil, l.start() == 0
}

// state is the metadata that copies are compared by.
type state struct {
	*contents
	partitions map[key]assignment
	// transaction holds the records of an open transaction, and is nil if there is none.
	transaction [][]byte
}

// assignment holds the leader of a partition, and hashes of its lists.
type assignment struct {
	leader        int32
	replicas, isr uint32
}

// stateAt replays a snapshot, which may be nil, and the records from there to an offset. It returns nil if some are
// missing.
func (l *replica) stateAt(snapshot *file, end int64) *state {
	s, next := &state{contents: newContents(), partitions: map[key]assignment{}}, int64(0)
	if snapshot != nil {
		for b, err := range snapshot.batches() {
			if err == nil { // scan has verified the snapshot
				s.take(b, b.Base, b.End())
			}
		}
		next = snapshot.base
	}
	for _, b := range l.batches(next, ignoreProblem) {
		if b.Base > next || next >= end {
			break
		}
		s.take(b, next, end)
		next = max(next, b.End())
	}
	if next < end {
		return nil
	}
	return s
}

// take applies the records of a batch that lie between two offsets.
func (s *state) take(b *records.Batch, from, to int64) {
	if b.Control || b.End() <= from {
		return
	}
	offset := b.Base
	b.Records(func(e *records.Entry) bool { // validation reports malformed records
		if offset >= from && offset < to {
			s.replay(e.Value)
		}
		offset++
		return true
	})
}

func (s *state) replay(value []byte) {
	record, _, _ := records.Decode(value)
	switch record.(type) {
	case *records.BeginTransactionRecord:
		s.transaction = [][]byte{}
	case *records.AbortTransactionRecord:
		s.transaction = nil
	case *records.EndTransactionRecord:
		all := s.transaction
		s.transaction = nil
		for _, value := range all {
			s.replay(value)
		}
	default:
		if s.transaction != nil {
			s.transaction = append(s.transaction, slices.Clone(value))
		} else {
			s.change(record, value)
		}
	}
}

func (s *state) change(record records.Record, value []byte) {
	switch r := records.Canonical(record).(type) {
	case nil:
	case *records.PartitionRecord:
		s.partitions[key{r.TopicID, r.PartitionID}] = assignment{r.Leader, orderOf(r.Replicas), orderOf(r.Isr)}
	case *records.PartitionChangeRecord:
		const noChange = -2
		a := s.partitions[key{r.TopicID, r.PartitionID}]
		if r.Leader != noChange {
			a.leader = r.Leader
		}
		if r.Replicas != nil {
			a.replicas = orderOf(r.Replicas)
		}
		if r.Isr != nil {
			a.isr = orderOf(r.Isr)
		}
		s.partitions[key{r.TopicID, r.PartitionID}] = a
	case *records.RegisterBrokerRecord:
		id := fmt.Sprint(r.BrokerID)
		s.set("broker", id, id, fmt.Append(nil, r.BrokerEpoch, r.EndPoints))
	case *records.UnregisterBrokerRecord:
		s.set("broker", fmt.Sprint(r.BrokerID), "", nil)
	case *records.FeatureLevelRecord:
		s.set("feature", r.Name, r.Name, fmt.Append(nil, r.FeatureLevel))
		if r.FeatureLevel == 0 {
			s.set("feature", r.Name, "", nil)
		}
	default:
		s.apply(value)
	}
}

// differences names the objects that only one of two states has, or has with its value. It returns "" if there are none,
// or if a state is nil.
func (s *state) differences(other *state, name, otherName string) string {
	if s == nil || other == nil {
		return ""
	}
	s.addPartitions(other)
	other.addPartitions(s)
	var parts []string
	if objects := s.without(other.contents); objects != "" {
		parts = append(parts, fmt.Sprintf("%s has its own version of %s", name, objects))
	}
	if objects := other.without(s.contents); objects != "" {
		parts = append(parts, fmt.Sprintf("%s has its own version of %s", otherName, objects))
	}
	return strings.Join(parts, ", and ")
}

// addPartitions adds the partitions of common topics that differ from other's to the contents.
func (s *state) addPartitions(other *state) {
	for k, a := range s.partitions {
		if theirs, found := other.partitions[k]; found && theirs == a {
			continue
		}
		topic := object{"topic", k.topic.String()}
		if t, exists := s.items[topic]; exists && other.items[topic] == t {
			name := fmt.Sprint(t.name, "-", k.index)
			s.set("partition", name, name, fmt.Append(nil, a))
		}
	}
}
