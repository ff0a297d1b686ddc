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

// noteAssumed records that node n receives a message which no event of node from has sent.
func (s *Engine) noteAssumed(n, from int) {
	sender, receiver := &s.nodes[from], &s.nodes[n]
	if !sender.drained || !s.VotersOf(n).Has(kraft.ID(from+1)) { // An observer need not record, even if it was a voter.
		return
	}
	receiver.clock.set(receiver.source.Item.Millis)
	a := &sender.afterEnd[n]
	if a.heard {
		a.duration += min(receiver.clock.now-a.last, longestPause)
	}
	a.heard, a.last = true, receiver.clock.now
}

// EndsEarly reports whether voter n ran on too long after its last event. One that was told to stop recording has left no file incomplete.
func (s *Engine) EndsEarly(n int) bool {
	d := &s.nodes[n]
	if !d.started || d.detached {
		return false
	}
	for receiver, a := range d.afterEnd {
		fellSilent := s.nodes[receiver].clock.now-a.last > lostByCopying
		if a.duration > lostWithPower || a.duration > lostByCopying && !fellSilent {
			return true
		}
	}
	return false
}
