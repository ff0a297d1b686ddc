package machine

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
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

func (c *cache) noteMessage(m *part) {
	if j := c.w.journal; j != nil && c.Kind != nil {
		j.kinds.note(c.Kind(c.envelopeOf(m)), false, false)
	}
}

func (c *cache) noteDelivery(m *part, e *effect) {
	if j := c.w.journal; j != nil && c.Kind != nil && e.next != nil {
		changes := e.next != c.current.nodes[m.to] || len(e.sent) > 0 || c.groupOf[m.to].monitor != nil
		j.kinds.note(c.Kind(c.envelopeOf(m)), true, changes)
	}
}

// Receives reports whether the model receives messages from a network, and whether any may lose those of a queue.
func (d *Definition) Receives() (messages, lossyQueues bool) {
	for _, n := range d.networks {
		for _, s := range d.initial {
			lossyQueues = lossyQueues || n.has(s, "FIFO") && n.has(s, "Lossy")
		}
	}
	return len(d.networks) > 0, lossyQueues
}

func (n *network) has(s State, fault string) bool { return n.in(s).FieldByName(fault).Bool() }

// account reports the parts of the model that a pass says nothing about.
func (a *audit) account(r *checker.Result) {
	d := a.setup.d
	r.Warnings = append(r.Warnings, d.idleFaults()...)
	if a.isPart(r) {
		return
	}
	a.accountForKinds(r)
	if a.sharesQueue() {
		r.Warnings = append(r.Warnings, "the messages from Nobody to a node share one queue of the FIFO network, so they never overtake each other: give each sender an Actor")
	}
	var atEnd []string
	for i, p := range d.properties {
		if p.Terminal && a.Selected.Has(i) {
			atEnd = append(atEnd, p.Name)
		}
	}
	const cycles = "A step that is always enabled, such as a heartbeat, hides a deadlock from AtEnd: use Eventually or LeadsTo for that"
	switch names := strings.Join(atEnd, ", "); {
	case atEnd == nil:
	case a.anyJournal(func(j *journal) bool { return j.ended }):
		r.Checks = append(r.Checks, names+": some states were an end. "+cycles)
	default:
		r.Warnings = append(r.Warnings, fmt.Sprintf("no state was an end, so %s never applied. %s", names, cycles))
	}
}

func (a *audit) accountForKinds(r *checker.Result) {
	all := map[string]kindUse{}
	for _, j := range a.journals {
		for _, u := range j.kinds {
			all[u.name] = kindUse{handled: u.handled || all[u.name].handled, effective: u.effective || all[u.name].effective}
		}
	}
	if len(all) > mostKinds {
		return
	}
	list := func(to *[]string, format string, is func(kindUse) bool) {
		var names []string
		for name, u := range all {
			if is(u) {
				names = append(names, value.Format(reflect.ValueOf(name)))
			}
		}
		if slices.Sort(names); names != nil {
			*to = append(*to, fmt.Sprintf(format, strings.Join(names, ", ")))
		}
	}
	list(&r.Checks, "kinds of message that were sent and handled: %s", func(u kindUse) bool { return u.effective })
	list(&r.Warnings, "kinds of message that were sent, but never handled: %s", func(u kindUse) bool { return !u.handled })
	list(&r.Warnings, "kinds of message that were received, but never changed a node or caused a message: %s", func(u kindUse) bool { return u.handled && !u.effective })
}

// sharesQueue reports whether a state of the sample has several messages without a sender in a queue.
func (a *audit) sharesQueue() bool {
	d := a.setup.d
	var w *Worker
	for _, n := range d.networks {
		if !slices.ContainsFunc(d.initial, func(s State) bool { return n.has(s, "FIFO") }) {
			continue
		}
		if w == nil {
			w = a.setup.newWorker()
		}
		for _, state := range a.sample.list(examinedStates) {
			waiting := map[int]bool{}
			for _, envelope := range n.envelopes(d.Decode(w.plainOf(stringBytes(state)))).Seq2() {
				e := drawn(envelope)
				if e.From < 0 && waiting[e.To] {
					return true
				}
				waiting[e.To] = waiting[e.To] || e.From < 0
			}
		}
	}
	return false
}

// idleFaults describes the networks whose faults have no effect, because no action receives their messages.
func (d *Definition) idleFaults() (warnings []string) {
	if d.typ.Kind() != reflect.Struct {
		return nil
	}
	for f := range d.typ.Fields() {
		isLossy := func(s State) bool { return d.value(s).Field(f.Index[0]).FieldByName("Lossy").Bool() }
		isReceived := func(n *network) bool {
			return fieldAt(d.value(d.initial[0]), n.in(d.initial[0]).Addr()) == f.Index[0]
		}
		if value.IsNetwork(f.Type) && slices.ContainsFunc(d.initial, isLossy) && !slices.ContainsFunc(d.networks, isReceived) {
			warnings = append(warnings, "the network "+f.Name+" is Lossy, but loses nothing: only Receive adds the action that loses messages")
		}
	}
	return warnings
}
