package doctor

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/internal/timeline"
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
	// asked is set if a leader has described the quorum, and askedBrokers if a broker has described the cluster.
	asked, askedBrokers bool

	// failures sums up the ongoing failures to connect, by node and peer.
	failures map[[2]int32]timeline.Symptom

	logs   *timeline.Timeline
	copies *metadatalog.Report // nil without a metadata log
	survey *recovery.Survey    // nil if the copies could not be compared
	// unreadSegments counts the segments of partitions that were not validated.
	unreadSegments int
	// invalidOwners are the meta.properties files that Kafka would reject.
	invalidOwners []owner
	// names holds the name in reports of each directory's path.
	names   map[string]string
	configs []*configuration
	live    []Response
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

	// registration shows whether the broker is fenced. unregistered is set if it was removed.
	registration         evidence
	fenced, unregistered bool
	// expired describes the latest run of expired sessions, and fetchFailures its failures to fetch from other brokers.
	expired       timeline.Condition
	fetchFailures []timeline.Condition
	// failedDirs, strays and lost describe its log directories and their partitions.
	failedDirs, strays, lost []located
	// damaged are the invalid segments of partitions that it leads or that have no leader, and damagedFollowers the others.
	damaged, damagedFollowers []located

	// answers is set if the node responded to the probe. The evidence is for a listener that did not.
	answers                        bool
	controllerSilent, brokerSilent evidence
	// fetches is set if the leader reports that the node leads or fetches. Otherwise behind is what the leader reports.
	fetches bool
	behind  evidence
	// replaced is set if the node fetches with a directory id that differs from the voter's.
	replaced bool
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
	idle := n.fenced && c.partitions != nil && c.partitions.total > 0 && c.partitions.replicas[n.id] == 0 && (n.log == nil || n.log.Stopped)
	return n.broker && !n.unregistered && !idle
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

// partitions summarizes the partitions in the metadata.
type partitions struct {
	source string
	total  int
	topics map[string]bool
	// replicas counts the replicas on each broker, and outOfSync those that are not in sync.
	replicas, outOfSync map[int32]int
	// offline have no leader, and belowMin fewer in-sync replicas than min.insync.replicas.
	offline, belowMin affected
}

// affected counts partitions by topic, and lists the brokers that they lack.
type affected struct {
	total  int
	topics map[string]int
	lack   map[int32]bool
}

func newPartitions(source string) *partitions {
	return &partitions{source: source, topics: map[string]bool{}, replicas: map[int32]int{}, outOfSync: map[int32]int{}}
}

// add counts a partition. Replicas that a reassignment is still adding must be left out.
func (p *partitions) add(topic string, leader int32, replicas, isr []int32, minISR int) {
	p.total, p.topics[topic] = p.total+1, true
	var to *affected
	if leader < 0 {
		to = &p.offline
	} else if len(isr) < min(minISR, len(replicas)) {
		to = &p.belowMin
	}
	if to != nil {
		if to.total++; to.topics == nil {
			to.topics, to.lack = map[string]int{}, map[int32]bool{}
		}
		to.topics[topic]++
	}
	for _, id := range replicas {
		if p.replicas[id]++; leader >= 0 && slices.Contains(isr, id) {
			continue
		}
		if p.outOfSync[id]++; to != nil {
			to.lack[id] = true
		}
	}
}
