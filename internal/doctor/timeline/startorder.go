package timeline

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/doctor/logline"
)

const (
	// maxStartDelay is the longest time by which the line "started" is assumed to follow the first role of its process.
	// A role that is older belongs to an earlier process.
	maxStartDelay = 2 * time.Second
	// maxDelayed limits the entries that a startOrder keeps.
	maxDelayed = 1000
)

// startOrder moves the line "started" of a kraftd before the first role of that process. On a busy machine, releases up to
// 0.9 may log them in the opposite order, which reads like a crash and a new process without a role.
//
// It delays all entries from a role that may be the first of a process, until the node's next lines or the time decide.
type startOrder struct {
	take    func(*logline.Entry)
	delayed []delayedEntry
	// awaitsRole has the nodes whose latest process has logged its start, but no role yet.
	awaitsRole map[int32]bool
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
		o.awaitsRole[l.Node] = first < 0
		if first >= 0 {
			o.settle(l.Node)
			start := delayedEntry{Entry: *l}
			start.When = o.delayed[first].When
			o.delayed = slices.Insert(o.delayed, first, start)
			return
		}
	case isKraftdEnd(l):
		o.settle(l.Node)
		o.awaitsRole[l.Node] = false
	case kraftdRole(l) != "":
		mayBegin = !o.awaitsRole[l.Node] && mayBeFirstRole(l)
		o.awaitsRole[l.Node] = false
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

// mayBeFirstRole reports whether a role can have been read from the disk. A new replica knows no high watermark, and never leads.
func mayBeFirstRole(l *logline.Entry) bool {
	role := kraftdRole(l)
	return l.Attributes["highWatermark"] == "-1" && role != "Leader" && role != "Prospective"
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
