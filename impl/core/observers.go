package core

// No commit needs an observer, but answering hundreds of them takes as long as many commits. So their fetches are
// answered after the voters', in order of arrival, and only a few in each tick. A response has what was written
// meanwhile, up to its MaxBytes. If that leaves a rest, the next fetch does not wait for a turn.

const (
	// busyTurns is the number of observers that are answered in a tick while clients write, and idleTurns otherwise.
	busyTurns, idleTurns = 4, 32
	// longestRound is the time in which all observers get a turn. If necessary, a tick has more turns.
	longestRound Ticks = 125
	// idleAfter is the time after the last commit from which a leader counts as idle.
	idleAfter Ticks = 3
)

// observerQueue holds the parked fetches of observers.
type observerQueue struct {
	parked []parkedFetch // oldest first
	// No fetch can be answered before due, while the log end and the high watermark are still these.
	due     Ticks
	end, hw Offset
	// turns counts the responses in tick.
	tick  Ticks
	turns int
}

func (q *observerQueue) park(f *parkedFetch) {
	q.parked = append(q.parked, *f)
	q.due = min(q.due, f.deadline)
}

// observerCount returns about how many observers fetch from this leader.
func (r *Replica) observerCount() int { return len(r.lead.progress) - (len(r.voters) - 1) }

// awaitsTurn reports whether an observer's fetch is parked even if there are records for it. It is not if the previous
// response could not hold the rest of the log, since the observer would then fall further behind.
func (r *Replica) awaitsTurn(m *Message) bool {
	if r.observerCount() <= busyTurns {
		return false
	}
	p := r.lead.progressOf(m.From)
	return p != nil && m.Offset >= p.leaderEnd
}

// hasTurn reports whether another observer may be answered in this tick.
func (r *Replica) hasTurn() bool {
	observers, turns := r.observerCount(), idleTurns
	if isBusy := r.hw < r.log.end || r.now < r.lead.committedAt+idleAfter; isBusy {
		turns = busyTurns
	}
	turnsForRound := (observers-1)/int(longestRound) + 1 // the fewest that serve all within longestRound
	return observers <= busyTurns || r.observers.turns < max(turns, turnsForRound)
}

// wakeObservers completes the fetches whose turn has come, and those that have waited as long as they allow.
func (r *Replica) wakeObservers() {
	q := &r.observers
	if q.tick != r.now {
		q.tick, q.turns = r.now, 0
	}
	unchanged := q.end == r.log.end && q.hw == r.hw
	if unchanged && r.now < q.due {
		return // saves a pass over all observers in most steps
	}
	if !r.hasTurn() {
		q.due = r.now + 1
		return
	}
	q.due = Never
	q.end, q.hw = r.log.end, r.hw
	kept := 0
	for i := range q.parked {
		f := &q.parked[i]
		r.hasten(f)
		if r.now >= f.expires || r.now >= f.deadline && r.hasTurn() {
			q.turns++
			r.completeFetch(f)
			continue
		}
		q.due = min(q.due, max(f.deadline, r.now+1))
		if kept != i {
			q.parked[kept] = *f
		}
		kept++
	}
	q.parked = q.parked[:kept]
}
