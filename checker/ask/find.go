package ask

// This file finds a shortest behaviour that matches a query.

import (
	"fmt"

	"github.com/expr-lang/expr/types"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// Find matches a query with a shortest behaviour, in Result.Witness: a path to a state that satisfies a
// predicate, or a behaviour in which predicates hold one after another. Status is Found, Absent or Limit.
// Properties are not checked.
//
// Predicates are written in the language of expr-lang.org. They may use the names from the specification's
// Environment, and these names for the last step: action, process, was (the values in the previous state) and
// changed("A.role"). An unknown name is an error. The temporal operators are:
//
//	P then Q while R    P holds, Q holds later, and R holds in all states between them
//	eventually P        P holds now or later
//	always P, never P   P holds in this and all later states; in none of them
//	P until Q           Q holds now or later, and P holds in all states before that
//	P before Q          P holds now or later, and Q does not hold up to then
//	P since Q           Q holds now or later, and P holds from the next state to the end
//	next P, finally P   P holds in the next state; in the last state
//
// and, or, not and parentheses combine them. then has the lowest precedence, followed by until, before and since. A
// query applies to the whole behaviour from its first state, except that a bare predicate may hold anywhere. The
// behaviour is finite: "always P" does not constrain the states after its last one.
func Find[S any](spec explore.Spec[S], text string, opt explore.Options) (*report.Result, error) {
	return find(explore.Erase(spec), text, opt)
}

func find(spec *explore.Erased, text string, opt explore.Options) (_ *report.Result, err error) {
	defer explore.Recover(&err)
	if spec.Env == nil {
		return nil, fmt.Errorf("%s defines no names for predicates: add the method Env to its specification", spec.Info().Name)
	}
	q := &query{text: text, spec: spec}
	only, err := q.parse()
	if err != nil {
		return nil, err
	}
	q.synonyms.Report(opt.Notes)
	if only == nil {
		return q.find(opt)
	}
	r, err := explore.Search(spec, opt, goalOf(q.conditionOf(only)))
	if err != nil {
		return nil, err
	}
	if n := len(r.Witness); n > 0 && !only.holds(spec.Env(spec.Type.Unbox(r.Witness[n-1].State))) {
		return nil, explore.ModelErrorf("%s: Env returned different values for the same state: it must depend only on the state", r.Spec)
	}
	r.Question = text
	return r, nil
}

// find searches the behaviours that can still match the query.
func (q *query) find(opt explore.Options) (*report.Result, error) {
	if opt.Projected {
		return nil, fmt.Errorf("counting states without budgets is not supported for a temporal query")
	}
	if err := checkParcel(q.spec.Type); err != nil {
		return nil, err
	}
	r, err := explore.Search(explore.Erase(newQuerySpec(q, opt.SkipValidation).Fork()), opt, func(s explore.State) contract.Props {
		if q.automaton.Accepts(uint32(store.As[queryState](s).Q)) {
			return 1
		}
		return 0
	})
	if err != nil {
		return nil, err
	}
	r.Question = q.text
	// A state from which the query can no longer match is not a deadlock.
	r.Stuck, r.Stopped = 0, 0
	for i := range r.Witness {
		s := r.Witness[i].State.(queryState)
		r.Witness[i].State = q.spec.Type.Box(s.S.state())
	}
	return r, nil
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

// Witnesses finds a shortest behaviour that reaches each named Sometimes property. If names is empty, it covers all
// Sometimes properties.
func Witnesses[S any](spec explore.Spec[S], names []string, opt explore.Options) (*report.Result, error) {
	return explore.Witnesses(explore.Erase(spec), names, opt)
}
