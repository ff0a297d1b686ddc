package doctor

// This file fills the model of the cluster from the responses that the probe has collected. The leader's description
// of the quorum and one broker's metadata say who should be at each address, and the response from that address says
// who is.

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/kafkalogs/timeline"
	"github.com/quorate/quorate/kafka/records"
)

// replicaState is what a leader reports about one voter or observer.
type replicaState = kmsg.DescribeQuorumResponseTopicPartitionReplicaState

// silence returns how long ago a replica last fetched, by the leader's clock.
func silence(q *kmsg.DescribeQuorumResponseTopicPartition, v replicaState) time.Duration {
	return age(q, v.LastFetchTimestamp)
}

// age returns how long ago a time on the leader's clock is. The latest fetch of a voter stands for the leader's
// present.
func age(q *kmsg.DescribeQuorumResponseTopicPartition, millis int64) time.Duration {
	var now int64
	for _, w := range q.CurrentVoters {
		now = max(now, w.LastFetchTimestamp)
	}
	return time.Duration(now-millis) * time.Millisecond
}

// fetches reports whether a replica leads, or has fetched recently.
func fetches(q *kmsg.DescribeQuorumResponseTopicPartition, v replicaState) bool {
	return v.ReplicaID == q.LeaderID || v.LogEndOffset >= 0 && silence(q, v) < patience
}

// rejected matches the errors that the probe's own credentials cause.
var rejected = regexp.MustCompile(`SASL|CLUSTER_AUTHORIZATION_FAILED|tls: `)

// addResponses fills the model from the live nodes. They take precedence over logs and files, which may be old.
func (r *Report) addResponses() {
	c := r.cluster
	c.live = r.Live
	if source := sourceOf(c.live); source != nil {
		c.addBrokers(source)
	}
	leader := leaderOf(c.live)
	if leader != nil {
		c.addQuorum(leader)
	}
	for i := range c.live {
		for id, address := range c.live[i].voters {
			c.node(id).controllerAt = append(c.node(id).controllerAt, address)
		}
		if len(c.voters) == 0 {
			c.voters = slices.Sorted(maps.Keys(c.live[i].voters))
		}
	}
	for i := range c.live {
		c.addListener(&c.live[i])
	}
	if len(c.voters) == 0 { // the brokers of a static quorum know its voters
		for _, n := range c.members() {
			for id, address := range parseVoters(n.setting(votersKey)) {
				c.voters, c.node(id).controllerAt = append(c.voters, id), append(c.node(id).controllerAt, address)
			}
		}
		c.voters = slices.Compact(slices.Sorted(slices.Values(c.voters)))
		for i := range c.live {
			if c.live[i].broker == nil {
				c.addListener(&c.live[i])
			}
		}
	}
	if leader != nil {
		return
	}
	// No leader has answered. Say which input would tell more.
	c.leader = -1
	c.leaderless = slices.ContainsFunc(c.live, func(l Response) bool { return l.answered && (l.broker == nil || !l.broker.forwards) })
	need := "the controller listeners' addresses of all voters, and -command-config if they use TLS or SASL"
	if slices.ContainsFunc(c.live, func(l Response) bool { return rejected.MatchString(l.Text) }) {
		need = "a -command-config or -controller-config with certificates and a login that the controllers accept, for a principal in their super.users"
	} else if !slices.ContainsFunc(c.live, func(l Response) bool { return l.answered || l.broker == nil }) {
		need = "the address of a running broker's listener, and -command-config if it uses TLS or SASL"
	}
	r.Bring = append(r.Bring, need)
}

// addQuorum fills the model from a leader's description of the quorum.
func (c *cluster) addQuorum(leader *Response) {
	q := leader.quorum
	c.asked, c.leaderless = true, false
	c.leader, c.epoch, c.voters = q.LeaderID, q.LeaderEpoch, nil
	describe := func(role string, v replicaState) {
		n := c.node(v.ReplicaID)
		if n.fetches && !fetches(q, v) { // an earlier disk or process with the same id
			return
		}
		n.fetches = fetches(q, v)
		if n.fetches {
			n.behind, n.lag = evidence{}, max(0, q.HighWatermark-v.LogEndOffset)
			if since := age(q, v.LastCaughtUpTimestamp); n.lag > 0 && v.LastCaughtUpTimestamp > 0 && since >= patience {
				text := fmt.Sprintf("%s %d is %s behind, and last caught up %s ago", role, n.id, count(int(n.lag), "record"), since.Round(time.Second))
				n.lagging = evidence{File: leader.Address, Text: text}
			}
			return
		}
		n.behind = evidence{File: leader.Address, Text: fmt.Sprintf("%s %d has not fetched in epoch %d", role, n.id, q.LeaderEpoch)}
		if v.LastFetchTimestamp > 0 {
			n.behind.Text = fmt.Sprintf("%s %d last fetched %s ago", role, n.id, silence(q, v).Round(time.Second))
		}
	}
	for _, v := range q.CurrentVoters {
		c.voters = append(c.voters, v.ReplicaID)
		describe("voter", v)
	}
	slices.Sort(c.voters)
	for _, o := range q.Observers {
		n := c.node(o.ReplicaID)
		if i := slices.IndexFunc(q.CurrentVoters, func(v replicaState) bool { return v.ReplicaID == n.id }); i < 0 {
			describe("observer", o)
			// Without a broker's answer, an observer may be a broker or a controller that does not vote.
			n.broker = n.broker || !c.askedBrokers && n.fetches && n.log == nil && n.config == nil && c.partitions == nil
		} else if !n.fetches && fetches(q, o) {
			n.replaced = true
			n.behind.Text += fmt.Sprintf("; its directory id is %s, but an observer with the same node id has %s",
				records.UUID(q.CurrentVoters[i].ReplicaDirectoryID), records.UUID(o.ReplicaDirectoryID))
		}
	}
}

// addBrokers fills the model from a broker's metadata.
func (c *cluster) addBrokers(source *Response) {
	v := source.broker
	c.askedBrokers = true
	if l := v.listing; l != nil {
		c.addListing(l, source.Address)
	}
	for _, brokers := range []map[int32]string{v.unfenced, v.fenced} {
		for id, address := range brokers {
			n := c.node(id)
			n.broker, n.unregistered, n.brokerAt = true, false, append(n.brokerAt, address)
			if !slices.Contains(n.advertised, address) {
				n.advertised, n.advertisedBy = []string{address}, evidence{File: source.Address}
			}
		}
	}
	for _, n := range c.nodes {
		if n.broker {
			n.fenced = v.unfenced[n.id] == ""
			unlisted := v.listsFenced && n.fenced && v.fenced[n.id] == ""
			n.unregistered = n.unregistered || unlisted && (c.hasReplicas(n.id) || n.hasLeft())
			n.registration = evidence{File: source.Address, Text: registrationText(n)}
		}
	}
}

func (c *cluster) hasReplicas(id int32) bool {
	return c.partitions != nil && c.partitions.replicas[id] > 0
}

// addListing fills the model from the partitions that a broker lists. It keeps those of the files if some may be hidden.
func (c *cluster) addListing(l *listing, address string) {
	if l.hidden != "" && c.partitions != nil {
		return
	}
	c.partitions = newPartitions(address)
	c.partitions.hidden = l.hidden
	for _, topic := range slices.Sorted(maps.Keys(l.topics)) {
		minISR, _ := strconv.Atoi(l.settings[topic][minISRKey])
		for _, p := range l.topics[topic] {
			c.partitions.add(topic, p, minISR)
			for _, id := range p.Replicas {
				c.node(id).broker = true
			}
		}
	}
	if len(l.settings) > 0 { // these include the defaults
		c.limits = nil
	}
	for _, topic := range slices.Sorted(maps.Keys(l.settings)) {
		if value, found := l.settings[topic][timeline.TopicMessageLimit]; found {
			c.addLimit(true, topic, timeline.TopicMessageLimit, value, evidence{File: address})
		}
	}
}

// addListener applies the response from one address to each node that has the address. If another node has answered
// there, that is recorded in the node's visits, and the response changes nothing else about it.
func (c *cluster) addListener(r *Response) {
	view := &brokerView{}
	if source := sourceOf(c.live); source != nil {
		view = source.broker
	}
	for _, n := range c.nodes {
		stranger := r.stranger(n.id, view)
		if r.answered {
			c.addVisit(n, r, view, stranger)
		}
		switch isBroker := r.broker != nil; {
		case stranger != "":
		case !isBroker && slices.Contains(n.controllerAt, r.Address):
			n.addControllerResponse(r)
		case !isBroker || !slices.Contains(n.brokerAt, r.Address): // the address is not this node's
		case r.answered:
			n.addBrokerResponse(r, view)
		case n.showsBrokerFailure(r, view):
			n.brokerSilent, n.hangs = r.evidence(), r.hangs
		}
	}
}

// addVisit records who has answered, if the cluster itself lists the address for the node: as that of a voter, or of an
// unfenced broker.
func (c *cluster) addVisit(n *node, r *Response, view *brokerView, stranger string) {
	leader := leaderOf(c.live)
	found := visit{address: r.Address, role: "voter", confirmed: slices.Contains(r.responders, n.id), stranger: stranger}
	switch {
	case r.broker == nil && leader != nil && c.votes(n) && leader.voters[n.id] == r.Address:
		n.visits = append(n.visits, found)
	case r.broker != nil && view.unfenced[n.id] == r.Address:
		found.role = "broker"
		found.confirmed = found.confirmed || r.broker.offsets.served > 0 // only a leader has offsets
		n.visits = append(n.visits, found)
		if stranger == "" {
			n.offsets = r.broker.offsets
		}
	}
}

// addControllerResponse records whether the node's controller listener answers, waits as a standby, or is silent.
func (n *node) addControllerResponse(r *Response) {
	n.answers = n.answers || r.answered
	if r.answered || r.silent { // either outdates the log
		n.standby = evidence{}
	}
	if r.standby != "" {
		n.standby = evidence{File: r.Address, Text: r.standby}
	}
	if r.closesLogin {
		n.closesLogin = r.evidence()
	}
	if r.silent {
		n.controllerSilent, n.hangs = r.evidence(), r.hangs
	}
}

// addBrokerResponse records what a broker has reported about its settings, topics and directories.
func (n *node) addBrokerResponse(r *Response, view *brokerView) {
	own := r.broker
	n.answers, n.settings, n.usesZooKeeper = true, own.settings, own.usesZooKeeper
	if view.unfenced[n.id] == r.Address {
		n.brokerAnswers, n.topics, n.sizes = true, own.topics, own.sizes
	}
	if n.fenced && !own.forwards {
		n.behind = r.evidence()
	}
	if own.dirsHang {
		n.dirsSilent = evidence{File: r.Address, Text: "DescribeLogDirs timed out"}
	}
	for _, dir := range slices.Sorted(maps.Keys(own.failedDirs)) {
		n.failedDirs = append(n.failedDirs, located{dir, evidence{File: r.Address, Text: dir + ": " + own.failedDirs[dir]}})
	}
}

// showsBrokerFailure reports whether the lack of an answer is the broker's fault, and not that of the probe's protocol or login.
func (n *node) showsBrokerFailure(r *Response, view *brokerView) bool {
	if view.unfenced[n.id] == r.Address || view.fenced[n.id] == r.Address {
		return true // another broker has advertised the address to the same protocol and login
	}
	return view.unfenced[n.id] == "" && (r.silent || r.dropped && slices.Contains(n.plainAt, r.Address))
}
