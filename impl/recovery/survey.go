package recovery

import (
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
	if s.Rewind != nil {
		return s, nil
	}
	best, _ := c.choose() // nil after an error
	if best != nil {
		c.replay([]*replica{best})
	}
	if best == nil || c.state(best.history) == nil {
		return s, nil
	}
	s.Metadata, s.Source = c.state(best.history).image, best.dir
	owners := map[string]metaprops.Properties{} // of the directories that have partitions; others may be partial copies
	for _, dir := range logDirs {
		meta, err := metaprops.Read(fsys, dir)
		if err != nil {
			continue
		}
		found, err := readPartitions(fsys, path.Clean(dir), meta.NodeID)
		if err != nil {
			return nil, err
		}
		if c.partitions = append(c.partitions, found...); len(found) > 0 {
			owners[dir] = meta
		}
	}
	s.Partitions = len(c.partitions)
	if s.compareDisks(c, best, owners); len(s.Stray)+len(s.Missing) > 0 {
		// A broker whose own copy lags has not applied the latest changes. Replaying all copies is slow.
		c.replay(slices.DeleteFunc(slices.Clone(c.replicas), func(r *replica) bool { return r == best }))
		s.compareDisks(c, best, owners)
	}
	return s, nil
}

// compareDisks sets Stray and Missing.
func (s *Survey) compareDisks(c *comparison, best *replica, owners map[string]metaprops.Properties) {
	s.Stray, s.Missing = nil, nil
	for _, l := range c.lostPartitions(best.history) {
		s.Stray = append(s.Stray, Misplaced{l.Copy, l.node, l.Partitions})
	}
	have := c.partitionSet()
	for dir, meta := range owners {
		m := s.Metadata
		for _, r := range c.replicas {
			if own := c.state(r.history); own != nil && r.meta.NodeID == meta.NodeID {
				m = own.image
			}
		}
		var names []string
		for p := range m.PartitionsOn(meta.NodeID) {
			i := slices.Index(p.Replicas, meta.NodeID)
			here := i >= 0 && i < len(p.Directories) && p.Directories[i] == records.UUID(meta.Directory)
			if here && slices.Contains(p.Isr, meta.NodeID) && !have[partition{node: meta.NodeID, topicID: p.TopicID, number: p.PartitionID}] {
				names = append(names, partitionNameOf(m, p))
			}
		}
		if slices.Sort(names); len(names) > 0 {
			s.Missing = append(s.Missing, Misplaced{dir, meta.NodeID, names})
		}
	}
	slices.SortFunc(s.Missing, func(a, b Misplaced) int { return strings.Compare(a.Dir, b.Dir) })
}
