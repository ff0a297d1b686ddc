package doctor

import (
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

// startTime is how long a node may take to start before its absence counts.
const startTime = time.Minute

// inRestart reports whether a node's absence is routine.
func (c *checker) inRestart(n *node) bool {
	return !n.hasForeignLog() && (c.opening(n) || c.starting(n) || c.justStopped(n))
}

// hasForeignLog reports whether a broker's log ends with the start of a second process that has its id, since the broker works.
func (n *node) hasForeignLog() bool { return n.midStart() && n.works() }

// midStart reports whether the log of a node ends during a start.
func (n *node) midStart() bool {
	if n.log == nil || n.log.Failed || n.log.Stopped {
		return false
	}
	return n.log.Start.File != "" && !n.log.Ready
}

// starting reports whether a node has begun to start, and has not had the time to finish.
func (c *cluster) starting(n *node) bool {
	if n.log != nil {
		// A controller has no partitions to load, but a new one is part of no routine.
		allowed := startTime
		if !n.broker {
			allowed = 2 * patience
		}
		early := c.sinceEnd(n.log.Start.At) < allowed && (n.broker || c.endedBeforeStart(n))
		// A start that cannot finish logs its attempts, and one that was killed logs nothing more.
		return n.midStart() && early && c.sinceEnd(n.log.Last.At) < patience
	}
	if !n.fenced || n.unregistered {
		return false
	}
	if c.asked { // it reads the metadata, but serves no requests yet
		return n.fetches && !n.answers && n.brokerSilent.File != ""
	}
	what, age := c.lastEvent(n.id)
	return what == "registers" && age < startTime
}

// endedBeforeStart reports whether an earlier process of a node was stopped or killed shortly before the logs end.
func (c *cluster) endedBeforeStart(n *node) bool {
	return n.log != nil && !n.log.Previous.IsZero() && c.sinceEnd(n.log.Previous) < startTime
}

// justStopped reports whether a node was shut down on request a moment ago. Idle nodes log nothing, so the end of the logs
// shows the time of the input only while others keep trying to reach the node.
func (c *cluster) justStopped(n *node) bool {
	if n.log == nil || !n.log.Stopped || n.log.Failed {
		return false
	}
	missed := func(s *timeline.Symptom) bool { return s.Kind == timeline.Unreachable && s.Peer == n.id }
	// The logs may be in another time zone, so a larger difference in either direction proves nothing.
	near := func(now time.Time) bool { return now.Sub(n.log.Last.At).Abs() < patience }
	switch {
	case n.log.Last.At.IsZero(), !near(c.logs.To):
		return false
	case near(c.examined):
		return true
	case c.live != nil:
		return false
	case c.copies != nil:
		return near(time.UnixMilli(c.copies.Ended))
	}
	return len(c.symptoms(missed)) > 0
}

// opening reports whether a voter is missed only because it is starting: it has not opened its listener, and still logs.
func (c *checker) opening(n *node) bool {
	const longestLoad = 5 * time.Minute
	if !c.votes(n) || !n.midStart() || len(n.log.Listens) > 0 {
		return false
	}
	recent := !n.log.Start.At.IsZero() && c.sinceEnd(n.log.Start.At) < longestLoad
	missed, _ := c.missed(n)
	return recent && len(missed) > 0 && c.sinceEnd(n.log.Last.At) < patience
}
