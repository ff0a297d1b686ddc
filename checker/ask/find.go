package ask

import (
	"fmt"
	"sync"

	"github.com/expr-lang/expr/types"
	"github.com/expr-lang/expr/vm"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/formula"
	"github.com/quorate/quorate/checker/report"
)

// Find answers a question with a shortest behaviour, in Result.Witness: a path to a state that satisfies a
// predicate, or a behaviour in which predicates hold one after another. Status is Found, Absent or Limit.
// Properties are not checked.
//
// Predicates are in the language of expr-lang.org, over the names that the
// specification's Environment gives, and those of the step that led to a state:
// action, process, was (the names of the state before), changed("A.role"). An unknown
// name is an error. About the order in which things happen speak
//
//	P then Q while R    P, at a later state Q, and in all states between them R
//	eventually P        P now or later
//	always P, never P   P in this and all later states of the behaviour; in none
//	P until Q           Q now or later, and P in all states before
//	P before Q          P now or later, and up to then not Q
//	P since Q           Q now or later, and from the next state on, to the end, P
//	next P, finally P   P in the next state; in the last
//
// and, or, not and parentheses combine them. then has the lowest precedence, followed by until, before and since. A
// question applies to the whole behaviour from its first state, except that a bare predicate may hold anywhere. The
// behaviour is finite: "always P" does not constrain the states after its last one.
func Find[S any](spec explore.Spec[S], text string, opt explore.Options) (_ *report.Result, err error) {
	defer explore.Recover(&err)
	env, ok := spec.(contract.Environment[S])
	if !ok {
		return nil, fmt.Errorf("%s gives no names for predicates: its specification needs the method Env", spec.Info().Name)
	}
	q, only, err := inquire(spec, env, text)
	if err != nil {
		return nil, err
	}
	q.synonyms.Tell(opt.Notes)
	if only == nil {
		return q.find(opt)
	}
	machines := sync.Pool{New: func() any { return new(vm.VM) }}
	matches := func(s *S) contract.Props {
		machine := machines.Get().(*vm.VM)
		defer machines.Put(machine)
		out, err := machine.Run(only.program, env.Env(s))
		if err != nil {
			panic(&formula.PredicateError{Cause: err})
		}
		if out.(bool) {
			return 1
		}
		return 0
	}
	r, err := explore.Search(spec, opt, matches)
	if err != nil {
		return nil, err
	}
	if n := len(r.Witness); n > 0 && matches(new(r.Witness[n-1].State.(S))) == 0 {
		return nil, explore.Mistake("%s: Env gives different values for the same state: it must depend on nothing but the state", r.Spec)
	}
	r.Question = text
	return r, nil
}

// find searches the behaviours that may still answer.
func (q *inquiry[S]) find(opt explore.Options) (*report.Result, error) {
	if opt.Projected {
		return nil, fmt.Errorf("counting states without budgets is not supported for a temporal question")
	}
	if err := explore.CheckParcel[S](); err != nil {
		return nil, err
	}
	r, err := exploreAsked(newAsking(q, opt.SkipValidation).Fork(), opt, func(s *asked) contract.Props {
		if q.automaton.Accepts(uint32(s.Q)) {
			return 1
		}
		return 0
	})
	if err != nil {
		return nil, err
	}
	r.Question = q.text
	// That no way on answers is no deadlock.
	r.Stuck, r.Stopped = 0, 0
	for i := range r.Witness {
		s := r.Witness[i].State.(asked)
		r.Witness[i].State = *explore.Opened[S](&s.S)
	}
	return r, nil
}

// exploreAsked is a function of its own so that it is compiled here.
func exploreAsked(spec explore.Spec[asked], opt explore.Options, goal func(*asked) contract.Props) (*report.Result, error) {
	return explore.Search(spec, opt, goal)
}

// typesOf makes unknown names an error at every depth, not only at the top.
func typesOf(env map[string]any) types.Map {
	m := types.Map{}
	for name, value := range env {
		switch v := value.(type) {
		case nil:
			m[name] = types.Any
		case map[string]any:
			m[name] = typesOf(v)
		default:
			m[name] = types.TypeOf(v)
		}
	}
	return m
}

// Witnesses finds a shortest behaviour for each Sometimes property of these names, or for all
// of them if there are none.
func Witnesses[S any](spec explore.Spec[S], names []string, opt explore.Options) (*report.Result, error) {
	return explore.Witnesses(spec, names, opt)
}
