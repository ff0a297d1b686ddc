package core

// Commits are slow on a slow disk and over a long distance, but only distance calls for overlapping batches: a disk
// flushes them one after the other anyway. So while commits are slow, the leader times BeginQuorumEpoch requests,
// which a follower answers without touching its disk.

const (
	// distantFrom is the commit latency below which no voter counts as distant.
	distantFrom Ticks = 2
	// longTrip is the round trip from which a voter counts as distant, however slow its disk is.
	longTrip Ticks = 8
	// commitsPerProbe is the time between two measurements of the round trips, in commit latencies.
	commitsPerProbe = 32
	// latencySamples is the number of commits in each window of the minimum latency.
	latencySamples = 8
)

// minLatency is the least latency of the recent commits or read rounds. Load raises the mean, but seldom the minimum.
type minLatency struct {
	current, previous Ticks
	samples           int
}

func (m *minLatency) add(latency Ticks) {
	switch {
	case m.samples == 0:
		m.current, m.previous = latency, latency
	case m.samples%latencySamples == 0:
		m.current, m.previous = latency, m.current
	default:
		m.current = min(m.current, latency)
	}
	m.samples++
}

func (m *minLatency) get() Ticks { return min(m.current, m.previous) }

// Distant reports whether this is a leader whose recent commits all took at least two milliseconds, much of it on
// the network. It then overlaps batches, and pipelines fetches if [Config].FetchWindow allows.
func (r *Replica) Distant() bool { return r.role == Leader && r.lead.distant }

// CommitLatency returns the least time that a leader's recent commits have taken, or 0.
func (r *Replica) CommitLatency() Ticks {
	if r.role != Leader {
		return 0
	}
	return r.lead.latency.get()
}

// noteLatency records how long a commit took, and measures the round trips again if that is due.
func (r *Replica) noteLatency(took Ticks) {
	l := &r.lead
	l.latency.add(took)
	r.updateDistance()
	latency := l.latency.get()
	slow := latency >= distantFrom && l.latency.samples >= latencySamples // a few commits may be slow by chance
	if !slow || r.now < l.nextProbe {
		return
	}
	l.nextProbe = r.now + min(commitsPerProbe*latency, r.heartbeatPeriod())
	for i := range l.voters {
		l.voters[i].beginDue = i != r.self
	}
}

// noteTrip records how long a voter took to answer a BeginQuorumEpoch.
func (r *Replica) noteTrip(voter int, took Ticks) {
	v := &r.lead.voters[voter]
	// On a busy leader, responses often wait some ticks for the CPU. Only a much longer trip outweighs the quick ones at once.
	if took >= 2*longTrip {
		v.trip = minLatency{}
	}
	v.trip.add(took)
	r.updateDistance()
}

// updateDistance decides whether the leader is distant. It is not if a majority's round trips take less than half of
// a commit.
func (r *Replica) updateDistance() {
	l := &r.lead
	latency, tripsPerCommit := l.latency.get(), Ticks(2)
	if l.distant {
		tripsPerCommit = 3 // an overlapping batch may also wait for the previous flush, which must not reverse the decision
	}
	near := 0
	for i := range l.voters {
		v := &l.voters[i]
		shortTrip := v.trip.samples > 0 && v.trip.get() < longTrip && tripsPerCommit*v.trip.get() < latency
		if i == r.self || shortTrip {
			near++
		}
	}
	l.distant = latency >= distantFrom && near < majority(len(l.voters))
}
