package machine

// This file decides what becomes of a refused message, and warns if a verdict may depend on a choice that the model
// has not made.
//
// A handler that returns false refuses a message. A real node either ignores such a message, which is then gone, or
// keeps it for later. Neither reading covers the other: a message that waits blocks a FIFO link and fills a bound, but
// it also gets a second chance. Unless the model chooses, the message waits.

import "fmt"

// Refusal is what happens to a message that its handler refuses.
type Refusal uint8

// The readings of a refusal.
const (
	unstated Refusal = iota
	Waits
	Ignored
)

// Faults are those of a network in one state.
type Faults struct{ Lossy, Duplicating, FIFO bool }

// keepsDelivered reports whether a delivery leaves its message in flight.
func (f Faults) keepsDelivered() bool { return f.Duplicating && !f.FIFO }

// SetRefusal declares what happens to the messages that the action refuses.
func (r *Rule) SetRefusal(reading Refusal) {
	r.owner.mustBeOpen("the refused messages of " + r.name)
	switch {
	case r.received == nil:
		r.owner.Fail("Ignores and Waits need an action that receives messages, which %s does not", r.name)
	case r.refusal != unstated && r.refusal != reading:
		r.owner.Fail("%s has both Ignores and Waits: keep Waits, and return true for a message that is ignored", r.name)
	}
	r.refusal = reading
}

// The kinds of network on which an action has refused a message.
const (
	refusedInBag = 1 << iota
	refusedInQueue
	refusedIfLossy
)

// refuse records that an action has refused a message, and reports whether a step removes the message.
func (w *Worker) refuse(r *Rule, f Faults) (ignored bool) {
	var where uint32 = refusedInBag
	switch {
	case r.main != r || f.keepsDelivered(): // Both readings leave the state as it is.
		return false
	case f.Lossy:
		where = refusedIfLossy
	case f.FIFO:
		where = refusedInQueue
	}
	if w.mayWarn && r.refused.Load()&where == 0 {
		r.refused.Or(where)
	}
	return r.refusal == Ignored || r.refusal == unstated && w.ignoresRefused
}

// unstatedRefusals returns the actions whose refusals have no declared reading, although that may decide a verdict.
// seesNetwork reports whether anything but the handlers may depend on the messages in flight.
func (d *Definition) unstatedRefusals(seesNetwork bool) (rules []*Rule) {
	for _, r := range d.rules {
		var matters uint32 = refusedInQueue
		if seesNetwork || d.claimsProgress() {
			matters |= refusedInBag
		}
		if d.Live() && r.isFair() { // Otherwise a loss does all that ignoring does.
			matters |= refusedIfLossy
		}
		if r.refusal == unstated && r.refused.Load()&matters != 0 {
			rules = append(rules, r)
		}
	}
	return rules
}

func (d *Definition) claimsProgress() bool { return d.Live() || d.terminal.Any() }

// refusalWarning describes an action of unstatedRefusals. outcome, if not empty, is the result of the other reading.
func refusalWarning(r *Rule, outcome string) Warning {
	effect := "stays in flight, and is offered again"
	if r.refused.Load()&refusedInQueue != 0 {
		effect = "blocks its FIFO link until it is accepted"
	}
	return Warning{
		Finding: fmt.Sprintf("%s refuses messages, and a refused message %s%s", r.nameAndSite(), effect, outcome),
		Remedy:  "Call Ignores on the action if the node discards such a message, or Waits if it keeps it for later",
	}
}

// statedRefusals describes the declared readings that a search has used.
func (d *Definition) statedRefusals() (assumptions []string) {
	for reading, text := range [...]string{Waits: "a message waits if it is refused by %s", Ignored: "a message is discarded if it is refused by %s"} {
		names := namesOf(d.rules, func(r *Rule) bool { return r.refusal == Refusal(reading) && r.refused.Load() != 0 })
		if text != "" && names != "" {
			assumptions = append(assumptions, fmt.Sprintf(text, names))
		}
	}
	return assumptions
}

// checkRefusals searches a small model again with refused messages ignored. Since a search also delays each delivery,
// that covers every mixture of both readings, but only for safety.
func (a *audit) checkRefusals(f *findings, distinct uint64) {
	d := a.setup.d
	rules, outcome := d.unstatedRefusals(a.seesNetwork()), ""
	if rules == nil {
		return
	}
	if a.Tests && distinct <= smallModel && !d.claimsProgress() {
		w := a.setup.newWorker()
		w.mayWarn, w.ignoresRefused = false, true
		switch g := a.explore(w, 4*int(distinct)+1000); {
		case g.violated.Any():
			outcome = "; if it is discarded instead, " + d.properties[g.violated.Lowest()].Name + " is violated"
		case g.complete:
			f.checks = append(f.checks, "the properties also hold if a message is discarded when it is refused by "+namesOf(rules, nil))
			return
		}
	}
	for _, r := range rules {
		f.warn(refusalWarning(r, outcome))
	}
}

// seesNetwork reports whether a function other than a handler may have read a network.
func (a *audit) seesNetwork() bool {
	if a.setup.parts == nil {
		return true
	}
	for _, r := range a.setup.d.rules {
		if !r.cached() {
			return true
		}
	}
	return a.anyJournal(func(j *journal) bool {
		c := j.worker.cache
		return j.bypassedCache || j.worker.checksSteps || max(c.verdicts.ofBounds.reads, c.verdicts.ofProperties.reads) > readsNothing
	})
}
