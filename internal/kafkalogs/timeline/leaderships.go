package timeline

// This file finds two processes with one id that have both won an epoch.

import (
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// leadership is an election that one process has won, by its own log.
type leadership struct {
	writer      *writer
	node, epoch int32
	// won is the line of the election, and last the latest of the process before its next role or its end.
	won, last logline.Entry
	hasEnded  bool
}

// Rivals are two processes with one node id that have both won an epoch, which a disk that is kept prevents.
type Rivals struct {
	Node int32
	// Overlap is set if the first still led after the second had won. Otherwise its log only lacks its end.
	Overlap  bool
	Evidence []diagnosis.Evidence
}

// changeRole ends the leadership of the process that wrote a line, and begins another if it leads.
func (t *Builder) changeRole(l *logline.Entry, now view) {
	w := t.writers[l.Source]
	if own := w.leads[l.Node]; own != nil {
		own.hasEnded = true
		delete(w.leads, l.Node)
	}
	if now.role == "Leader" && !l.Undated && hasDate(l.When) && len(t.leaderships) < MaxFacts {
		w.leads[l.Node] = &leadership{writer: w, node: l.Node, epoch: now.epoch, won: l.Place(), last: l.Place()}
		t.leaderships = append(t.leaderships, w.leads[l.Node])
	}
}

// extendLeadership records a further line of a process, which may be its last.
func (t *Builder) extendLeadership(w *writer, l *logline.Entry, endsProcess bool) {
	switch own := w.leads[l.Node]; {
	case own == nil:
	case endsProcess:
		t.changeRole(l, view{})
	case !l.Undated && l.When > own.last.When:
		own.last = l.Place()
	}
}

// rivals returns two processes of one node that lead at the end of their logs, and have won the same epoch, or nil.
func (t *Builder) rivals() (found *Rivals) {
	current := slices.DeleteFunc(slices.Clone(t.leaderships), func(l *leadership) bool { return l.hasEnded })
	type election struct {
		writer      *writer
		node, epoch int32
	}
	wins := map[election]*leadership{}
	for _, l := range t.leaderships {
		wins[election{l.writer, l.node, l.epoch}] = l
	}
	for _, first := range current {
		for _, other := range current {
			if first.node != other.node || found != nil && found.Overlap {
				continue
			}
			// The other process may have gone on to a later epoch, as a sole voter does when it restarts.
			first, second := first, wins[election{other.writer, first.node, first.epoch}]
			if second == nil || mayBeOneLine(first.won.When, second.won.When) {
				continue
			}
			if second.won.When < first.won.When {
				first, second = second, first
			}
			won := diagnosis.Nodes(first.node) + " becomes the leader of epoch " + strconv.Itoa(int(first.epoch))
			found = &Rivals{Node: first.node, Overlap: first.last.When > second.won.When, Evidence: []diagnosis.Evidence{
				evidenceOf(&first.won, won), evidenceOf(&second.won, won+" too"), evidenceOf(&first.last, "the last line of the first process"),
			}}
		}
	}
	return found
}

// mayBeOneLine reports whether two times may be those of one line in two logs, which can differ in precision and in time zone.
func mayBeOneLine(a, b int64) bool {
	apart := time.Duration(b - a)
	apart = (apart - apart.Round(15*time.Minute)).Abs()
	lacksFraction := a%int64(time.Second) == 0 || b%int64(time.Second) == 0
	return apart < 10*time.Millisecond || lacksFraction && apart < time.Second
}
