package recovery

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/kafka/records"
)

// Survey is the state of a cluster according to its directories, as [NewPlan] reads and compares them.
type Survey struct {
	// Rewind is set if the copies show that a voter's log was rewound. A voter that only lags, or that has an
	// uncommitted tail, does not count. The other fields are then empty.
	Rewind *Rewind
	// Metadata is the state at the end of the most up-to-date copy, Source. It is nil if the copies have committed
	// different records, or do not hold Kafka's metadata.
	Metadata *image.Image
	Source   string
	// Partitions counts the partitions in the log directories. Stray are those that their broker will set aside
	// because of the metadata, and Missing those that a directory should have as an in-sync replica.
	Partitions     int
	Stray, Missing []Misplaced
	// Compared lists the log directories that were compared with the metadata: those with partitions and a readable meta.properties.
	Compared []string
}

// Misplaced describes the partitions by which a log directory differs from the metadata.
type Misplaced struct {
	Dir        string
	Node       int32
	Partitions []string
}

// NewSurvey reads copies of one cluster's metadata log, and the log directories of its brokers. It changes nothing.
func NewSurvey(copies, logDirs []string) (*Survey, error) { return newSurvey(fs.OS{}, copies, logDirs) }

func newSurvey(fsys fs.FS, copies, logDirs []string) (*Survey, error) {
	c, err := readCopies(fsys, log.Config{}, copies...)
	defer c.close()
	if err != nil {
		return nil, err
	}
	s := &Survey{Rewind: c.findRewind()}
	best, _ := c.choose() // nil after an error
	if s.Rewind != nil || best == nil {
		return s, nil
	}
	c.replay([]*replica{best})
	if !best.hasMetadata() {
		return s, nil
	}
	s.Metadata, s.Source = best.image, best.dir
	owners := map[string]metaprops.Properties{} // of the directories that have partitions; others may be partial copies
	for _, dir := range logDirs {
		meta, err := metaprops.Read(fsys, dir)
		if err != nil {
			continue
		}
		if err := c.readPartitions(fsys, path.Clean(dir), meta.NodeID); err != nil {
			return nil, err
		}
		if c.perDir[path.Clean(dir)] > 0 {
			owners[dir] = meta
		}
	}
	s.Partitions = len(c.partitions)
	s.Compared = slices.Sorted(maps.Keys(owners))
	s.compareDisks(c, best, owners)
	if len(s.Stray)+len(s.Missing) > 0 {
		// A broker whose own copy lags has not applied the latest changes. Replaying all copies is slow.
		c.replay(slices.DeleteFunc(slices.Clone(c.replicas), func(r *replica) bool { return r == best }))
		s.compareDisks(c, best, owners)
	}
	return s, nil
}

// compareDisks sets Stray and Missing.
func (s *Survey) compareDisks(c *comparison, best *replica, owners map[string]metaprops.Properties) {
	s.Stray, s.Missing = nil, nil
	for _, l := range c.lostPartitions(best) {
		s.Stray = append(s.Stray, Misplaced{l.Copy, l.node, l.Partitions})
	}
	for dir, meta := range owners {
		m := s.Metadata
		for _, r := range c.replicas {
			if r.hasMetadata() && r.meta.NodeID == meta.NodeID {
				m = r.image
			}
		}
		isInSyncHere := func(p *records.PartitionRecord) bool {
			i := slices.Index(p.Replicas, meta.NodeID)
			here := i >= 0 && i < len(p.Directories) && p.Directories[i] == records.UUID(meta.Directory)
			return here && slices.Contains(p.Isr, meta.NodeID)
		}
		if names := c.missingPartitions(m, meta.NodeID, isInSyncHere); len(names) > 0 {
			s.Missing = append(s.Missing, Misplaced{dir, meta.NodeID, names})
		}
	}
	slices.SortFunc(s.Missing, func(a, b Misplaced) int { return strings.Compare(a.Dir, b.Dir) })
}

// Rewind describes a quorum that went on without records that it once had, because its disks were emptied or restored.
type Rewind struct {
	// Dir is the voter's copy that lacks the records.
	Dir string
	// Losses are the records, and the copies that still have them.
	Losses []Loss
	// Concurrent is set if all those copies were still written after Dir had parted from them, as by another quorum.
	Concurrent bool
}

// findRewind returns nil unless the copies show that a voter's log was rewound.
func (c *comparison) findRewind() *Rewind {
	var found *replica
	var originals []*replica
	for _, r := range c.replicas {
		others := slices.DeleteFunc(slices.Clone(c.replicas), func(o *replica) bool { return !c.rewound(r, o) })
		if len(others) > 0 && (found == nil || r.history.end().compare(found.history.end()) > 0) {
			found, originals = r, others
		}
	}
	if found == nil {
		return nil
	}
	c.replay(append(originals, found))
	rewind := &Rewind{Dir: found.dir, Concurrent: true}
	for _, o := range originals {
		loss := Loss{Copy: o.dir, From: found.history.shared(o.history), To: o.history.end().end}
		loss.Committed = o.committed > loss.From
		loss.describe(found, o)
		parted, _ := found.history.fork(o.history)
		rewind.Concurrent = rewind.Concurrent && parted != nil && o.history.lastTime() > parted.time
		rewind.Losses = append(rewind.Losses, loss)
	}
	return rewind
}

// rewound reports whether r is a voter's copy that was continued without records of o. Epochs and offsets cannot show
// which of two such logs is the original, since both start again. The times of their batches can.
func (c *comparison) rewound(r, o *replica) bool {
	if r == o || !r.mayVote() || o.history.end().end == 0 {
		return false
	}
	if overwrites(r, o) {
		return true
	}
	// The logs need not overlap. A majority that is behind o cannot have written anything after o's last record.
	behind := func(v *replica) bool {
		return len(v.damage) == 0 && v.history.end().end > 0 && v.history.end().compare(o.history.end()) < 0 && v.history.lastTime() > o.history.lastTime()
	}
	voters := r.history.voterIDs()
	majority := slices.DeleteFunc(slices.Clone(voters), func(id int32) bool {
		return !slices.ContainsFunc(c.replicas, func(v *replica) bool { return v.meta.NodeID == id && behind(v) })
	})
	return behind(r) && 2*len(majority) > len(voters)
}

// overwrites reports whether a copy has a later batch in the place of one that the original cannot have lost. A leader neither
// reuses an epoch nor replaces a committed record.
func overwrites(r, original *replica) bool {
	later, earlier := r.history.fork(original.history)
	if later == nil || later.time < earlier.time {
		return false
	}
	if later.epoch == earlier.epoch {
		// With equal times, only the roles show the order: a node that never votes cannot have begun the second log.
		return later.time > earlier.time || !original.mayVote()
	}
	wasCommitted := original.committed > earlier.base
	return later.epoch > earlier.epoch && wasCommitted
}

// mayVote reports whether the copy's node is a voter in its own log, or is unknown.
func (r *replica) mayVote() bool {
	voters := r.history.voterIDs()
	return r.meta.NodeID < 0 || voters == nil || slices.Contains(voters, r.meta.NodeID)
}

// fork returns the first batches of h and other that hold the same offset and differ, or nil.
func (h *history) fork(other *history) (mine, theirs *batch) {
	for i := range other.batches {
		theirs = &other.batches[i]
		if j := find(h.batches, theirs.base); j >= 0 && h.batches[j].position != theirs.position {
			return &h.batches[j], theirs
		}
	}
	return nil, nil
}

// reusesEpoch reports whether two logs have different records of one epoch at an offset. No quorum writes such logs
// unless it has lost its disks, so a commit in one says nothing about the other.
func (h *history) reusesEpoch(other *history) bool {
	mine, theirs := h.fork(other)
	return mine != nil && mine.epoch == theirs.epoch
}

// lastTime returns the timestamp of the last record.
func (h *history) lastTime() int64 {
	if n := len(h.batches); n > 0 {
		return h.batches[n-1].time
	} else if n := len(h.snapshots); n > 0 {
		return h.snapshots[n-1].LastTimestamp()
	}
	return 0
}

// voterIDs returns the ids of the voters at the end of the log, if it records them.
func (h *history) voterIDs() []int32 {
	if voters := h.voters(); voters != nil {
		return idsOf(voters)
	}
	if b := h.last((*batch).opensEpoch); b != nil {
		return slices.Sorted(slices.Values(b.control.change.Voters))
	}
	return nil
}
