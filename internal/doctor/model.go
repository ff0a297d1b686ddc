package doctor

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
	"github.com/quorate/quorate/traces/metadatalog"
)

type evidence = diagnosis.Evidence

// cluster is the model that all inputs fill: first the logs, then the files, then the live nodes. It holds facts, and
// no diagnosis. Evidence without a file means that there is none.
type cluster struct {
	// nodes holds the nodes by id. Lines whose node is unknown belong to -1.
	nodes map[int32]*node
	// voters are the ids of the latest voter set that any input shows. voterSet is the set in the metadata log.
	voters   []int32
	voterSet []metadatalog.Voter
	// leader is the leader's id, or -1. leaderless is set if an input shows that there is none.
	leader, epoch int32
	leaderless    bool
	// partitions is nil if no input has the metadata.
	partitions *partitions
	// loggedPartitions are the assignments that the leader has logged, without leaders and ISRs, or nil.
	loggedPartitions *partitions
	// asked is set if a leader has described the quorum, and askedBrokers if a broker has described the cluster.
	asked, askedBrokers bool

	// limits are the settings that bound the size of messages.
	limits []limit

	// failures sums up the ongoing failures to connect, by node and peer.
	failures map[[2]int32]timeline.Symptom

	logs   *timeline.Timeline
	copies *metadatalog.Report // nil without a metadata log
	survey *recovery.Survey    // nil if the copies could not be compared
	// unreadSegments counts the segments of partitions that were not validated.
	unreadSegments int
	// segmentBytes is how much of them may be read.
	segmentBytes int64
	// invalidOwners are the meta.properties files that Kafka would reject.
	invalidOwners []owner
	// names holds the name in reports of each directory's path.
	names   map[string]string
	configs []*configuration
	live    []Response
	// inspected are the TLS listeners that are not among live.
	inspected []tlsListener
	answers   []answer
	// pasted is set if the only input is one excerpt of the output of Kafka.
	pasted bool
	// examined is the time at which the logs were read.
	examined time.Time
}

// node is what is known about one node id.
type node struct {
	id     int32
	broker bool
	log    *timeline.NodeState // nil without a log
	config *configuration      // nil without a configuration
	// settings are those that the running node reports.
	settings map[string]string
	// controllerAt and brokerAt are the addresses of its listeners. plainAt are those that it registered as PLAINTEXT.
	controllerAt, brokerAt, plainAt []string

	// advertised are the broker addresses in its latest registration, which advertisedBy shows.
	advertised   []string
	advertisedBy evidence
	// registration shows whether the broker is fenced. unregistered is set if it was removed.
	registration         evidence
	fenced, unregistered bool
	// removal shows that it was unregistered.
	removal evidence
	// expired describes the latest run of expired sessions, and fetchFailures its failures to fetch from other brokers.
	expired       timeline.Condition
	fetchFailures []timeline.Condition
	// failedDirs, strays and lost describe its log directories and their partitions.
	failedDirs, strays, lost []located
	// unidentified are its partitions whose topic id is damaged, and unlabelled those of the metadata that lack its file.
	unidentified, unlabelled []located
	// floor shows that kraftd has lost records of the metadata log, and has not yet fetched them again.
	floor evidence
	// mayBeNew is set if that floor comes with an empty log, and with no trace of a repair.
	mayBeNew bool
	// damaged are the invalid segments of partitions that it leads or that have no leader, and damagedFollowers the others.
	damaged, damagedFollowers []located

	// topics are those that the running broker lists, without the ones that changed while it was asked.
	topics topicDigests
	// sizes are those of its partitions that are being moved, or nil.
	sizes map[partitionName]int64
	// answers is set if the node responded to the probe, and brokerAnswers if it did so at its advertised address.
	// The evidence is for a listener that did not.
	answers, brokerAnswers         bool
	controllerSilent, brokerSilent evidence
	// dirsSilent shows that the broker responds, but that a request for its log directories timed out.
	dirsSilent evidence
	// visits are the responses at its addresses in the voter set and as an unfenced broker. offsets are from the latter.
	visits  []visit
	offsets offsetReplies
	// usesZooKeeper is set for a broker that has not been migrated yet, and so has no metadata log.
	usesZooKeeper bool
	// hangs is set if a listener that did not respond has accepted the connection.
	hangs bool
	// fetches is set if the leader reports that the node leads or fetches. Otherwise behind is what the leader reports.
	fetches bool
	behind  evidence
	// lag counts the committed records that it lacks. lagging shows that it fetches, but has not caught up for long.
	lag     int64
	lagging evidence
	// standby is a running kraftd's own account of why it has no replica. Its text is that of the node.
	standby evidence
	// closesLogin shows that it has closed the probe's connection during a login, without refusing that.
	closesLogin evidence
	// replaced is set if the node fetches with a directory id that differs from the voter's.
	replaced bool
}

// visit is what the probe has found at an address of a node.
type visit struct {
	// role is "voter" or "broker".
	address, role string
	// confirmed is set if the node itself has answered. stranger names another that has, or is empty.
	confirmed bool
	stranger  string
}

// misrouted reports whether another node answers at a broker's advertised address.
func (n *node) misrouted() bool {
	return slices.ContainsFunc(n.visits, func(v visit) bool { return v.role == "broker" && v.stranger != "" })
}

// limit is a value of max.message.bytes, or of its default.
type limit struct {
	// topic is empty for a default. broker is -1, unless the default is that of one broker.
	topic  string
	broker int32
	value  string
	source evidence
}

// owner is evidence about a file of a node.
type owner struct {
	node int32
	evidence
}

// located is evidence about a directory or a partition.
type located struct {
	name string
	evidence
}

// node returns the node with an id, which it adds if necessary.
func (c *cluster) node(id int32) *node {
	if c.nodes[id] == nil {
		c.nodes[id] = &node{id: id}
	}
	return c.nodes[id]
}

// members returns the voters, the brokers and any other node that has a log, in order.
func (c *cluster) members() (all []*node) {
	for _, id := range c.voters {
		c.node(id)
	}
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		if n := c.nodes[id]; id >= 0 && (c.votes(n) || c.serves(n) || n.log != nil && !n.unregistered && !c.retired(n)) {
			all = append(all, n)
		}
	}
	return all
}

func (c *cluster) votes(n *node) bool { return slices.Contains(c.voters, n.id) }

// serves reports whether a node is a broker that the cluster needs. A fenced broker without replicas is not.
func (c *cluster) serves(n *node) bool {
	idle := n.fenced && c.partitions != nil && c.partitions.hidden == "" && c.partitions.total > 0 && c.partitions.replicas[n.id] == 0 && (n.log == nil || n.log.Stopped)
	return n.broker && !n.unregistered && !idle
}

// hasLeft reports whether a broker was once registered, and no log shows that it runs or has failed.
func (n *node) hasLeft() bool {
	return n.registration.File != "" && (n.log == nil || n.log.Stopped && !n.log.Failed)
}

// retired reports whether a node was shut down and has no part in the cluster.
func (c *cluster) retired(n *node) bool {
	return n.log.Stopped && len(c.voters) > 0 && !c.votes(n) && !c.serves(n)
}

func (c *cluster) brokers() []*node {
	return slices.DeleteFunc(c.members(), func(n *node) bool { return !c.serves(n) })
}

// setting returns a node's value of a setting, or "" if no input has it.
func (n *node) setting(key string) string {
	switch {
	case n.settings[key] != "":
		return n.settings[key]
	case n.log != nil && n.log.Settings[key] != "":
		return n.log.Settings[key]
	case n.config != nil:
		return n.config.value(key)
	}
	return ""
}

// sinceEnd returns how long before the end of the logs a time is. It is 0 if the logs have no times.
func (c *cluster) sinceEnd(t time.Time) time.Duration {
	if t.IsZero() {
		return 0
	}
	return c.logs.To.Sub(t)
}

// symptoms returns the symptoms that hold at the end of the logs and satisfy a condition.
func (c *cluster) symptoms(is func(*timeline.Symptom) bool) (list []*timeline.Symptom) {
	for i := range c.logs.Signs {
		if s := &c.logs.Signs[i]; s.Ongoing && s.Cause != diagnosis.Transient && is(s) {
			list = append(list, s)
		}
	}
	return list
}

// patience is how long a state must last if it also occurs while nodes start or elect a leader.
const patience = 8 * time.Second

func ids(nodes []*node) (all []int32) {
	for _, n := range nodes {
		all = append(all, n.id)
	}
	return all
}

// seenRunning reports whether a node's log shows that it started and took a role, or covers more than a moment.
func (n *node) seenRunning() bool {
	return n.log.Ready || n.log.Start.File != "" && n.log.Role != "" && n.log.Start.Line != n.log.Last.Line || n.log.Span >= patience
}

func registrationText(n *node) string {
	if n.fenced {
		return fmt.Sprintf("broker %d is fenced", n.id)
	}
	return fmt.Sprintf("broker %d is unfenced", n.id)
}

// continues reports whether a condition was set at least a number of times, and is due again after the logs end.
func (c *cluster) continues(k timeline.Condition, times int) bool {
	if !k.Set || k.Count < times {
		return false
	}
	// A repeating line has stopped once it misses two of its usual intervals.
	interval := k.Last.Sub(k.Evidence.At) / time.Duration(max(1, k.Count-1))
	return c.sinceEnd(k.Last) <= 2*interval+2*time.Second
}

// lasts reports whether a node's attempts to reach a peer have failed for longer than a start or an election takes, and
// fail until its log ends.
func (c *cluster) lasts(s *timeline.Symptom) bool {
	end := c.logs.To
	if n := c.nodes[s.Node]; n != nil && n.log != nil {
		end = n.log.Last.At
		if n.log.Kraftd { // it logs the failure once
			return c.sinceEnd(s.At) >= patience
		}
	}
	all := c.failures[[2]int32{s.Node, s.Peer}]
	span := all.Last.Sub(all.At)
	return all.Count > 1 && span >= patience && end.Sub(all.Last) <= 3*time.Second+span*3/2/time.Duration(all.Count-1)
}

// repeats reports whether a symptom is logged again and again until the logs end.
func (c *cluster) repeats(s *timeline.Symptom) bool {
	span := s.Last.Sub(s.At)
	return s.Count >= 4 && span >= patience && c.sinceEnd(s.Last) <= 2*time.Second+3*span/time.Duration(s.Count-1)
}

// maxExcerpt is the most entries in an input that counts as an excerpt, which someone chose for its errors.
const maxExcerpt = 300

func (c *cluster) excerpt() bool { return c.logs.Entries <= maxExcerpt }

// kafkaExcerpt reports whether the logs are an excerpt of Kafka's. The whole log of a kraftd is as short.
func (c *cluster) kafkaExcerpt() bool {
	return c.excerpt() && !slices.ContainsFunc(c.members(), func(n *node) bool { return n.log != nil && n.log.Kraftd })
}

// lastEvent returns the latest change of a broker's registration in the metadata log, and how long before the log's end
// it happened.
func (c *cluster) lastEvent(id int32) (what string, age time.Duration) {
	if c.copies == nil {
		return "", 0
	}
	for _, e := range slices.Backward(c.copies.Events) {
		if e.Broker == id {
			return e.What, time.Duration(c.copies.Ended-e.Time) * time.Millisecond
		}
	}
	return "", 0
}
