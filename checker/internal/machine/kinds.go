package machine

// This file notes what a search does with each kind of message, and warns of a kind that is never handled or has no
// effect. A misspelt kind would otherwise remove behaviours unnoticed.

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/internal/value"
)

// kindUse is what happened to the messages of one kind.
type kindUse struct {
	name   string
	number uint64 // of a kind that is an integer
	// handled is set if an action took one, and effective unless each such step is known to have only consumed it.
	handled, effective bool
}

// kindTally lists the kinds of the messages that were sent. Beyond mostKinds, they are data and not kinds.
type kindTally []kindUse

const mostKinds = 64

// note adds a sighting of a kind.
func (t *kindTally) note(kind reflect.Value, handled, effective bool) {
	var u kindUse
	switch {
	case len(*t) > mostKinds:
		return
	case kind.Kind() == reflect.String:
		u.name = kind.String()
	case kind.CanInt():
		u.number = uint64(kind.Int())
	default:
		u.number = kind.Uint()
	}
	for i := range *t {
		if known := &(*t)[i]; known.number == u.number && (known.name == u.name || kind.Kind() != reflect.String) {
			known.handled, known.effective = known.handled || handled, known.effective || effective
			return
		}
	}
	*t = append(*t, kindUse{kindName(kind), u.number, handled, effective})
}

// noteMessage records that a message was sent.
func (c *cache) noteMessage(m *part) {
	if j := c.w.journal; j != nil && c.actors.Kind != nil {
		j.kinds.note(c.actors.Kind(c.envelopeOf(m)), false, false)
	}
}

// noteDelivery records that a handler has taken a message, with the given effect.
func (c *cache) noteDelivery(m *part, e *effect) {
	if j := c.w.journal; j != nil && c.actors.Kind != nil && e.next != nil {
		changes := e.next != c.current.nodes[m.to] || len(e.sent) > 0 || c.actors.groupOf[m.to].monitor != nil
		j.kinds.note(c.actors.Kind(c.envelopeOf(m)), true, changes)
	}
}

// checkKinds merges the tallies of all workers, and reports on each kind.
func (a *audit) checkKinds(f *findings) {
	all := map[string]kindUse{}
	for _, j := range a.journals {
		for _, u := range j.kinds {
			all[u.name] = kindUse{handled: u.handled || all[u.name].handled, effective: u.effective || all[u.name].effective}
		}
	}
	if len(all) > mostKinds {
		return
	}
	var effective []string
	for _, kind := range slices.Sorted(maps.Keys(all)) {
		switch u, name := all[kind], value.Format(reflect.ValueOf(kind)); {
		case u.effective:
			effective = append(effective, name)
		case !u.handled:
			f.warn(Warning{
				Name:    "unhandled " + kind,
				Finding: "a kind of message was sent, but never handled: " + name,
				Remedy:  "correct its spelling or add a handler, which may just return true",
			})
		default:
			f.warn(Warning{
				Name:    "idle " + kind,
				Finding: "a kind of message was received, but never changed a node or caused a message: " + name,
				Remedy:  "check its handler",

				OnlyIfStrict: true, // The handler may be meant to discard it.
			})
		}
	}
	if effective != nil {
		f.checks = append(f.checks, "kinds of message that were sent and handled: "+strings.Join(effective, ", "))
	}
}
