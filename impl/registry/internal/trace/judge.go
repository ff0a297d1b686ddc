package trace

import (
	"fmt"
	"slices"
)

// Judge checks the events of all instances, in the order in which they happened, against the properties of
// spec/kafkasql. keep is the number of images kept. It returns the first violation of each kind, or nil. It checks
// outcomes only, not the decisions behind them.
func Judge(events []Event, keep int) []error {
	j := &judge{keep: keep, incarnations: map[string]*incarnation{}, commits: map[string]Event{}, applied: map[int64]bool{}, order: map[string]string{}, seen: map[string]bool{}}
	for _, e := range events {
		j.event = e
		j.step()
	}
	return j.found
}

// incarnation is one start of an instance.
type incarnation struct {
	start Event
	last  int64 // the last applied offset, or -1
	ready bool
	ended bool
	began bool // it has restored an image, or replays the whole journal
}

type judge struct {
	keep         int
	event        Event
	incarnations map[string]*incarnation
	commits      map[string]Event  // by checkpoint
	applied      map[int64]bool    // offsets that ended a transaction
	order        map[string]string // checksums, keyed by first offset, last offset and epoch
	journal      string
	found        []error
	seen         map[string]bool
}

func (j *judge) violated(property, format string, args ...any) {
	if j.seen[property] {
		return
	}
	j.seen[property] = true
	j.found = append(j.found, fmt.Errorf("event %d, %s of %s: %s: %s", j.event.Seq, j.event.Action, j.event.Instance, property, fmt.Sprintf(format, args...)))
}

func (j *judge) incarnation() *incarnation {
	l := j.incarnations[j.event.Instance]
	if l == nil {
		l = &incarnation{last: -1}
		j.incarnations[j.event.Instance] = l
		if j.event.Action != Start {
			j.violated("Order", "the instance acted before it started")
		}
	}
	return l
}

func (j *judge) step() {
	e := j.event
	switch e.Action {
	case Append, Crash, Pause, Resume, TrimJournal, CollectGarbage, DamageObject:
		j.checkGlobal()
		return
	}
	l := j.incarnation()
	if l.ended {
		j.violated("Order", "the instance acted after it gave up")
	}
	switch e.Action {
	case Start:
		l.start = e
		if e.Journal != j.journal { // the journal was recreated
			j.journal, j.applied, j.order = e.Journal, map[int64]bool{}, map[string]string{}
		}
	case Install:
		j.install(l)
	case ReplayAll:
		if l.start.Start > 0 {
			j.violated("RefuseRatherThanGuess", "the instance replayed the journal, although it begins at offset %d", l.start.Start)
		}
		l.last, l.began = -1, true
	case Apply:
		j.apply(l)
	case BecomeReady:
		j.becomeReady(l)
	case BeginCapture:
		if !l.ready {
			j.violated("ServingPrefix", "the instance captured an image before it was ready")
		}
	case AppendCommit:
		j.commits[e.Checkpoint] = e
	case GiveUp, OutOfRange, NoticeRewind:
		l.ended = true
	}
}

// install checks a restore: the image was committed, belongs to this journal, and the records after it still exist.
func (j *judge) install(l *incarnation) {
	e := j.event
	if c, ok := j.commits[e.Checkpoint]; ok && (c.Offset != e.Offset || c.Epoch != e.Epoch || c.Key != e.Key) {
		j.violated("CommitImpliesComplete", "the image has offset %d and epoch %d, but its commit records offset %d and epoch %d", e.Offset, e.Epoch, c.Offset, c.Epoch)
	}
	if e.Journal != l.start.Journal || e.Offset >= l.start.End {
		j.violated("RightJournal", "the image has offset %d of journal %s, but journal %s ends at %d", e.Offset, e.Journal, l.start.Journal, l.start.End)
	}
	if e.Offset+1 < l.start.Start {
		j.violated("ServingPrefix", "offsets %d to %d are missing", e.Offset+1, l.start.Start-1)
	}
	l.last, l.began = e.Offset, true
}

// apply checks that the applied records are the journal's next ones, and the same for all instances.
func (j *judge) apply(l *incarnation) {
	e := j.event
	if !l.began {
		j.violated("Order", "the instance applied records before it restored an image or began a replay")
	}
	if e.First <= l.last || e.Offset < e.First {
		j.violated("ServingPrefix", "the instance applied offsets %d to %d after offset %d", e.First, e.Offset, l.last)
	}
	key := fmt.Sprint(e.First, " to ", e.Offset, " in epoch ", e.Epoch)
	if sum, ok := j.order[key]; ok && sum != e.Sum {
		j.violated("StateMachineSafety", "the records at offsets %s differ from those that another instance applied", key)
	}
	j.order[key] = e.Sum
	j.applied[e.Offset] = true
	l.last = e.Offset
}

func (j *judge) becomeReady(l *incarnation) {
	e := j.event
	if e.End != l.start.End {
		j.violated("NoServeBeforeCaughtUp", "the instance had to catch up to offset %d, but used %d as its target", l.start.End, e.End)
	}
	for offset := range j.applied {
		if offset > l.last && offset < l.start.End {
			j.violated("NoServeBeforeCaughtUp", "offset %d was applied elsewhere, but this instance is only at %d", offset, l.last)
		}
	}
	if e.Offset != l.last {
		j.violated("ServingPrefix", "the instance reports offset %d, but applied up to %d", e.Offset, l.last)
	}
	l.ready = true
}

// checkGlobal checks the actions that belong to no instance.
func (j *judge) checkGlobal() {
	e := j.event
	switch e.Action {
	case TrimJournal:
		if len(e.Kept) < j.keep {
			j.violated("TrimJustified", "the trim relies on %d images, but %d must be kept", len(e.Kept), j.keep)
		}
		for _, id := range e.Kept {
			if c, ok := j.commits[id]; ok && e.Offset > c.Offset+1 {
				j.violated("TrimJustified", "the journal was trimmed to %d, but image %s ends at %d", e.Offset, id, c.Offset)
			}
		}
	case CollectGarbage:
		for _, id := range e.Kept {
			if c, ok := j.commits[id]; ok && (c.Key == e.Key || c.Offset < e.Offset) {
				j.violated("NoLiveObjectDeleted", "%s was deleted, although checkpoint %s at offset %d is kept", e.Key, id, c.Offset)
			}
		}
		if len(e.Kept) < j.keep {
			j.violated("NoLiveObjectDeleted", "only %d images remain, but %d must be kept", len(e.Kept), j.keep)
		}
	case Append:
		if l := j.incarnations[e.Instance]; l != nil && !l.ready {
			j.violated("NoServeBeforeCaughtUp", "the instance accepted a write before it was ready")
		}
	}
}

// Count returns the number of events with one of the given actions.
func Count(events []Event, actions ...string) (n int) {
	for _, e := range events {
		if slices.Contains(actions, e.Action) {
			n++
		}
	}
	return n
}
