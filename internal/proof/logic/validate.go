package logic

import (
	"errors"
	"fmt"
	"slices"
)

// validate resolves the uses of facts, and checks the conditions on which the soundness of a proof
// and of a Matcher depends.
func (t *Theory) validate() error {
	if t.Init == nil {
		return errors.New(`the theory has no initial state: add "initially"`)
	}
	observable := t.observable()
	if len(observable) > maxObservable {
		return fmt.Errorf("the theory has %d state symbols, want at most %d", len(observable), maxObservable)
	}
	for _, s := range observable {
		if !t.Init.writes(s) {
			return fmt.Errorf(`%s has no initial value: set it in "initially"`, s.Name)
		}
	}
	for _, a := range t.Actions {
		if err := t.validateAction(a); err != nil {
			return fmt.Errorf("action %s: %w", a.Name, err)
		}
	}
	for _, f := range t.Facts {
		if f.Kind == "axiom" && f.body.contains(func(e *expr) bool { return e.op == opApply && e.symbol.Class != Fixed }) {
			return fmt.Errorf("axiom %s depends on the state: declare it as an invariant", f.Name)
		}
		for i := range f.uses {
			if err := t.resolve(&f.uses[i]); err != nil {
				return fmt.Errorf("%s: %w", f.uses[i].position, err)
			}
		}
	}
	for _, f := range t.Facts {
		if restsOn(f, f, map[*Fact]bool{}) {
			return fmt.Errorf("the proof of %s %s depends on itself, which is allowed only for invariants", f.Kind, f.Name)
		}
	}
	return nil
}

func (t *Theory) resolve(u *use) error {
	u.fact = t.Fact(u.name)
	if u.fact == nil {
		return fmt.Errorf("unknown fact %q", u.name)
	}
	if u.args == nil {
		u.args = make([]*expr, len(u.fact.Vars))
	}
	if !slices.EqualFunc(u.args, u.fact.Vars, func(a *expr, v *Var) bool { return a == nil || a.sort == v.Sort }) {
		return fmt.Errorf("the arguments do not match the variables of %s", u.name)
	}
	return nil
}

// restsOn reports whether f depends on target through lemmas and theorems alone. A path through an invariant is not
// a cycle, because an invariant assumes facts only about the previous state.
func restsOn(f, target *Fact, seen map[*Fact]bool) bool {
	if f.Kind == "invariant" || seen[f] {
		return false
	}
	seen[f] = true
	return slices.ContainsFunc(f.uses, func(u use) bool { return u.fact == target || restsOn(u.fact, target, seen) })
}

// validateAction checks that a is local: its guards, and its effects on everything except ghosts, depend only on
// its parameters and on the state of the acting process.
func (t *Theory) validateAction(a *Action) error {
	if len(a.Params) == 0 {
		return errors.New("the first parameter must be the acting process")
	}
	var exprs []*expr
	for _, g := range a.guards {
		if g.name != "receive" || g.cond.op != opApply || g.cond.symbol.Class != Network || g.cond.args[0].op != opVar {
			exprs = append(exprs, g.cond)
		}
	}
	for _, u := range a.updates {
		switch {
		case u.symbol.Class == State:
			exprs = append(exprs, apply(u.symbol, u.args...), u.value, u.cond)
		case u.symbol.Class == Network && (u.value != trueExpr || u.cond != trueExpr):
			return fmt.Errorf(`it sets %s: use "send"`, u.symbol.Name)
		}
	}
	process := a.Params[0]
	var err error
	formula(opAnd, exprs...).contains(func(e *expr) bool {
		switch {
		case e.op == opForall || e.op == opExists:
			// A Matcher sees all processes, but for other sorts it sees only some values and the values below them.
			if !e.bounded && e.v.Sort != process.Sort {
				err = fmt.Errorf("the quantifier over %s needs a bound", e.v.Name)
			}
		case e.op != opApply || e.symbol.Class == Fixed:
		case e.symbol.Class != State:
			err = fmt.Errorf("a guard or the new state depends on %s %s", e.symbol.Class, e.symbol.Name)
		case len(e.args) == 0 || e.args[0].op != opVar || e.args[0].v != process:
			err = fmt.Errorf("the action uses %s of a process other than %s", e.symbol.Name, process.Name)
		}
		return err != nil
	})
	return err
}
