package timeline

// This file tracks the last that the logs say about each broker, and about the cluster.

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// ConditionKind is the kind of a [Condition].
type ConditionKind uint8

// Kinds of conditions.
const (
	// Fenced is set while broker Node is fenced, and Unregistered once it is removed.
	Fenced ConditionKind = iota + 1
	Unregistered
	// SessionExpired is set each time that the controller fences broker Node because its heartbeats ceased.
	SessionExpired
	// FailedDirectory is set if broker Node has taken the log directory Name offline.
	FailedDirectory
	// Stray is set if broker Node has set the partition Name aside because it does not know its topic.
	Stray
	// Emptied is set if broker Node leads the existing partition Name with a log that it created or cut short while starting.
	// A leader epoch below 2 shows that the partition had no leader before.
	Emptied
	// FetchFails is set each time that broker Node fails to fetch from the broker whose id is Name.
	FetchFails
	// Disconnected is set each time that Node loses its connection to the controller whose id is Name.
	Disconnected
	// TopicMissing is set while the internal topic Name cannot be created. Node is -1.
	TopicMissing
	// TopicRequested is set each time that a broker asks for the creation of the internal topic Name. Node is -1.
	TopicRequested
	// MigrationWaits is set while the migration from ZooKeeper waits for nodes. Node is -1.
	MigrationWaits
	// Unnamed is set if broker Node has set the partition Name aside because its directory has no topic id, and does not
	// fetch the partition from another broker.
	Unnamed

	// These are set if broker Node has started with the partition Name in that state, and has not fetched it since.
	created  // it had no log, and has not led either
	cut      // its log was cut short
	orphaned // it had an index without a segment, although retention had deleted none
)

// Condition is the last that the logs say about one aspect of a broker or of the cluster.
type Condition struct {
	Kind ConditionKind
	Node int32
	Name string
	// Set is false if the last line cleared the condition.
	Set bool
	// Evidence is the line that set or cleared the condition. Count is the number of lines that have set it since
	// then, and Last the time of the last one.
	Evidence diagnosis.Evidence
	Count    int
	Last     time.Time
}

type conditionKey struct {
	kind ConditionKind
	node int32
	name string
}

type condition struct {
	set   bool
	first logline.Entry
	last  int64
	count int
	// epoch is that of the active controller that logged the last line, or 0 if another node did.
	epoch int32
}

// maxConditions bounds the memory for partitions.
const maxConditions = 100_000

// linePattern matches the lines that have one of its parts, if it lists any. Searching a long line for a part is much
// faster than a regular expression that spans it.
type linePattern struct {
	*regexp.Regexp
	parts []string
}

func like(pattern string, parts ...string) *linePattern {
	return &linePattern{regexp.MustCompile(pattern), parts}
}

// find returns the groups of a match, or nil.
func (p *linePattern) find(text string) []string {
	if len(p.parts) > 0 && !containsAny(text, p.parts...) {
		return nil
	}
	return p.FindStringSubmatch(text)
}

// beforeDigits returns a text followed by each of some digits.
func beforeDigits(text, digits string) (all []string) {
	for _, digit := range digits {
		all = append(all, text+string(digit))
	}
	return all
}

var withLeader = beforeDigits("Current leader is ", "0123456789")

// internalTopic matches the topics that brokers create for themselves. Any client may ask for other names with "__".
const internalTopic = `(?P<name>__(?:consumer_offsets|transaction_state|share_group_state|remote_log_metadata))\b`

var kraftdBroker = like(`\bbroker=(?P<node>\d+)`)

// conditionLines recognize lines by their first words. A group named node or name gives that field of the condition.
// Without the first, the node is the one that logged the line.
var conditionLines = []struct {
	start string
	rest  *linePattern
	kind  ConditionKind
	set   bool
}{
	{"Fencing broker ", like(`^(?P<node>\d+) `), SessionExpired, true},
	{"Fencing broker ", like(`^(?P<node>\d+) `), Fenced, true},
	{"Replayed ", like(`^(?:initial )?(?:RegisterBroker|BrokerRegistrationChange)Record.*?(?:brokerId=|for broker )(?P<node>\d+)`, "fenced=true", "fenced=1"), Fenced, true},
	{"Replayed ", like(`^(?:initial )?(?:RegisterBroker|BrokerRegistrationChange)Record.*?(?:brokerId=|for broker )(?P<node>\d+)`, "fenced=false", "fenced=-1"), Fenced, false},
	{"Replayed FenceBrokerRecord", like(`^ modifying the registration for broker (?P<node>\d+)`), Fenced, true},
	{"Replayed UnfenceBrokerRecord", like(`^ modifying the registration for broker (?P<node>\d+)`), Fenced, false},
	{"Replayed UnregisterBrokerRecord", like(`^\(brokerId=(?P<node>\d+)`), Unregistered, true},
	{"Replayed initial RegisterBrokerRecord for broker ", like(`^(?P<node>\d+)`), Unregistered, false},
	{"The request from broker ", like(`^(?P<node>\d+) to unfence has been granted`), Fenced, false},
	{"The broker has been unfenced", nil, Fenced, false},
	{"fencing a broker ", kraftdBroker, SessionExpired, true},
	{"fencing a broker ", kraftdBroker, Fenced, true},
	{"fenced a broker ", kraftdBroker, Fenced, true},
	{"registered a broker ", kraftdBroker, Fenced, true},
	{"unfenced a broker ", kraftdBroker, Fenced, false},
	{"handled an administrative request ", like(`^broker=(?P<node>\d+) .*request=UnregisterBroker`), Unregistered, true},
	{"registered a broker ", kraftdBroker, Unregistered, false},

	{"Stopping serving logs in dir ", like(`^(?P<name>.+)`), FailedDirectory, true},
	{"[ReplicaManager broker=", like(`^(?P<node>\d+)\] Stopping serving replicas in dir (?P<name>.+?)(?: with uuid .*)?$`), FailedDirectory, true},
	{"Found stray log dir ", like(`^.*?dir=.*?(?P<name>[^/\\,]+),.*does not exist in the metadata image`), Stray, true},
	{"The topicId does not exist in ", like(`^.*?dir=.*?(?P<name>[^/\\,]+),`), Unnamed, true},
	{"Follower ", like(`^(?P<name>\S+) starts at `, withLeader...), Unnamed, false},
	{"Created log for partition ", like(`^(?P<name>\S+) in `), created, true},
	{"[LogLoader partition=", like(`^(?P<name>[^,]+),`, "] Corruption found in segment"), cut, true},
	{"[LogLoader partition=", like(`^(?P<name>[^,]+),`, "] Found an orphaned index file"), orphaned, true},
	{"Completed load of Log(", like(`^dir=.*?(?P<name>[^/\\,]+),`, beforeDigits(" logStartOffset=", "123456789")...), orphaned, false},
	{"Leader ", like(`^(?P<name>\S+) with topic id \S+ starts at leader epoch (?:[2-9]|\d\d)`), Emptied, true},
	{"Leader ", like(`^(?P<name>\S+) with topic id `), created, false},
	{"Follower ", like(`^(?P<name>\S+) starts at `, withLeader...), Emptied, false},
	{"[ReplicaFetcher ", like(`^replicaId=(?P<node>\d+), leaderId=(?P<name>\d+),[^\]]*\] (?:Connection to node|Error connecting to|Error in response for fetch)`), FetchFails, true},
	{"Node ", like(`^(?P<name>-?\d+) disconnected`), Disconnected, true},

	{"Auto topic creation failed for ", like(`^` + internalTopic + ` with error '?INVALID_`), TopicMissing, true},
	{"Sent auto-creation request for ", like(`^\w*[(\[]` + internalTopic), TopicRequested, true},
	{"CreateTopics result(s): ", like(`^CreatableTopic\(name='`+internalTopic+`'`, "): INVALID_"), TopicMissing, true},
	{"Replayed TopicRecord for topic ", like(`^` + internalTopic + ` `), TopicMissing, false},
	{"Created log for partition ", like(`^` + internalTopic + `-\d`), TopicMissing, false},

	{"No brokers are ", like(`waiting for brokers to register`), MigrationWaits, true},
	{"Still waiting for ", like(`^(?:ZK brokers|all controller nodes)`), MigrationWaits, true},
	{"Zk brokers are registered and ready for migration", nil, MigrationWaits, false},
	{"Starting ZK migration", nil, MigrationWaits, false},
	{"Completed migration of metadata", nil, MigrationWaits, false},
	{"Controller Quorum is ready for Zk to KRaft migration", nil, MigrationWaits, false},
}

// condition records the conditions that an entry sets or clears.
func (t *Builder) condition(l *logline.Entry) {
	for i := range conditionLines {
		p := &conditionLines[i]
		if !strings.HasPrefix(l.Text, p.start) || p.kind == Disconnected && l.Context != "RaftManager" && !strings.Contains(l.Context, "ControllerChannelManager") {
			continue
		}
		key := conditionKey{kind: p.kind, node: l.Node}
		if p.kind == TopicMissing || p.kind == TopicRequested || p.kind == MigrationWaits {
			key.node = topicRequester(p.kind, p.set, l)
		}
		if p.rest != nil {
			groups := p.rest.find(l.Text[len(p.start):min(len(l.Text), 4*logline.Longest)])
			if groups == nil {
				continue
			}
			if at := p.rest.SubexpIndex("node"); at > 0 {
				id, _ := strconv.ParseInt(groups[at], 10, 32)
				key.node = int32(id)
			}
			if at := p.rest.SubexpIndex("name"); at > 0 {
				key.name = logline.Shorten(groups[at])
			}
		}
		if n := t.nodes[key.node]; p.kind == created && p.set && n != nil && n.state.ready > 0 {
			continue // a broker that runs creates only new partitions
		}
		if p.kind != Emptied || t.endLoading(key, l) && p.set {
			t.setCondition(key, p.set, l)
		}
	}
}

// endLoading clears the conditions with which a broker loaded a partition, and reports whether there was one.
func (t *Builder) endLoading(key conditionKey, l *logline.Entry) (found bool) {
	for key.kind = created; key.kind <= orphaned; key.kind++ {
		found = found || t.conditions[key] != nil
		t.setCondition(key, false, l)
	}
	return found
}

// setCondition records a line, unless a later one is already known.
func (t *Builder) setCondition(key conditionKey, set bool, l *logline.Entry) {
	c, pause := t.conditions[key], maxPause
	if key.kind == Disconnected || key.kind == FetchFails { // these are retried at once
		pause = int64(repeatGap)
	}
	var epoch int32
	if n := t.nodes[l.Node]; n != nil && l.Context == "QuorumController" {
		epoch = n.active
	}
	ofNewRequester := c != nil && key.kind.isOfTopic() && t.startedBetween(key.node, c.first.When, l.When)
	continues := c != nil && l.When-c.last < pause && !t.restarted(key.node, c.last) && !ofNewRequester
	switch {
	case c != nil && l.When < c.last:
	case !set && key.kind >= Unnamed:
		delete(t.conditions, key)
	case c != nil && c.set == set && (continues || key.kind == Fenced):
		if l.When > c.last || l.File == c.first.File { // otherwise another file has the same line
			c.count, c.last, c.epoch = c.count+1, l.When, epoch
		}
	case c != nil || len(t.conditions) < maxConditions:
		c = &condition{set: set, first: l.Place(), last: l.When, count: 1, epoch: epoch}
		c.first.Text = l.Text
		if key.kind == TopicMissing && strings.HasPrefix(l.Text, "CreateTopics") { // the error is at the end
			c.first.Text = key.name + l.Text[strings.Index(l.Text, "): INVALID_")+1:]
		}
		c.first.Text = logline.Shorten(c.first.Text)
		if key.kind == created {
			c.first.Text = ""
		}
		t.conditions[key] = c
	}
}

// neverCommitted reports whether a controller logged the condition after another was elected. A leader that wakes from a
// pause finds all sessions expired, and logs its records before it learns that it cannot commit them.
func (c *condition) neverCommitted(elections []Election) bool {
	return c.epoch > 0 && slices.ContainsFunc(elections, func(e Election) bool {
		return e.Leader >= 0 && e.Epoch > c.epoch && e.Led.Before(logline.Moment(c.first.When))
	})
}

// conditionsAtEnd returns the conditions in a fixed order. It omits those that a restart of their broker has ended.
func (t *Builder) conditionsAtEnd(elections []Election) (all []Condition) {
	for key, c := range t.conditions {
		if key.kind == Fenced && c.set && c.neverCommitted(elections) {
			continue
		}
		if key.kind.isOfTopic() && t.requestsEnded(key, c) {
			continue
		}
		n := t.nodes[key.node]
		ofProcess := key.kind == FailedDirectory || key.kind == FetchFails || key.kind == Disconnected || key.kind == SessionExpired || key.kind == Stray || key.kind == Unnamed || key.kind == Emptied
		if key.kind >= created || ofProcess && n != nil && n.started > c.last {
			continue
		}
		all = append(all, Condition{Kind: key.kind, Node: key.node, Name: key.name, Set: c.set, Evidence: evidenceOf(&c.first, c.first.Text), Count: c.count, Last: logline.Moment(c.last)})
	}
	all = mergeRequesters(all)
	slices.SortFunc(all, func(a, b Condition) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Name, b.Name))
	})
	return all
}
