package recovery

import (
	"cmp"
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

// readPartitions adds the partitions in a log directory of a node, once. It reads their ids and sizes, not their messages.
func (c *comparison) readPartitions(fsys fs.FS, dir string, node int32) error {
	if dir == "" || c.perDir[dir] > 0 {
		return nil
	}
	names, err := fs.ReadView{FS: fsys}.List(dir)
	if err != nil {
		return err
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return !isPartition(name) }) {
		number, err := strconv.ParseInt(partitionName.FindStringSubmatch(name)[1], 10, 32)
		if err != nil {
			continue
		}
		p := partition{dir: dir, name: name, node: node, number: int32(number)}
		found, err := p.read(fsys)
		if err != nil {
			return fmt.Errorf("the partition %s cannot be examined: %w", path.Join(dir, name), err)
		} else if found {
			c.partitions = append(c.partitions, p)
			c.perDir[dir]++
			c.present[partition{node: node, topicID: p.topicID, number: p.number}] = true
		}
	}
	return nil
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
func (c *comparison) addPartitions(fsys fs.FS, logDirs []string) (err error) {
	for _, r := range c.replicas {
		err = cmp.Or(err, c.readPartitions(fsys, r.dataDir(), r.meta.NodeID))
	}
	for _, dir := range logDirs {
		err = cmp.Or(err, c.readPartitions(fsys, path.Clean(dir), c.replicas[0].meta.NodeID))
	}
	return err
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
// from a copy. It omits those that the copy's log itself deletes or moves away.
func (c *comparison) lostPartitions(result *replica) (losses []Loss) {
	h := result.history
	if !result.hasMetadata() {
		return nil
	}
	for _, p := range c.partitions {
		why := p.stray(result.image)
		removed := func(r *replica) bool {
			return p.stray(r.image) == "" && r.history.end().end >= h.start.end && h.contains(r.history.end())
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

// missingPartitions returns the partitions that a node should have, and that none of its given directories has.
func (c *comparison) missingPartitions(m *image.Image, node int32, shouldHave func(*records.PartitionRecord) bool) (names []string) {
	for p := range m.PartitionsOn(node) {
		if shouldHave(p) && !c.hasPartition(node, p) {
			names = append(names, partitionNameOf(m, p))
		}
	}
	slices.Sort(names)
	return names
}

func (c *comparison) hasPartition(node int32, p *records.PartitionRecord) bool {
	return c.present[partition{node: node, topicID: p.TopicID, number: p.PartitionID}]
}
