package timeline

// This file collects the metadata that Kafka's controllers log while they replay records.

import (
	"net"
	"regexp"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// Replayed is the part of the metadata that one of Kafka's controllers logs at INFO while it replays records.
type Replayed struct {
	// Assignments holds the partitions by topic id and number. Kafka does not log a reassignment that ends at once, so
	// they may have replicas that were removed.
	Assignments map[string]map[int32]*Assignment
	// Settings holds the dynamic settings, with their values as the text of the evidence.
	Settings map[Setting]diagnosis.Evidence
	// Advertised holds the addresses in each broker's latest registration.
	Advertised map[int32]Advertised

	size int   // of Assignments
	when int64 // of the last record
}

// Assignment lists the replicas of a partition, and those that a reassignment adds and removes.
type Assignment struct {
	Topic                      string
	Replicas, Adding, Removing []int32
	Evidence                   diagnosis.Evidence
}

// Setting identifies a dynamic setting. Kind is TOPIC or BROKER, and the default of all brokers has no Resource.
type Setting struct{ Kind, Resource, Key string }

// Advertised lists the addresses of a broker's listeners.
type Advertised struct {
	Addresses []string
	Evidence  diagnosis.Evidence
}

var (
	replayedSetting = regexp.MustCompile(`^ConfigRecord for ConfigResource\(type=(\w+), name='([^']*)'\) which (?:removed configuration (\S+)|set configuration (\S+) to (.*))`)
	brokerEndpoint  = regexp.MustCompile(`host='([^']*)', port=(\d+)`)
)

// replay applies the record that an entry begins to describe with "Replayed".
func (r *Replayed) replay(l *logline.Entry) {
	if r.Assignments == nil {
		r.Assignments, r.Settings, r.Advertised = map[string]map[int32]*Assignment{}, map[Setting]diagnosis.Evidence{}, map[int32]Advertised{}
	}
	r.when = l.When
	text := strings.TrimPrefix(l.Text, "Replayed ")
	word := func(mark string) string {
		_, rest, _ := strings.Cut(text, mark)
		return strings.Clone(rest[:strings.IndexAny(rest+" ", " ,")])
	}
	switch {
	case strings.HasPrefix(text, "PartitionRecord for "):
		name, id := word(" partition "), word(" topic ID ")
		at := strings.LastIndexByte(name, '-')
		number, err := strconv.ParseInt(name[at+1:], 10, 32)
		if err != nil || at < 0 || r.size >= maxConditions {
			return
		}
		if r.Assignments[id] == nil {
			r.Assignments[id] = map[int32]*Assignment{}
		}
		if r.Assignments[id][int32(number)] == nil {
			r.size++
		}
		a := &Assignment{Topic: name[:at]}
		r.Assignments[id][int32(number)] = a
		a.update(l)
	case strings.HasPrefix(text, "partition assignment change "):
		if a := r.Assignments[word("topicId=")][int32(logline.NumberAfter(text, "partitionId="))]; a != nil {
			a.update(l)
		}
	case strings.HasPrefix(text, "RemoveTopicRecord for "):
		id, name := strings.TrimSuffix(word(" with ID "), "."), word(" for topic ")
		r.size -= len(r.Assignments[id])
		delete(r.Assignments, id)
		delete(r.Settings, Setting{"TOPIC", name, TopicMessageLimit})
	case strings.HasPrefix(text, "ConfigRecord for "):
		m := replayedSetting.FindStringSubmatch(logline.Shorten(text))
		switch {
		case m == nil:
		case m[3] != "":
			delete(r.Settings, Setting{m[1], m[2], m[3]})
		case (m[4] == TopicMessageLimit || m[4] == BrokerMessageLimit) && len(r.Settings) < maxConditions:
			r.Settings[Setting{m[1], m[2], m[4]}] = evidenceOf(l, m[5])
		}
	case strings.Contains(text, "RegisterBrokerRecord(") && len(r.Advertised) < maxConditions:
		a := Advertised{Evidence: evidenceOf(l, "")}
		for _, m := range brokerEndpoint.FindAllStringSubmatch(text, -1) {
			a.Addresses = append(a.Addresses, net.JoinHostPort(m[1], m[2]))
		}
		r.Advertised[int32(logline.NumberAfter(text, "brokerId="))] = a
	}
}

// The only dynamic settings that are kept: the largest batch that a topic accepts, and its default.
const (
	TopicMessageLimit  = "max.message.bytes"
	BrokerMessageLimit = "message.max.bytes"
)

// update takes the lists that an entry has. A change prints the others as null.
func (a *Assignment) update(l *logline.Entry) {
	for mark, list := range map[string]*[]int32{"replicas=[": &a.Replicas, "addingReplicas=[": &a.Adding, "removingReplicas=[": &a.Removing} {
		if _, rest, found := strings.Cut(l.Text, mark); found {
			*list = logline.IDs(rest)
		}
	}
	a.Evidence = evidenceOf(l, "")
}
