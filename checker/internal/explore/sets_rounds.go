package explore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sets"
	"github.com/quorate/quorate/checker/report"
)

// This file gives the verdict of a search by rounds (contract.Round). It has three outcomes:
//
//	violated  the System itself has replayed a counterexample (sets_replay.go)
//	holds     no first state is new, the Round's audit has passed, and its goals are reached
//	refused   otherwise

// searchRounds tries a System's Round, and then its fallbacks, until one is not refused.
func searchRounds(spec *Erased, system *interned, opt Options) (*report.Result, error) {
	began := time.Now()
	if system.sys.firstRound == nil {
		return nil, errors.New(spec.Info().Name + " sets Info.Rounds, but was not passed to InRounds")
	}
	var refusals []string
	for round := system.sys.firstRound(); ; {
		r, err := searchRound(spec, system, round, opt)
		if err != nil {
			return nil, err
		}
		refusals = append(refusals, r.Rounds.Refusals...)
		if round = round.fallback(); r.LimitedBy != report.Refused || round == nil {
			r.Rounds.Refusals, r.Seconds = refusals, time.Since(began).Seconds()
			return r, nil
		}
	}
}

// searchRound searches one Round of a System.
func searchRound(spec *Erased, system *interned, round *round, opt Options) (*report.Result, error) {
	info := round.system.info
	wanted, err := opt.selected(info)
	if err != nil {
		return nil, err
	}
	if named := wanted.And(round.unchecked); opt.Properties != nil && named.Any() {
		return nil, fmt.Errorf("%s is searched by rounds, which cannot decide %s", info.Name, strings.Join(propertyNames(info, named), ", "))
	}
	wanted = wanted.Without(round.unchecked)

	opt.Properties = nil // the method rests on all guarantees, so a pass of some needs them all
	ctx := ContextOf(&opt)
	searching, abandon := context.WithCancel(ctx)
	defer abandon()
	opt.Context = searching
	one := intern(round.system)
	s, err := newSetsRun(Erase[Tuple](one), one, opt)
	if err != nil {
		return nil, err
	}
	audits := &audits{isSerial: opt.Workers == 1, abandon: abandon, prepare: func() func() string {
		return round.audit(s.renamings, func() bool { return searching.Err() != nil })
	}}
	ends := newNumberedRound(round, s.sys, audits)
	s.run(wanted, ends)
	defer s.search.Free()
	if audits.hasAbandoned() { // how far the search got meanwhile is chance, and must not decide the verdict
		s.found.Violated, s.found.LimitedBy = contract.PropSet{}, sets.Abandoned
	}

	suspected := s.found.Violated
	s.found.Violated = suspected.And(wanted)
	violations, warnings, err := s.counterexamples(spec, func(path []sets.State, property int) []uint32 {
		return newReplay(newNumberedSystem(spec, system), ends, path).find(ctx, property)
	})
	if err != nil {
		return nil, err
	}

	if len(violations) == 0 && (s.isComplete() || suspected.Any()) {
		audits.runRest()
	}
	outcome := &report.Rounds{Searched: s.found.Rounds, Unchecked: propertyNames(info, round.unchecked)}
	var tested *report.Samples
	switch refusal := refusalOf(s, ends, suspected, wanted); {
	case ctx.Err() != nil: // the audit may be unfinished
		s.found.LimitedBy = sets.Canceled
	case len(violations) > 0:
		if s.found.LimitedBy == sets.Abandoned {
			s.found.LimitedBy = ""
		}
	case refusal != "":
		s.found.LimitedBy, outcome.Refusals = report.Refused, []string{refusal}
	default:
		tested, outcome.Untaken = s.testPass(), round.untaken()
	}
	r := s.result(info, wanted, s.isComplete() && len(violations) == 0, violations)
	r.Rounds, r.Samples, r.Warnings = outcome, tested, warnings
	return r, nil
}

// refusalOf returns the reason why a search that has no counterexample is no pass either, or "". The Round violates the
// suspected properties.
func refusalOf(s *setsRun, ends *numberedRound, suspected, wanted contract.PropSet) string {
	name := func(set contract.PropSet) string { return s.Info.Properties[set.Lowest()].Name }
	missed := ends.goals.Without(s.found.Reached)
	switch {
	case ends.audits.refusal != "":
		return ends.audits.refusal
	case suspected.And(wanted).Any():
		return fmt.Sprintf("%s seems to be violated within %d rounds, but no behaviour of the model was found that replays this",
			name(suspected.And(wanted)), s.found.Rounds)
	case suspected.Any():
		return name(suspected) + " seems to be violated, and the method rests on all guarantees"
	case s.isComplete() && missed.Any():
		return "the goal " + name(missed) + " is never reached, so the guarantees may hold only because nothing happens"
	case s.isComplete():
		return ends.untested
	}
	return ""
}

func propertyNames(info *contract.Info, set contract.PropSet) (names []string) {
	for i := range set.All() {
		names = append(names, info.Properties[i].Name)
	}
	return names
}
