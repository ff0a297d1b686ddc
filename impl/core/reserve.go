package core

// Without pipelining, a voter has one fetch per round trip, and a record waits for the next fetch. If the leader
// answers all voters at once, that takes half a round trip on average. So over a slow network the leader keeps a fetch in reserve
// while a majority gets the whole log without it, and uses it for the next record.
//
// Writers that wait for each commit miss the very fetch that commits their records. If most writes follow a commit
// closely, fetches wait for those writers.

const (
	// reserveFrom is the commit latency from which fetches are kept in reserve. Below it, flushes vary by more than
	// a reserve would save, so it is better to let all voters race.
	reserveFrom Ticks = 8
	// steadyAppends is the number of uncommitted appends from which fetches are spaced evenly.
	steadyAppends = 24
)

func (r *Replica) mayReserve() bool {
	return r.Distant() && r.lead.latency.get() >= reserveFrom && !r.transfer.active
}

// lastResponse is the last response with records that a voter got without pipelining.
type lastResponse struct {
	end  Offset // the log end at the time, or 0 once the voter has fetched again
	at   Ticks
	trip Ticks // how long the previous one took to be acknowledged; 0 if that is unknown
}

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

// returningWriters estimates whether writers write again as soon as their records are committed.
type returningWriters struct {
	expected    Offset // the log end once the writers of the last commits have written again
	until       Ticks  // a later write is not prompt
	awaited     Ticks  // fetches wait until then; slower writers form a second group, on another voter's fetch
	prompt, all int64  // records of the last few round trips
	halved      Ticks  // when those counts were last halved
}

// expectWriters is called when n records are committed.
func (r *Replica) expectWriters(n Offset) {
	w := &r.lead.returns
	if r.now >= w.until {
		// Each follower commits at most once per round trip, so at most half of all writes are prompt by chance.
		window := r.lead.latency.get() / Ticks(2*max(2, len(r.voters)-1))
		w.expected, w.until, w.awaited = r.log.end, r.now+window, r.now+window/2
	}
	w.expected += n
}

// countWriters is called when n records have been appended.
func (r *Replica) countWriters(n int64) {
	w := &r.lead.returns
	w.all += n
	if r.now < w.until {
		w.prompt += n
	}
	if r.now >= w.halved+2*r.lead.latency.get() {
		w.prompt, w.all, w.halved = w.prompt/2, w.all/2, r.now
	}
}

// awaitsWriters reports whether the fetches of voters wait for the writers of the last commit.
func (r *Replica) awaitsWriters() bool {
	w := &r.lead.returns
	return r.mayReserve() && r.now < w.awaited && r.log.end < w.expected && 4*w.prompt > 3*w.all
}

// waitsForWriters reports whether this fetch does.
func (r *Replica) waitsForWriters(m *Message) bool {
	return r.awaitsWriters() && voterIndex(r.voters, m.From) >= 0
}

// reserve returns how long a fetch may stay parked although there is something to send. That is half a round trip
// if answering it would not commit the log sooner. Under steady load every fetch finds new records, so one that
// closely follows another voter's waits once, until the fetches are evenly spaced.
func (r *Replica) reserve(m *Message) (wait Ticks) {
	if !r.mayReserve() {
		return 0
	}
	i := voterIndex(r.voters, m.From)
	if i < 0 {
		return 0
	}
	own := r.lead.voters[i].response.trip
	trip, holders := min(own, r.lead.latency.get()), 0
	steady := len(r.clients.waiting)-r.clients.head >= steadyAppends
	for j := range r.lead.voters {
		v := &r.lead.voters[j]
		sent := &v.response
		// Its acknowledgement is expected no later than this voter's could be.
		inTime := sent.end > 0 && sent.trip > 0 && sent.at+sent.trip <= r.now+own+own/8+1
		if j == r.self || v.end >= r.log.end || inTime && sent.end >= r.log.end {
			holders++
		} else if spacing := trip / Ticks(max(2, len(r.voters)-1)); inTime && steady && r.now < sent.at+spacing/2 {
			wait = max(wait, sent.at+spacing-r.now)
		}
	}
	if holders > len(r.voters)/2 {
		return trip / 2
	}
	return wait
}
