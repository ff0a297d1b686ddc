package doctor

// This file fills the model from the data directories: the copies of the metadata log, the voters and brokers that
// they name, and the partitions. It runs after the logs are read, and keeps what they say where they may be newer.

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/traces/metadatalog"
)

// readMetadata fills the model from the data directories.
func (r *Report) readMetadata(files []bundle.File) {
	r.cluster.readOwners(files)
	m, err := metadatalog.CheckFiles(files)
	if err != nil {
		r.Unread = append(r.Unread, err.Error())
	}
	if m == nil {
		if i := slices.IndexFunc(files, func(f bundle.File) bool { return f.Named && metadatalog.IsDataFile(f.Name) }); i >= 0 && err == nil {
			r.Unread = append(r.Unread, files[i].Name+": pass the whole directory that contains this file")
		}
		return
	}
	c := r.cluster
	c.copies, r.Copies = m, m.Copies
	c.readFloors(files)
	clusters := map[string]bool{"": true}
	for _, own := range m.Copies {
		clusters[own.Cluster] = true
		if len(own.Voters) > 0 && (c.voterSet == nil || own.Name == m.Checked) {
			c.voterSet = own.Voters
		}
	}
	var voters []int32
	for _, v := range c.voterSet {
		voters, c.node(v.ID).controllerAt = append(voters, v.ID), append(c.node(v.ID).controllerAt, v.Address)
	}
	// The logs and the files may be of different times. The larger set leaves no voter unchecked.
	if len(voters) > len(c.voters) {
		c.voters = slices.Sorted(slices.Values(voters))
	}
	if len(clusters) > 2 { // the copies cannot be compared, and the property of membership says why
		return
	}
	r.Unread = append(r.Unread, m.Unread...)
	if err := c.surveyDirectories(files); err != nil {
		r.Unread = append(r.Unread, "the directories could not be compared: "+err.Error())
	}
	if c.partitions == nil && m.LeaderlessNow > 0 { // the survey cannot read compressed segments
		c.partitions = newPartitions(m.Checked)
		for topic, numbers := range m.Offline {
			for _, number := range numbers {
				c.partitions.add(topic, &records.PartitionRecord{PartitionID: number, Leader: -1}, 0)
			}
		}
	}
}

// readFloors records the copies whose quorum-state has a floor. The check of the copies reports a file that is invalid.
func (c *cluster) readFloors(files []bundle.File) {
	for _, f := range files {
		if filepath.Base(f.Name) != "quorum-state" || f.Size > maxConfiguration {
			continue
		}
		text, _ := os.ReadFile(f.Path)
		state, _, err := quorumstate.Decode(text)
		i := slices.IndexFunc(c.copies.Copies, func(own metadatalog.Copy) bool { return own.Name == filepath.Dir(f.Name) })
		if err == nil && i >= 0 && state.Floor != (quorumstate.Floor{}) {
			n := c.node(c.copies.Copies[i].Node)
			n.mayBeNew = c.copies.Copies[i].End == 0 && !slices.ContainsFunc(files, func(other bundle.File) bool {
				return filepath.Dir(other.Name) == filepath.Dir(f.Name) && strings.HasSuffix(other.Name, ".damaged")
			})
			n.floor = evidence{File: f.Name, Text: fmt.Sprintf("the file has a floor in epoch %d", state.Floor.Epoch)}
		}
	}
}

// ownerLine finds the node's id in a meta.properties that cannot be parsed.
var ownerLine = regexp.MustCompile(`(?m)^node\.id=(\d+)\r?$`)

// readOwners records each meta.properties that Kafka would reject, with the node that it still names, or -1.
func (c *cluster) readOwners(files []bundle.File) {
	for _, f := range files {
		if filepath.Base(f.Name) != metaprops.FileName || f.Size > maxConfiguration {
			continue
		}
		problem := "the file has no version, so Kafka ignores its node.id"
		if p, err := metaprops.Read(fs.OS{}, filepath.Dir(f.Path)); err != nil {
			problem = strings.TrimPrefix(err.Error(), f.Path+": ")
		} else if p.NodeID != metaprops.NoNode {
			continue
		}
		id := int64(-1)
		text, _ := os.ReadFile(f.Path) // the problem has the error
		if m := ownerLine.FindSubmatch(text); m != nil {
			id, _ = strconv.ParseInt(string(m[1]), 10, 32)
		}
		c.invalidOwners = append(c.invalidOwners, owner{int32(id), evidence{File: f.Name, Text: problem}})
	}
}

var topicIDLine = regexp.MustCompile(`(?m)^topic_id:\s*[\w-]{22}\s*$`)

// strayDir matches the directory of a partition that a broker has set aside.
var strayDir = regexp.MustCompile(`^(.+)-(\d+)\.\w+-stray$`)

// surveyDirectories compares the directories with the code of kraftd recover.
func (c *cluster) surveyDirectories(files []bundle.File) error {
	paths := map[string]string{}
	var logDirs []string
	strays := map[string]bool{} // directories with messages
	for _, f := range files {
		name, dir := filepath.Dir(f.Name), filepath.Dir(f.Path)
		paths[name], c.names[dir] = dir, name
		if filepath.Base(f.Name) == metaprops.FileName {
			logDirs = append(logDirs, dir)
		} else if f.Size > 0 && filepath.Ext(f.Name) == ".log" && strayDir.MatchString(filepath.Base(name)) {
			strays[dir] = true
		}
	}
	var dirs []string
	for _, own := range c.copies.Copies {
		if paths[own.Name] != "" && own.End > 0 {
			dirs = append(dirs, paths[own.Name])
		}
	}
	if len(dirs) == 0 {
		return nil
	}
	s, err := confirmedSurvey(dirs, logDirs)
	c.survey = s
	if err != nil || s.Metadata == nil || s.Metadata.Version() == 0 {
		return err
	}
	c.addImage(s.Metadata, c.names[s.Source])
	c.addLimits(s.Metadata, c.names[s.Source])
	for id := range c.partitions.replicas {
		if s.Metadata.Brokers[id] == nil {
			c.node(id).unregistered = true
		}
	}
	err = c.readSegments(files, s.Metadata)
	c.addMisplaced(s)
	for _, dir := range slices.Sorted(maps.Keys(strays)) {
		m := strayDir.FindStringSubmatch(filepath.Base(dir))
		owner, err := metaprops.Read(fs.OS{}, filepath.Dir(dir))
		if err == nil && m[1] != "__cluster_metadata" && s.Metadata.Topic(m[1]) == nil { // a partition of a known topic has moved
			n := c.node(owner.NodeID)
			n.strays = append(n.strays, located{m[1] + "-" + m[2], evidence{File: c.names[dir], Text: "this directory has messages of a topic that is not in the metadata"}})
		}
	}
	return err
}

// copyAt returns the copy that was read from a path.
func (c *cluster) copyAt(path string) metadatalog.Copy {
	return c.copies.Copies[slices.IndexFunc(c.copies.Copies, func(own metadatalog.Copy) bool { return own.Name == c.names[path] })]
}

// addImage fills the model from the metadata.
func (c *cluster) addImage(m *image.Image, source string) {
	for id, n := range c.nodes {
		if m.Brokers[id] == nil && n.hasLeft() && !c.loggedLater(n) {
			n.unregistered = true
		}
	}
	for id, b := range m.Brokers {
		n := c.node(id)
		n.advertised, n.advertisedBy = nil, evidence{File: source}
		for _, e := range b.EndPoints {
			const plaintext = 0
			address := net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port)))
			n.advertised = append(n.advertised, address)
			n.brokerAt = append(n.brokerAt, address)
			if e.SecurityProtocol == plaintext {
				n.plainAt = append(n.plainAt, address)
			}
		}
		n.broker = true
		if !c.loggedLater(n) {
			n.fenced, n.unregistered = b.Fenced, false
			n.registration = evidence{File: source, Text: registrationText(n)}
		}
	}
	c.addPartitions(m, source)
}

// addPartitions adds the partitions of the metadata, and for each running broker one directory that it no longer serves.
func (c *cluster) addPartitions(m *image.Image, source string) {
	c.partitions = newPartitions(source)
	const key = "min.insync.replicas"
	shared, _ := m.Config(configdef.Broker, "", key)
	failed := map[int32]bool{}
	for t := range m.Topics() {
		own, _ := m.Config(configdef.Topic, t.Name, key)
		for p := range m.PartitionsOf(t.TopicID) {
			minISR := 1
			if len(p.Isr) < len(p.Replicas) && p.Leader >= 0 {
				minISR, _ = records.ConfigInt(cmp.Or(own, shared, c.node(p.Leader).setting(key)))
			}
			c.partitions.add(t.Name, p, minISR)
			for i, dir := range p.Directories[:min(len(p.Directories), len(p.Replicas))] {
				id := p.Replicas[i]
				b, outOfSync := m.Brokers[id], p.Leader < 0 || !slices.Contains(p.Isr, id)
				if b != nil && !b.Fenced && !failed[id] && outOfSync && isOffline(dir, b.LogDirs) {
					failed[id] = true
					c.node(id).failedDirs = append(c.node(id).failedDirs, located{"", evidence{File: source,
						Text: fmt.Sprintf("%s-%d is in the directory %s, which broker %d does not serve", t.Name, p.PartitionID, dir, id)}})
				}
			}
		}
	}
}

// loggedLater reports whether the leader's log may know a later state of a broker than the copies of the metadata log.
// Only kraftd's times can be compared with those of records, as they have a zone.
func (c *cluster) loggedLater(n *node) bool {
	leader := c.nodes[c.leader]
	if leader == nil || leader.log == nil || !leader.log.Controller || n.registration.File == "" {
		return false
	}
	logged := n.registration.At
	if n.removal.At.After(logged) {
		logged = n.removal.At
	}
	inCopies := leader.log.Kraftd && !logged.IsZero() && time.UnixMilli(c.copies.Ended).After(logged)
	return !inCopies
}

// addLimits replaces the logged limits on the size of messages by those in the metadata.
func (c *cluster) addLimits(m *image.Image, source string) {
	c.limits = nil
	for r := range m.AllConfigs() {
		if r.Value != nil {
			c.addLimit(r.ResourceType == configdef.Topic, r.ResourceName, r.Name, *r.Value, evidence{File: source})
		}
	}
}

// isOffline is the opposite of Kafka's DirectoryId.isOnline.
func isOffline(dir records.UUID, online []records.UUID) bool {
	const lost = 2
	if reserved := binary.BigEndian.Uint64(dir[:8]) == 0; reserved {
		return binary.BigEndian.Uint64(dir[8:]) == lost
	}
	return len(online) > 0 && !slices.Contains(online, dir)
}

// inArchive reports whether name refers to a file inside an archive, which a suggested command could not open.
func inArchive(name string) bool {
	_, err := os.Stat(name)
	return err != nil
}
