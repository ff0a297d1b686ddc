package timeline

// This file corrects the order of two lines that early releases of kraftd may swap.

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

const (
	// maxStartDelay is the longest time by which the line "started" is assumed to follow the first role of its process.
	// A role that is older belongs to an earlier process.
	maxStartDelay = 2 * time.Second
	// maxDelayed limits the entries that a startOrder keeps.
	maxDelayed = 1000
	// justStarted stands for the role of a process that has logged only its start.
	justStarted = "started"
)

// startOrder moves the line "started" of a kraftd before the first role of that process. On a busy machine, releases up to
// 0.9 may log them in the opposite order, which reads like a crash and a new process without a role.
//
// It delays all entries from a role that may be the first of a process, until the node's next lines or the time decide.
type startOrder struct {
	take    func(*logline.Entry)
	delayed []delayedEntry
	// lastRole has the role of each node's latest process. It is justStarted between a start and the first role after it.
	lastRole map[int32]string
}

type delayedEntry struct {
	logline.Entry
	// mayBegin is set while the entry may be the first role of a process that has not logged its start.
	mayBegin bool
}

// add passes an entry to take, now or later.
func (o *startOrder) add(l *logline.Entry) {
	if len(o.delayed) > 0 && o.delayed[0].File != l.File {
		o.flush()
	}
	o.release(l.When)
	mayBegin := false
	switch {
	case l.Context != logline.Kraftd:
	case isKraftdStart(l):
		first := slices.IndexFunc(o.delayed, func(d delayedEntry) bool { return d.mayBegin && d.Node == l.Node })
		if first >= 0 {
			o.settle(l.Node)
			start := delayedEntry{Entry: *l}
			start.When = o.delayed[first].When
			o.delayed = slices.Insert(o.delayed, first, start)
			return
		}
		o.lastRole[l.Node] = justStarted
	case isKraftdEnd(l):
		o.settle(l.Node)
		delete(o.lastRole, l.Node)
	case kraftdRole(l) != "":
		mayBegin = mayBeginProcess(l, o.lastRole[l.Node])
		o.lastRole[l.Node] = kraftdRole(l)
	}
	if mayBegin || len(o.delayed) > 0 {
		o.delayed = append(o.delayed, delayedEntry{*l, mayBegin})
	} else {
		o.take(l)
	}
}

// settle records that the delayed roles of a node stay in their places.
func (o *startOrder) settle(node int32) {
	for i := range o.delayed {
		if o.delayed[i].Node == node {
			o.delayed[i].mayBegin = false
		}
	}
}

// release passes on the entries before the first one that a start at the time now could still precede.
func (o *startOrder) release(now int64) {
	for len(o.delayed) > 0 {
		first := &o.delayed[0]
		isRecent := now-first.When <= int64(maxStartDelay)
		if first.mayBegin && isRecent && len(o.delayed) < maxDelayed {
			return
		}
		o.take(&first.Entry)
		o.delayed = o.delayed[1:]
	}
}

// flush passes on all entries, at the end of a file.
func (o *startOrder) flush() {
	for i := range o.delayed {
		o.take(&o.delayed[i].Entry)
	}
	o.delayed = nil
}

// mayBeginProcess reports whether a role can be the first of a new process, whose replica knows no high watermark yet.
func mayBeginProcess(l *logline.Entry, lastRole string) bool {
	role := kraftdRole(l)
	inElection := role == "Prospective" || role == "Candidate" || role == "Leader" && lastRole == "Candidate" // a sole voter leads at once
	return l.Attributes["highWatermark"] == "-1" && lastRole != justStarted && !inElection
}

func isKraftdStart(l *logline.Entry) bool {
	return l.Attributes["incarnation"] != "" && l.Attributes["listen"] != ""
}

// isKraftdEnd reports whether an entry shows that the node's replica stops, or has stopped.
func isKraftdEnd(l *logline.Entry) bool {
	return l.Attributes["signal"] != "" || l.Text == "stopped" || l.Text == "restarting for a repair"
}

// kraftdRole returns the role to which an entry reports a transition, or "".
func kraftdRole(l *logline.Entry) string {
	if l.Attributes["epoch"] == "" || l.Attributes["leader"] == "" {
		return ""
	}
	return logline.Roles[l.Text[strings.LastIndexByte(l.Text, ' ')+1:]]
}
