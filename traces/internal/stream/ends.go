package stream

import "github.com/quorate/quorate/spec/kraft"

// This file finds the recordings that end long before their nodes did. Such a file looks like that of a running node, so the only sign is
// that other nodes go on receiving messages that it does not show.

// For how many milliseconds a voter may send messages after the last event of its files.
const (
	// lostByCopying allows for a kill, and for copying the files of running nodes in turn.
	lostByCopying = 1000
	// lostWithPower applies if the voter then fell silent. By default, Linux writes a changed page after at most 35 seconds.
	lostWithPower = 35_000
)

// longestPause is the most that the time between two messages counts, since a few may have been delayed for any time.
const longestPause = 250

// clock adds up the milliseconds of a node's events. The node's own clock restarts with each process.
type clock struct{ last, now int64 }

func (c *clock) set(millis int64) { c.now, c.last = c.now+max(millis-c.last, 0), millis }

// afterEnd describes the messages that one receiver got from a node after that node's last event.
type afterEnd struct {
	heard          bool
	last, duration int64 // by the receiver's clock
}

func (a *afterEnd) add(now int64) {
	if a.heard {
		a.duration += min(now-a.last, longestPause)
	}
	a.heard, a.last = true, now
}

// betweenProcesses describes the messages that one receiver got from a node since the last that the node has recorded. The node's files
// may go on with a later process, so those of an earlier one can end early too.
type betweenProcesses struct {
	afterEnd
	hasRecorded bool // The recording may have begun at any time.
}

// noteRecorded records that node n receives a message which an event has sent.
func (s *Engine) noteRecorded(n int, from *sender) {
	if from != nil {
		s.nodes[from.node].unrecorded[n] = betweenProcesses{hasRecorded: true}
	}
}

// noteAssumed records that node n receives a message which no event of node from has sent.
func (s *Engine) noteAssumed(n, from int) {
	sender, receiver := &s.nodes[from], &s.nodes[n]
	if !s.VotersOf(n).Has(kraft.ID(from + 1)) { // An observer need not record, even if it was a voter.
		return
	}
	receiver.clock.set(receiver.source.Item.Millis)
	if sender.drained { // A file that is being followed may still grow, which ends this count.
		sender.afterEnd[n].add(receiver.clock.now)
	} else if u := &sender.unrecorded[n]; u.hasRecorded && !sender.onDemand {
		u.add(receiver.clock.now)
		sender.lostTooMuch = sender.lostTooMuch || u.duration > lostWithPower
	}
}

// EndsEarly reports whether voter n ran on too long after the last event of a process. One that was told to stop recording has left no file incomplete.
func (s *Engine) EndsEarly(n int) bool {
	d := &s.nodes[n]
	if d.lostTooMuch || !d.started || d.detached {
		return d.lostTooMuch
	}
	for receiver, a := range d.afterEnd {
		fellSilent := s.nodes[receiver].clock.now-a.last > lostByCopying
		if a.duration > lostWithPower || a.duration > lostByCopying && !fellSilent {
			return true
		}
	}
	return false
}
