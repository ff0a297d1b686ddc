package core

// Over a long distance, a leader may keep a voter's fetch parked although it has records to send. This concerns only voters
// that do not pipeline, such as Kafka's, and only the time of a response.
//
// Such a voter has one fetch per round trip, and a record waits for the next fetch. If the leader answers all voters at once,
// that wait is half a round trip on average. So it keeps a fetch in reserve while a majority gets the whole log without it,
// and uses it for the next record. For example, B and C are a round trip of 40 ms away from the leader:
//
//	 0 ms  Record 1 is written, and B gets it. The leader and B are a majority, so C's fetch stays parked.
//	10 ms  Record 2 is written, and C gets both. Record 2 commits at 50 ms. With B's next fetch, it would at 80 ms.

const (
	// reserveFrom is the commit latency from which fetches are kept in reserve. Below it, flushes vary by more than
	// a reserve would save, so it is better to let all voters race.
	reserveFrom Ticks = 8
	// steadyAppends is the number of uncommitted appends from which fetches are spaced evenly.
	steadyAppends = 24
	// tripJitter is the part by which two round trips may differ and still count as equal: an eighth.
	tripJitter = 8
)

// mayReserve reports whether fetches may wait at all. A transfer needs its voter to catch up at once.
func (r *Replica) mayReserve() bool {
	return r.Distant() && r.lead.latency.get() >= reserveFrom && !r.transfer.active
}

// reserve returns how long a fetch may stay parked although there is something to send.
func (r *Replica) reserve(m *Message) Ticks {
	if !r.mayReserve() {
		return 0
	}
	i := voterIndex(r.voters, m.From)
	if i < 0 {
		return 0
	}
	ownTrip := r.lead.voters[i].response.trip
	trip := min(ownTrip, r.lead.latency.get()) // a voter that is slower than a commit waits no longer for that
	// If this fetch were answered now, its acknowledgement would arrive by this time. The last tick is for rounding.
	ownAck := r.now + ownTrip + ownTrip/tripJitter + 1

	holders := 0
	for j := range r.lead.voters {
		if r.holdsLogBy(j, ownAck) {
			holders++
		}
	}
	switch {
	case holders >= majority(len(r.voters)):
		// A response would commit nothing sooner. Half a round trip is midway between two fetches of another voter.
		return trip / 2
	case r.clients.uncommitted() >= steadyAppends:
		return r.waitForSpacing(trip, ownAck)
	}
	return 0
}

// holdsLogBy reports whether a voter has acknowledged the whole log, or is expected to by some time.
func (r *Replica) holdsLogBy(voter int, by Ticks) bool {
	v := &r.lead.voters[voter]
	isOnItsWay := v.response.end >= r.log.end && v.response.isAcknowledgedBy(by)
	return voter == r.self || v.end >= r.log.end || isOnItsWay
}

// waitForSpacing spreads the followers' fetches evenly over a round trip. Under steady load every fetch finds new records,
// so none would be kept in reserve. Instead, a fetch that closely follows another voter's response waits once, until a full
// spacing after it. Voters that are slower than this one do not count.
func (r *Replica) waitForSpacing(trip, ownAck Ticks) (wait Ticks) {
	spacing := trip / r.fetchesPerTrip()
	for j := range r.lead.voters {
		other := &r.lead.voters[j].response
		followsClosely := other.isAcknowledgedBy(ownAck) && r.now < other.at+spacing/2
		if followsClosely && !r.holdsLogBy(j, ownAck) {
			wait = max(wait, other.at+spacing-r.now)
		}
	}
	return wait
}

// fetchesPerTrip returns the number of followers, each of which fetches once in a round trip. It is at least two, so that
// a wait that is derived from it is at most half a round trip.
func (r *Replica) fetchesPerTrip() Ticks { return Ticks(max(2, len(r.voters)-1)) }

// lastResponse times the last response with records that a voter got without pipelining.
type lastResponse struct {
	end  Offset // the log end at the time, or 0 once the voter has fetched again
	at   Ticks  // when it was sent
	trip Ticks  // how long the previous one took to be acknowledged; 0 if that is unknown
}

func (p *lastResponse) sent(now Ticks, end Offset) { p.end, p.at = end, now }

// acknowledge records the voter's next fetch.
func (p *lastResponse) acknowledge(now Ticks, offset Offset) {
	if p.end == 0 {
		return
	}
	p.trip = now - p.at
	if offset < p.end { // the response was lost or limited by MaxBytes
		p.trip = 0
	}
	p.end = 0
}

// isAcknowledgedBy reports whether a response is in flight, and the voter's next fetch is expected by some time.
func (p *lastResponse) isAcknowledgedBy(by Ticks) bool {
	return p.end > 0 && p.trip > 0 && p.at+p.trip <= by
}
