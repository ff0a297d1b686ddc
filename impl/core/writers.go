package core

// A writer that waits for each commit writes again just after it, and so just misses the response to the very fetch that
// committed its record. Over a long distance, its next record then waits a round trip for another fetch. So if most records
// follow a commit promptly, the leader holds the voters' fetches for a moment after each commit, until as many records have
// been written as were committed. Like reserve.go, this decides only the time of a response.

// returningWriters estimates whether writers write again as soon as their records are committed.
type returningWriters struct {
	// These describe the latest commit, and any that followed it before promptUntil.
	expected    Offset // the log end once its writers have written again
	promptUntil Ticks  // a later write is not prompt
	waitUntil   Ticks  // fetches wait until then; slower writers form a second group, on another voter's fetch

	// These count records, so prompt <= all. Both are halved every tripsPerHalving commit latencies, to follow the load.
	prompt, all int64
	halvedAt    Ticks
}

const tripsPerHalving = 2

// areMostPrompt reports whether more than three quarters of the recent records were prompt. Half may be by chance.
func (w *returningWriters) areMostPrompt() bool { return 4*w.prompt > 3*w.all }

// expectWriters is called when n records are committed.
func (r *Replica) expectWriters(n Offset) {
	w := &r.lead.returns
	if r.now >= w.promptUntil {
		// Each fetch can commit once, so windows of half the time between two fetches cover at most half of all time.
		window := r.lead.latency.get() / (2 * r.fetchesPerTrip())
		w.expected = r.log.end
		w.promptUntil = r.now + window
		w.waitUntil = r.now + window/2
	}
	w.expected += n
}

// countWriters is called when n records have been appended.
func (r *Replica) countWriters(n int64) {
	w := &r.lead.returns
	w.all += n
	if r.now < w.promptUntil {
		w.prompt += n
	}
	if r.now >= w.halvedAt+tripsPerHalving*r.lead.latency.get() {
		w.prompt /= 2
		w.all /= 2
		w.halvedAt = r.now
	}
}

// awaitsWriters reports whether the fetches of voters wait for the writers of the last commit.
func (r *Replica) awaitsWriters() bool {
	w := &r.lead.returns
	areOutstanding := r.now < w.waitUntil && r.log.end < w.expected
	return areOutstanding && r.mayReserve() && w.areMostPrompt()
}

// waitsForWriters reports whether this fetch does.
func (r *Replica) waitsForWriters(m *Message) bool {
	return r.awaitsWriters() && voterIndex(r.voters, m.From) >= 0
}
