package machine

// This file reports what a pass rests on: its assumptions, the checks of the model that were made, and the warnings.
// A warning that the model has not answered withdraws the pass. The findings here need the audit of a search;
// stepfindings.go has those that do not.

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/report"
)

// Receives reports whether the model receives messages from a network, and whether any may lose those of a queue.
func (d *Definition) Receives() (messages, lossyQueues bool) {
	for _, n := range d.networks {
		for _, s := range d.initial {
			lossyQueues = lossyQueues || n.faults(s).FIFO && n.faults(s).Lossy
		}
	}
	return len(d.networks) > 0, lossyQueues
}

// findings are what a verdict rests on.
type findings struct {
	assumptions []string // what the verdict takes for granted
	checks      []string // what was tested about the model itself
	warnings    []Warning
}

func (f *findings) warn(warnings ...Warning) { f.warnings = append(f.warnings, warnings...) }

// answers returns all assumptions, and the warnings that the model has not answered.
func (f *findings) answers(d *Definition) (assumptions, unanswered []string) {
	assumptions, unanswered = d.Answer(f.warnings...)
	return append(f.assumptions, assumptions...), unanswered
}

// reportFindings reports what a pass rests on, and withdraws it if the model leaves a warning unanswered.
func (a *audit) reportFindings(r *checker.Result) {
	d, f := a.setup.d, &a.findings
	for _, b := range r.Bounds {
		if b.States > 0 {
			f.assumptions = append(f.assumptions, "nothing goes wrong beyond the bound "+b.Name)
		}
	}
	d.addStepFindings(f)
	a.checkRefusals(f, r.Distinct)
	a.checkKeptMessages(f, r.Distinct)
	f.warn(a.clockValues()...)
	if a.isPartial(r) {
		a.warnIfPartial(f)
	} else {
		a.checkKinds(f)
		a.warnOfSharedQueue(f)
		a.checkEnds(f, r.Distinct)
		a.checkRefinements(f)
	}
	r.Checks = append(r.Checks, f.checks...)
	r.Assumptions, r.Warnings = f.answers(d)
	if objection := report.Objection(r.Warnings); objection != "" {
		r.Status, r.Vacuity = report.Vacuous, objection
	}
}

// warnIfPartial warns if the states that other processes have expanded may have given a warning.
func (a *audit) warnIfPartial(f *findings) {
	d := a.setup.d
	if len(d.networks) > 0 || len(d.refinements) > 0 || d.terminal.Any() || a.Symmetry {
		f.warn(Warning{
			Name:    "partial audit",
			Finding: "the warnings cover only the states that this process has expanded, and not those before a checkpoint or on other ranks",
			Remedy:  "run the whole search in one process",

			OnlyIfStrict: true,
		})
	}
}

// warnOfSharedQueue warns if messages without a sender wait in one FIFO queue, which hides the races between them.
func (a *audit) warnOfSharedQueue(f *findings) {
	if a.sharesQueue() {
		f.warn(Warning{
			Name:    "shared queue",
			Finding: "the messages from Nobody to a node share one queue of the FIFO network, so they never overtake each other",
			Remedy:  "give each sender an Actor",
		})
	}
}

// checkEnds warns of the deadlocks that a step which is always enabled hides from AtEnd.
func (a *audit) checkEnds(f *findings, distinct uint64) {
	const cycles = "A step that is always enabled, such as a heartbeat, hides a deadlock from AtEnd"
	ended := a.anyJournal(func(j *journal) bool { return j.sawEnd })
	var w *Worker
	var g stateGraph
	for i, p := range a.setup.d.properties {
		if !p.Terminal || !a.Selected.Has(i) {
			continue
		}
		warning := Warning{Name: "cycles in " + p.Name, Remedy: "claim progress with Eventually or LeadsTo"}
		if !ended && a.setup.d.Live() { // A system may never stop, if it claims progress instead.
			f.checks = append(f.checks, p.Name+": no state was an end, so only the liveness properties claim progress")
			continue
		}
		if !ended {
			warning.Finding = fmt.Sprintf("no state was an end, so %s never applied. %s", p.Name, cycles)
			f.warn(warning)
			continue
		}
		if w == nil && a.Tests && distinct <= smallModel {
			w = a.setup.newWorker()
			g = a.explore(w, int(distinct))
		}
		f.checks = append(f.checks, p.Name+": some states were an end. "+cycles)
		if !g.complete {
			continue
		}
		targets := slices.Clone(g.cut)
		for n, state := range g.states {
			if w.mayEnd(&p, state) {
				targets = append(targets, n)
			}
		}
		if n := g.firstWithoutPath(targets); n >= 0 {
			warning.Finding = fmt.Sprintf("steps go on for ever from the state %s, and never make %s true. %s",
				a.setup.d.text(w.plainOf(stringBytes(g.states[n]))), p.Name, cycles)
			f.warn(warning)
		}
	}
}

// mayEnd reports whether a terminal invariant accepts a state as an end.
func (w *Worker) mayEnd(p *Property, state string) bool {
	w.loadLasting(stringBytes(state))
	return p.State(w.resetWork())
}

// clockValues warns of the numbers in the states that are close to the current Unix time, in any usual unit.
func (a *audit) clockValues() (warnings []Warning) {
	const states, year = 32, 365 * 24 * 3600
	d, w, largest := a.setup.d, a.setup.newWorker(), map[string]uint64{}
	for _, state := range append(a.rareStates(), a.sample.list(states)...) {
		if plain := w.plainOf(stringBytes(state)); mayHoldTime(plain) {
			value.Sizes(d.value(d.Decode(plain)), "", largest)
		}
	}
	now := uint64(time.Now().Unix())
	for _, path := range slices.Sorted(maps.Keys(largest)) {
		isNow := func(perSecond uint64) bool {
			return max(largest[path]/perSecond, now)-min(largest[path]/perSecond, now) < year
		}
		if slices.ContainsFunc([]uint64{1, 1e3, 1e6, 1e9}, isNow) {
			warnings = append(warnings, Warning{
				Name:    "clock in " + path,
				Finding: path + " holds a reading of the real clock, which hardly moves during a search, so no timeout expires",
				Remedy:  "keep the time in the state and advance it in a step",
			})
		}
	}
	return warnings
}

// mayHoldTime reports whether a plain encoding may have a varint of five bytes or more.
func mayHoldTime(plain []byte) bool {
	run := 0
	for _, b := range plain {
		run++
		if b < 0x80 {
			run = 0
		}
		if run == 4 {
			return true
		}
	}
	return false
}

// sharesQueue reports whether a state of the sample has several messages without a sender in a queue.
func (a *audit) sharesQueue() bool {
	d := a.setup.d
	var w *Worker
	for _, n := range d.networks {
		if !slices.ContainsFunc(d.initial, func(s State) bool { return n.faults(s).FIFO }) {
			continue
		}
		if w == nil {
			w = a.setup.newWorker()
		}
		for _, state := range a.sample.list(examinedStates) {
			waiting := map[int]bool{}
			for _, envelope := range n.envelopes(d.Decode(w.plainOf(stringBytes(state)))).Seq2() {
				e := reportEnvelope(envelope)
				if e.From < 0 && waiting[e.To] {
					return true
				}
				waiting[e.To] = waiting[e.To] || e.From < 0
			}
		}
	}
	return false
}
