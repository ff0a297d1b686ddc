package recovery

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/kafka/records"
)

// partition is the directory of a topic's partition on a broker.
type partition struct {
	dir, name string // the log directory, and the partition's directory in it
	node      int32
	number    int32
	topicID   records.UUID // zero if partition.metadata is missing or damaged
	bytes     int64        // of its segments
}

// partitionName matches the directory of a partition, including one that is moving between log directories.
var partitionName = regexp.MustCompile(`^[\w.-]+-(\d+)(\.\w+-future)?$`)

func isPartition(name string) bool {
	return partitionName.MatchString(name) && !strings.HasPrefix(name, metadata.LogDir)
}

// readPartitions lists the partitions in a log directory of a node. It reads their ids and sizes, not their messages.
func readPartitions(fsys fs.FS, dir string, node int32) (all []partition, err error) {
	names, err := fsys.List(dir)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return !isPartition(name) }) {
		number, err := strconv.ParseInt(partitionName.FindStringSubmatch(name)[1], 10, 32)
		if err != nil {
			continue
		}
		p := partition{dir: dir, name: name, node: node, number: int32(number)}
		found, err := p.read(fsys)
		if err != nil {
			return nil, fmt.Errorf("the partition %s cannot be examined: %w", path.Join(dir, name), err)
		} else if found {
			all = append(all, p)
		}
	}
	return all, nil
}

// read fills in the id and the size, and reports whether the directory is that of a partition.
func (p *partition) read(fsys fs.FS) (found bool, err error) {
	dir := path.Join(p.dir, p.name)
	names, err := fsys.List(dir)
	if isFault(err) && !errors.Is(err, syscall.ENOTDIR) {
		return false, err
	}
	for _, name := range names { // none if dir is a file
		if name == "partition.metadata" {
			text, err := fs.ReadFile(fsys, path.Join(dir, name))
			if err != nil {
				return false, err
			}
			_, id, _ := strings.Cut(string(text), "topic_id:")
			if parsed, err := metaprops.ParseDirectoryID(strings.TrimSpace(id)); err == nil { // both are UUIDs
				p.topicID = records.UUID(parsed)
			}
			found = true
		} else if _, ok := segmentBase(name); ok {
			f, err := fs.OpenRead(fsys, path.Join(dir, name))
			if errors.Is(err, fs.ErrNotExist) { // a running broker has deleted it
				continue
			} else if err != nil {
				return false, err
			}
			size, err := f.Size()
			if err = errors.Join(err, f.Close()); err != nil {
				return false, err
			}
			found, p.bytes = true, p.bytes+size
		}
	}
	return found, nil
}

// stray returns why a broker with this metadata sets the partition aside or deletes it, or "" if the broker keeps
// it. The rules are those of Kafka's LogManager.isStrayKraftReplica.
func (p *partition) stray(m *image.Image) string {
	switch known := m.Partition(p.topicID, p.number); {
	case p.topicID == records.UUID{}:
		return "it has no topic id"
	case m.TopicOf(p.topicID) == nil:
		return "its topic is unknown"
	case known == nil:
		return "its topic has fewer partitions"
	case p.node != metaprops.NoNode && !slices.Contains(known.Replicas, p.node):
		return fmt.Sprintf("it is not assigned to node %d", p.node)
	}
	return ""
}

// addPartitions reads the partitions next to each copy, and in the other log directories of the first copy's node.
func (c *comparison) addPartitions(fsys fs.FS, logDirs []string) error {
	read := map[string]bool{}
	add := func(dir string, node int32) error {
		if dir = path.Clean(dir); read[dir] {
			return nil
		}
		found, err := readPartitions(fsys, dir, node)
		read[dir], c.partitions = true, append(c.partitions, found...)
		return err
	}
	for _, r := range c.replicas {
		if dir := r.dataDir(); dir != "" {
			if err := add(dir, r.meta.NodeID); err != nil {
				return err
			}
		}
	}
	for _, dir := range logDirs {
		if err := add(dir, c.replicas[0].meta.NodeID); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// dataDir returns the directory in which the copy's node may keep partitions, or "" if only a log was given.
func (r *replica) dataDir() string {
	switch {
	case r.logDir != r.dir:
		return r.dir
	case r.meta.ClusterID != "":
		return path.Join(r.dir, "..")
	}
	return ""
}

// lostPartitions returns, for each directory, the partitions that its broker does not keep if the quorum continues
// from h. It omits those that h itself deletes or moves away.
func (c *comparison) lostPartitions(h *history) (losses []Loss) {
	result := c.state(h)
	if result == nil {
		return nil
	}
	for i := range c.partitions {
		p := &c.partitions[i]
		why := p.stray(result.image)
		removed := func(r *replica) bool {
			s := c.state(r.history)
			return s != nil && p.stray(s.image) == "" && r.history.end().end >= h.start.end && h.contains(r.history.end())
		}
		if why == "" || p.topicID == (records.UUID{}) && p.bytes == 0 || slices.ContainsFunc(c.replicas, removed) {
			continue
		}
		if len(losses) == 0 || losses[len(losses)-1].Copy != p.dir {
			losses = append(losses, Loss{Copy: p.dir, Committed: true, node: p.node})
		}
		l := &losses[len(losses)-1]
		l.Partitions = append(l.Partitions, p.name)
		l.Changes = append(l.Changes, fmt.Sprintf("partition %s with %s of messages: %s", p.name, count(int(p.bytes), "byte"), why))
	}
	return losses
}

// missingPartitions returns the partitions that h assigns to a node, and that none of the given directories of that
// node has. A replica outside the ISR counts too: it can be elected from the ELR, as the last leader, or uncleanly.
func (c *comparison) missingPartitions(h *history, node int32) (names []string) {
	result := c.state(h)
	if result == nil {
		return nil
	}
	have := c.partitionSet()
	for p := range result.image.Partitions() {
		if slices.Contains(p.Replicas, node) && !have[partition{node: node, topicID: p.TopicID, number: p.PartitionID}] {
			names = append(names, partitionNameOf(result.image, p))
		}
	}
	slices.Sort(names)
	return names
}

// partitionSet returns the partitions in the given directories, identified by node, topic id and number alone.
func (c *comparison) partitionSet() map[partition]bool {
	have := map[partition]bool{}
	for _, p := range c.partitions {
		have[partition{node: p.node, topicID: p.topicID, number: p.number}] = true
	}
	return have
}
