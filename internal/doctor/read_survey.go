package doctor

// This file compares the partitions in the brokers' directories with those that the metadata assigns to them.

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/kafka/records"
)

// applyDelay is the time that a running broker gets to create or delete a partition's directory after the metadata has changed.
const applyDelay = time.Second

// confirmedSurvey is like [recovery.NewSurvey], but omits stray and missing partitions that a second reading does not confirm.
// The directories may be those of a running broker, which differ from the metadata whenever a topic is being created or deleted.
func confirmedSurvey(copies, logDirs []string) (*recovery.Survey, error) {
	first, err := recovery.NewSurvey(copies, logDirs)
	if err != nil || len(first.Stray)+len(first.Missing) == 0 {
		return first, err
	}
	time.Sleep(applyDelay)
	if second, err := recovery.NewSurvey(copies, logDirs); err == nil { // otherwise the first reading stands
		first.Stray = stillMisplaced(first.Stray, second.Stray, second.Compared)
		first.Missing = stillMisplaced(first.Missing, second.Missing, second.Compared)
	}
	return first, nil
}

// stillMisplaced returns the partitions of the first list that the second has too, or whose directory was not compared again.
// It modifies the first list.
func stillMisplaced(first, second []recovery.Misplaced, comparedAgain []string) (kept []recovery.Misplaced) {
	type replica struct{ dir, partition string }
	confirmed := map[replica]bool{}
	for _, m := range second {
		for _, name := range m.Partitions {
			confirmed[replica{m.Dir, name}] = true
		}
	}
	for _, m := range first {
		if slices.Contains(comparedAgain, m.Dir) {
			m.Partitions = slices.DeleteFunc(m.Partitions, func(name string) bool { return !confirmed[replica{m.Dir, name}] })
		}
		if len(m.Partitions) > 0 {
			kept = append(kept, m)
		}
	}
	return kept
}

// addMisplaced adds the partitions by which the directories differ from the metadata. Kafka identifies a partition by its
// file partition.metadata. If that is lacking or damaged, the survey lists the partition as both stray and missing, but
// neither the metadata nor the messages are lost.
func (c *cluster) addMisplaced(s *recovery.Survey) {
	for _, d := range s.Stray {
		n := c.node(d.Node)
		for _, name := range d.Partitions {
			file := filepath.Join(name, "partition.metadata")
			at := evidence{File: filepath.Join(c.names[d.Dir], file)}
			text, _ := os.ReadFile(filepath.Join(d.Dir, file)) // the survey has failed if it exists, and cannot be read
			switch id, isAssigned := assignedID(s.Metadata, name, d.Node); {
			case len(text) > 0 && !topicIDLine.Match(text):
				at.Text = "it has no valid topic_id"
				n.unidentified = append(n.unidentified, located{name, at})
			case len(text) == 0 && isAssigned:
				at.Text = fmt.Sprintf("the file is absent or empty; the metadata gives %s the topic id %s", name, base64.RawURLEncoding.EncodeToString(id[:]))
				n.unlabelled = append(n.unlabelled, located{name, at})
			default:
				n.strays = append(n.strays, located{name, evidence{File: c.names[d.Dir], Text: name + " is not assigned to this broker in " + c.names[s.Source]}})
			}
		}
	}
	for _, d := range s.Missing {
		n := c.node(d.Node)
		isPresent := map[string]bool{}
		for _, l := range slices.Concat(n.unidentified, n.unlabelled) {
			isPresent[l.name] = true
		}
		for _, name := range d.Partitions {
			if !isPresent[name] {
				n.lost = append(n.lost, located{name, evidence{File: c.names[d.Dir], Text: name + " is assigned to this directory, but is missing"}})
			}
		}
	}
}

// assignedID returns the id of a partition's topic, if the metadata assigns a partition of that name to a broker.
func assignedID(m *image.Image, partition string, broker int32) (id records.UUID, isAssigned bool) {
	name := partitionDir.FindStringSubmatch(partition)
	if name == nil || m.Topic(name[1]) == nil {
		return id, false
	}
	number, _ := strconv.ParseInt(name[2], 10, 32)
	id = m.Topic(name[1]).TopicID
	p := m.Partition(id, int32(number))
	return id, p != nil && slices.Contains(p.Replicas, broker)
}
