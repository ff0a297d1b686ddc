package explore

// This file builds the result of a search from the counts of its workers.

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// totals holds the step counts of any search. Checkpoints use these field names.
type totals struct {
	Generated, Projected, Stuck, Stopped uint64
	Fired, Within                        [math.MaxUint8 + 1]uint64
	Bits                                 [BoundBits]uint64
}

// totals returns the sum of all workers' counts.
func (s *search) totals() (c totals) {
	for _, w := range s.workers {
		c.add(&totals{w.generated, w.projected, w.stuck, w.stopped, w.sink.fired, w.sink.Within, w.bits})
	}
	return c
}

func (c *totals) add(d *totals) {
	c.Generated, c.Projected, c.Stuck, c.Stopped = c.Generated+d.Generated, c.Projected+d.Projected, c.Stuck+d.Stuck, c.Stopped+d.Stopped
	for i := range c.Fired {
		c.Fired[i] += d.Fired[i]
		c.Within[i] += d.Within[i]
	}
	for i := range c.Bits {
		c.Bits[i] += d.Bits[i]
	}
}

// rankSummary is one rank's contribution to the result.
type rankSummary struct {
	totals
	Distinct, Unreduced, Sent uint64
	Workers                   int
	Memory                    report.Memory
	DeadEnd                   deadEnd
}

// fill completes a result that already has the state count and the limit.
func (c *totals) fill(r *report.Result, info *contract.Info, began time.Time) {
	r.Spec, r.Legend, r.Processes = info.Name, info.Legend, info.Processes
	r.Generated, r.Projected, r.Stuck, r.Stopped = c.Generated, c.Projected, c.Stuck, c.Stopped
	r.Actions = make([]report.ActionCount, len(info.Actions))
	for i, name := range info.Actions {
		r.Actions[i] = report.ActionCount{Name: name, Fired: c.Fired[i], Within: c.Within[i]}
	}
	limits := Limits(info)
	for bit, states := range c.Bits { // add the limits that were hit but are not listed in Info
		switch {
		case states == 0 || slices.ContainsFunc(limits, func(l Limit) bool { return l.Bit == bit }):
		case bit == InFlightBit:
			limits = append(limits, inFlightLimit(info))
		default:
			limits = append(limits, Limit{report.BoundCount{Name: fmt.Sprintf("bound %d", bit), Kind: "bound"}, bit})
		}
	}
	for _, l := range limits {
		l.States = c.Bits[l.Bit]
		r.Bounds = append(r.Bounds, l.BoundCount)
	}
	if !r.Exact {
		r.Omission = Omissions(r.Distinct)
	}
	r.Status = report.Holds
	if r.LimitedBy != "" {
		r.Status = report.Limit
	}
	r.Seconds = time.Since(began).Seconds()
}

// result merges the workers' counts and rebuilds counterexamples.
func (s *search) result() (*report.Result, error) {
	r := &report.Result{LimitedBy: s.limitedBy, Partial: s.partial, Exact: s.opt.Exact, Depth: s.depth, Levels: s.levels}
	mine := rankSummary{totals: s.totals(), Distinct: s.distinct(), Workers: len(s.active(len(s.workers))), Memory: s.memory, DeadEnd: s.deadEnd()}
	r.Symmetry, mine.Unreduced = s.orbits()
	if s.peers != nil {
		r.Ranks, mine.Sent = s.peers.Size(), s.peers.sent
	}
	var all totals
	var stuck deadEnd
	for _, part := range gather(s.peers, mine) {
		all.add(&part.totals)
		stuck.take(part.DeadEnd)
		r.Distinct, r.Unreduced, r.BytesSent, r.Workers = r.Distinct+part.Distinct, r.Unreduced+part.Unreduced, r.BytesSent+part.Sent, r.Workers+part.Workers
		m, p := &r.Memory, part.Memory
		m.Tables, m.Filter, m.Suspects, m.Frontier = m.Tables+p.Tables, m.Filter+p.Filter, m.Suspects+p.Suspects, m.Frontier+p.Frontier
		m.Parents, m.States, m.Program, m.Disk = m.Parents+p.Parents, m.States+p.States, m.Program+p.Program, m.Disk+p.Disk
	}
	all.fill(r, s.info, s.began)
	if s.opt.Unreduced {
		r.Orbits, r.Distinct, r.Levels = r.Distinct, r.Unreduced, s.fullLevels
		if !r.Exact {
			r.Omission = Omissions(r.Orbits)
		}
	}
	if s.wide {
		r.FingerprintBits, r.Omission = 96, r.Omission/(1<<32)
	}
	if s.keptNarrow != "" && cmp.Or(r.Orbits, r.Distinct) >= s.opt.large() {
		r.Warnings = append(r.Warnings, "a search of this size would use fingerprints of 96 bits, but this one has 64, since "+s.keptNarrow)
	}
	r.TableBytes, r.Initial, r.Widest = r.Memory.Tables, r.Levels[0], slices.Max(r.Levels)
	if s.limitedBy != "" {
		r.Checkpoint = s.last
	}
	if s.goal != nil {
		return r, s.addGoalResult(r)
	}
	if err := s.addVerdicts(r); err != nil {
		return r, err
	}
	if len(r.Violations) == 0 {
		var err error
		if r.StuckTrace, err = s.stuckTrace(stuck); err != nil {
			return r, err
		}
	}
	if s.opt.Coverage {
		r.Coverage = s.coverage(r)
		r.Coverage.Warn(s.info, r)
	}
	if !s.opt.Explain {
		return r, nil
	}
	var tallies []*blockedTally
	for _, w := range s.workers {
		if w.blocked != nil {
			tallies = append(tallies, w.blocked)
		}
	}
	r.Explanation = explain(s.workers[0].spec, &s.opt, s.selected, r, tallies)
	return r, nil
}

func (s *search) addVerdicts(r *report.Result) error {
	known := s.known.And(s.selected)
	r.Properties = verdicts(s.info, s.selected, known, s.reached, s.limitedBy != "" || s.endedByViolation())
	r.MarkUntested(s.info, s.reached)
	for i := range each(known.Without(s.restating), known.And(s.restating)) {
		r.Status = report.Violated
		edges, err := s.edges(s.found[i].Ref)
		if err != nil {
			return err
		}
		v, err := violation(s.workers[0].spec, i, edges)
		if err != nil {
			return err
		}
		r.Violations = append(r.Violations, v)
	}
	return nil
}

// verdicts classifies the selected properties as violated, reached or neither. If the search ended early,
// properties that are neither violated nor reached get the verdict "open".
func verdicts(info *contract.Info, selected, known, reached contract.PropSet, early bool) []report.PropertyResult {
	var list []report.PropertyResult
	for i, p := range info.Properties {
		if !selected.Has(i) {
			continue
		}
		verdict, never := "holds", "never"
		if early {
			verdict, never = "open", "open"
		}
		switch {
		case p.Kind == contract.Sometimes && reached.Has(i):
			verdict = "reached"
		case p.Kind == contract.Sometimes:
			verdict = never
		case known.Has(i):
			verdict = "violated"
		}
		list = append(list, report.PropertyResult{Name: p.Name, Kind: p.Kind.String(), Restates: p.Restates, Verdict: verdict, Subject: p.Subject})
	}
	return list
}

func (s *search) addGoalResult(r *report.Result) error {
	if r.Status != report.Limit {
		r.Status = report.Absent
	}
	for i := range each(s.known) {
		r.Status = report.Found
		trace, err := s.traceTo(s.found[i].Ref, s.found[i].FP)
		if err != nil {
			return err
		}
		if r.Witness == nil {
			r.Witness = trace
		}
		r.Nearest[i] = trace
	}
	return nil
}

// Limit is a bound, a budget or the maximum number of messages in flight, with its bit in Sink.Met.
type Limit struct {
	report.BoundCount
	Bit int
}

// Limits returns the limits of a model, in the order of Result.Bounds.
func Limits(info *contract.Info) (list []Limit) {
	for i, name := range info.Bounds {
		list = append(list, Limit{report.BoundCount{Name: name, Kind: "bound"}, i})
	}
	for i, b := range info.Budgets {
		if i > 0 {
			list = append(list, Limit{report.BoundCount{Name: b.Name, Kind: "budget", Limit: int(b.Limit)}, BudgetBit + i})
		}
	}
	if info.MaxInFlight > 0 {
		list = append(list, inFlightLimit(info))
	}
	return list
}

func inFlightLimit(info *contract.Info) Limit {
	name := "messages"
	if info.AnyInFlight {
		name = "messages without a connection"
	}
	return Limit{report.BoundCount{Name: name, Kind: "in flight", Limit: info.MaxInFlight}, InFlightBit}
}

// Omissions returns the expected number of states that are missed because of 64-bit fingerprints, which also limits the chance
// that any is. A state is missed only if another one has its fingerprint, however often it is reached, so each pair of states
// counts once.
func Omissions(distinct uint64) float64 {
	n := float64(distinct)
	return n * n / 2 / (1 << 64)
}
