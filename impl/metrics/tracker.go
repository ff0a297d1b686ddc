// Package metrics reports a node's health: Prometheus metrics with the names of Kafka's raft-metrics, liveness and
// readiness.
//
// Read [Tracker] first. It is a node's [node.Observer] and a [prometheus.Collector], and holds the measurements.
// [Handler] serves them over HTTP.
//
// Metrics have the names that the JMX exporter gives them: commit-latency-avg in Kafka's raft-metrics group is
// kafka_server_raft_metrics_commit_latency_avg. Averages, maxima and rates cover Kafka's default window, which is
// the current and the previous 30-second sample.
package metrics

import (
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/figures"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/ssl"
)

// maxUncommitted limits the number of uncommitted appends whose commit latency is tracked. Further appends are not
// measured.
const maxUncommitted = 4096

// Tracker derives metrics from a node's states. It is safe for concurrent use.
type Tracker struct {
	self core.ReplicaKey
	now  func() time.Time

	waited, took prometheus.Summary // of decisions
	requests     requestMetrics

	mu          sync.Mutex
	began       time.Time           // approximately the start time of the process
	static      bool                // the voters are set in the configuration
	voters      int                 // guarded by mu
	voter       bool                // guarded by mu
	network     func() node.Network // nil if unknown; this and all following fields are guarded by mu
	figures     func() figures.Figures
	keys        map[string]*ssl.TLS
	notVoting   bool
	absence     node.Impairment // why no replica runs, if that is a repair or a shortage
	repairs     uint64
	moreRepairs func() uint64
	controllers uint64 // the number of leader changes seen
	state       node.State
	stepped     bool
	ended       time.Time  // the end of the last step
	uncommitted []appended // this leader's uncommitted appends, oldest first
	electing    time.Time  // the start of the current election, or zero if there is none

	commit, election  window // milliseconds
	appends, fetches  window // records
	busy, idle        window // seconds
	appended, fetched uint64 // records, ever
	elections         uint64
}

type appended struct {
	end core.Offset
	at  time.Time
}

// NewTracker returns a Tracker for a replica.
func NewTracker(self core.ReplicaKey, voters []node.Voter) *Tracker {
	t := &Tracker{self: self, began: time.Now(), static: len(voters) > 0, voters: len(voters), now: time.Now, requests: newRequestMetrics()}
	t.waited = eventTimes("EventQueueTimeMs", "Milliseconds that a controller operation waited in the queue.")
	t.took = eventTimes("EventQueueProcessingTimeMs", "Milliseconds to make a decision, without its commit.")
	for _, v := range voters {
		t.voter = t.voter || v.ID == self.ID
	}
	return t
}

var _ node.Observer = (*Tracker)(nil)

// Watch sets the source of the node's connection and replication figures.
func (t *Tracker) Watch(network func() node.Network) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.network = network
}

// WatchController sets the source of the controller's figures.
func (t *Tracker) WatchController(source func() figures.Figures) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.figures = source
}

// SetNotVoting sets whether the node is meant to be a voter, but is not one.
func (t *Tracker) SetNotVoting(is bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.notVoting = is
}

// SetImpaired records the impairment for which no replica runs. An empty text ends it.
func (t *Tracker) SetImpaired(i node.Impairment) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.absence = i
}

// WatchRepairs sets the source of a number of repairs, which adds to the calls of Repaired.
func (t *Tracker) WatchRepairs(count func() uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.moreRepairs = count
}

// Stepped implements [node.Observer].
func (t *Tracker) Stepped(began, ended time.Time, s node.State) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if set := s.VoterSet; set != nil && set.Dynamic() {
		v, ok := set.Find(t.self.ID)
		t.voters, t.voter = len(set.Voters), ok && v.Key == t.self
	}
	if s.Leader != core.NoReplica && (!t.stepped || s.Leader != t.state.Leader || s.Epoch != t.state.Epoch) {
		t.controllers++
	}
	if !t.stepped {
		t.stepped, t.state, t.ended = true, s, ended
		t.elect(began, s)
		return
	}
	t.idle.add(ended, began.Sub(t.ended).Seconds())
	t.busy.add(ended, ended.Sub(began).Seconds())
	t.elect(ended, s)
	t.grow(began, ended, s)
	t.state, t.ended = s, ended
}

// elect measures the time from when a replica first starts an election until it knows a leader. KafkaRaftClient
// likewise measures from becoming a candidate to becoming a leader or follower.
func (t *Tracker) elect(at time.Time, s node.State) {
	switch {
	case s.Role == core.Prospective || s.Role == core.Candidate:
		if t.electing.IsZero() {
			t.electing = at
		}
	case t.electing.IsZero():
	case s.Leader != core.NoReplica:
		t.election.add(at, float64(at.Sub(t.electing))/float64(time.Millisecond))
		t.elections++
		t.electing = time.Time{}
	}
}

// grow counts new records, and measures a leader's commit latency.
func (t *Tracker) grow(began, ended time.Time, s node.State) {
	if s.Role != core.Leader || s.Epoch != t.state.Epoch {
		t.uncommitted = t.uncommitted[:0]
	}
	if n := float64(s.LogEnd - t.state.LogEnd); n > 0 {
		switch {
		case s.Role == core.Leader:
			t.appends.add(ended, n)
			t.appended += uint64(n)
			if len(t.uncommitted) < maxUncommitted {
				t.uncommitted = append(t.uncommitted, appended{s.LogEnd, began})
			}
		case s.Role == core.Follower:
			t.fetches.add(ended, n)
			t.fetched += uint64(n)
		}
	}
	done := 0
	for done < len(t.uncommitted) && t.uncommitted[done].end <= s.HighWatermark {
		t.commit.add(ended, float64(ended.Sub(t.uncommitted[done].at))/float64(time.Millisecond))
		done++
	}
	if done > 0 {
		t.uncommitted = t.uncommitted[:copy(t.uncommitted, t.uncommitted[done:])]
	}
}

// Ready returns "" if the node is part of a working quorum, which means that it knows the leader of its epoch and
// the high watermark. Otherwise it returns the reason.
func (t *Tracker) Ready() (reason string) {
	w, _ := t.askNetwork()
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case !t.stepped:
		return "starts"
	case w.Trouble != "" && !strings.Contains(w.Trouble, w.Impairment):
		return "knows no leader, and " + w.Impairment + ". Also, " + w.Trouble
	case w.Trouble != "":
		return "knows no leader: " + w.Trouble
	case w.Stalls.Text != "":
		return "does not catch up: " + w.Stalls.Text
	case t.state.Leader == core.NoReplica:
		return "knows no leader"
	case t.state.HighWatermark < 0:
		return "does not know the high watermark yet"
	}
	return ""
}

// Alive returns "" if the node's event loop is running, which means that its last step is no older than limit.
// Otherwise it returns the reason. Every replica steps at least whenever one of its timers expires.
func (t *Tracker) Alive(limit time.Duration) (reason string) {
	reason = t.stuck(limit)
	if reason == "" {
		return ""
	}
	if w, _ := t.askNetwork(); w.Impairment != "" {
		reason += ": " + w.Impairment
	}
	return reason
}

func (t *Tracker) stuck(limit time.Duration) (reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch age := t.now().Sub(t.ended); {
	case !t.stepped:
		return "starts"
	case age > limit:
		return "has been stuck in one step for " + age.Round(time.Millisecond).String()
	}
	return ""
}

// stateName returns the current-state value in Kafka 4's terms (KafkaRaftMetrics). A leader that has resigned is
// unattached.
func (t *Tracker) stateName() string {
	voted := t.state.Voted.ID != core.NoReplica
	switch t.state.Role {
	case core.Leader:
		return "leader"
	case core.Candidate:
		return "candidate"
	case core.Prospective:
		if voted {
			return "prospective-voted"
		}
		return "prospective"
	case core.Follower:
		if !t.voter {
			return "observer"
		}
		return "follower"
	case core.Unattached:
		if voted {
			return "unattached-voted"
		}
	}
	return "unattached"
}

// vote returns the current-vote value. As in Kafka, leaders and candidates report themselves, and followers report
// no vote.
func (t *Tracker) vote() core.ReplicaKey {
	switch t.state.Role {
	case core.Leader, core.Candidate:
		return t.self
	case core.Unattached, core.Prospective:
		return t.state.Voted
	}
	return core.NoKey
}

// askNetwork returns the node's figures, if it is watched. The caller must not hold t.mu: the call waits for the node's
// loop, which needs that lock to finish a step.
func (t *Tracker) askNetwork() (w node.Network, watched bool) {
	t.mu.Lock()
	network := t.network
	t.mu.Unlock()
	if network == nil {
		return w, false
	}
	return network(), true
}
