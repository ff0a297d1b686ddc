package metadatalog

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/kafka/records"
)

// Registration is a controller or broker that is registered at the end of the log.
type Registration struct {
	Role string `json:"role"` // "controller" or "broker"
	ID   int32  `json:"id"`
	// State is "voter", "not a voter" or, if the voters are unknown, "registered" for a controller, and
	// "fenced" or "unfenced" for a broker.
	State string `json:"state"`
	// Min and Max are the range of metadata.version levels that the node supports, or 0 if it did not register
	// them.
	Min int16 `json:"minMetadataVersion"`
	Max int16 `json:"maxMetadataVersion"`
	// Offset is the offset of the registration, or the end offset of the snapshot that contains it.
	Offset int64 `json:"offset"`
	// BlocksUpgrade reports whether the node is fenced or not a voter, and supports a lower metadata.version than
	// all voters and unfenced brokers. With kraftd as the voters, a controller that has become a broker does not.
	BlocksUpgrade bool `json:"blocksUpgrade,omitempty"`
}

const metadataVersion = "metadata.version"

// kraftdFeature is a feature that only kraftd registers.
const kraftdFeature = "quorate.cluster.id"

func (j *validator) registerController(r *records.RegisterControllerRecord) {
	c := Registration{Role: "controller", ID: r.ControllerID, Offset: j.now.Offset}
	for _, f := range r.Features {
		if f.Name == metadataVersion {
			c.Min, c.Max = f.MinSupportedVersion, f.MaxSupportedVersion
		}
	}
	j.controllers[c.ID] = c
	j.isKraftd[c.ID] = slices.ContainsFunc(r.Features, func(f records.ControllerFeature) bool { return f.Name == kraftdFeature })
}

// replacedByBroker reports whether the voters disregard a controller's registration, because the node has since
// registered as a broker and is unfenced. Kafka's controllers never do.
func (j *validator) replacedByBroker(r Registration, voters []Voter) bool {
	hasKafka := slices.ContainsFunc(voters, func(v Voter) bool { return !j.isKraftd[v.ID] })
	b := j.brokers[r.ID]
	if r.Role != "controller" || hasKafka || b == nil {
		return false
	}
	return b.registered && !b.fenced && b.registration.Offset >= r.Offset
}

// listRegistrations fills in Report.Registrations.
func (j *validator) listRegistrations(voters []Voter) {
	all := slices.Collect(maps.Values(j.controllers))
	for i, c := range all {
		switch {
		case len(voters) == 0:
			all[i].State = "registered"
		case slices.ContainsFunc(voters, func(v Voter) bool { return v.ID == c.ID }):
			all[i].State = "voter"
		default:
			all[i].State = "not a voter"
		}
	}
	for _, b := range j.brokers {
		if b.registered {
			r := b.registration
			r.State = "unfenced"
			if b.fenced {
				r.State = "fenced"
			}
			all = append(all, r)
		}
	}
	absent := func(r Registration) bool { return r.State == "fenced" || r.State == "not a voter" }
	var reachable int16 // the highest level that all other nodes support
	for _, r := range all {
		if !absent(r) && r.Max > 0 {
			reachable = min(cmp.Or(reachable, r.Max), r.Max)
		}
	}
	// If all brokers are fenced, they have not all departed. The newest stands for those that will return.
	var newestBroker int16
	for _, r := range all {
		if r.Role == "broker" {
			newestBroker = max(newestBroker, r.Max)
		}
	}
	reachable = min(reachable, cmp.Or(newestBroker, reachable))
	for i, r := range all {
		if j.replacedByBroker(r, voters) {
			continue
		}
		all[i].BlocksUpgrade = absent(r) && r.Max > 0 && r.Max < reachable && j.features[metadataVersion] < reachable
	}
	slices.SortFunc(all, func(a, b Registration) int { return cmp.Or(cmp.Compare(b.Role, a.Role), cmp.Compare(a.ID, b.ID)) })
	j.report.Registrations = all
}

// ForeignDirectory is a log directory to which a broker's partitions were assigned although the broker never
// registered it. Controllers accept such assignments from a second process that uses the broker's id.
type ForeignDirectory struct {
	Broker    int32  `json:"broker"`
	Directory string `json:"directory"`
	// Topic, Partition and the offset describe the first assignment.
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	place
	// Times counts the assignments. LastOffset and LastTime describe the last assignment.
	Times      int   `json:"times"`
	LastOffset int64 `json:"lastOffset"`
	LastTime   int64 `json:"lastTime"`
}

// Text describes the assignments and their cause.
func (f *ForeignDirectory) Text() string {
	return fmt.Sprintf("at offset %d, %s-%d was assigned to the directory %s, which broker %d never registered (%s, last at offset %d): another process uses the id %[5]d",
		f.Offset, f.Topic, f.Partition, f.Directory, f.Broker, times(f.Times), f.LastOffset)
}

// noteDirectories records the foreign directories to which a change moves replicas.
func (j *validator) noteDirectories(p *partition, r *records.PartitionChangeRecord) {
	if r.Replicas != nil || j.blind {
		return
	}
	for i, dir := range r.Directories[:min(len(r.Directories), len(p.on.dirs), len(p.on.brokers))] {
		b := p.on.brokers[i]
		if reserved := binary.BigEndian.Uint64(dir[:8]) == 0; reserved || dir == p.on.dirs[i] || len(b.allDirs) == 0 || slices.Contains(b.allDirs, dir) {
			continue
		}
		p.foreign = true
		list := &j.report.ForeignDirectories
		at := slices.IndexFunc(*list, func(f ForeignDirectory) bool { return f.Broker == b.id && f.Directory == dir.String() })
		if at < 0 {
			at = len(*list)
			if at == maxListed {
				continue
			}
			*list = append(*list, ForeignDirectory{Broker: b.id, Directory: dir.String(), Topic: p.topic.name, Partition: p.index, place: j.now})
		}
		f := &(*list)[at]
		f.Times, f.LastOffset, f.LastTime = f.Times+1, j.now.Offset, j.now.Time
	}
}
