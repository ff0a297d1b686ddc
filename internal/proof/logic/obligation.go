package logic

import "slices"

// Obligation is one solver query. It holds if its formulas cannot all be true.
type Obligation struct {
	theory *Theory
	Fact   *Fact
	// Action is the action that must preserve an invariant, or the theory's Init. It is nil for a lemma or theorem.
	Action *Action
}

// Name identifies the obligation, as in "OneVote/CastVote".
func (o Obligation) Name() string {
	if o.Action == nil {
		return o.Fact.Name
	}
	return o.Fact.Name + "/" + o.Action.Name
}

// Theory returns the theory in which the obligation is stated, which may be the base of an extended one.
func (o Obligation) Theory() *Theory { return o.theory }

// Obligations returns the obligations of a fact. An action that writes none of an invariant's symbols preserves the
// invariant and needs no obligation. If the obligations of all facts hold, all facts hold in every reachable state.
func (t *Theory) Obligations(f *Fact) []Obligation {
	switch f.Kind {
	case "axiom":
		return nil
	case "invariant":
		list := []Obligation{t.obligation(f, t.Init)}
		for _, a := range t.Actions {
			if f.body.contains(func(e *expr) bool { return e.op == opApply && a.writes(e.symbol) }) {
				list = append(list, t.obligation(f, a))
			}
		}
		return list
	}
	return []Obligation{t.obligation(f, nil)}
}

// Obligation returns the obligation that the mutation must fail.
func (m *Mutation) Obligation(t *Theory) Obligation { return t.obligation(m.Fails, m.Action) }

// query asks for values of the constants and symbols that make all formulas true.
type query struct {
	constants []*Var
	formulas  []*expr
}

// violation returns the query for a violation of the fact, without any hypotheses.
func (o Obligation) violation() query {
	if o.Action == nil {
		return query{slices.Clone(o.Fact.Vars), []*expr{not(o.Fact.body)}}
	}
	q := o.Action.enabled()
	q.constants = append(q.constants, o.Fact.Vars...)
	q.formulas = append(q.formulas, not(o.Action.after(o.Fact.body)))
	return q
}

func (a *Action) enabled() query {
	q := query{constants: slices.Clone(a.Params)}
	for _, g := range a.guards {
		q.formulas = append(q.formulas, g.cond)
	}
	return q
}

// query returns the violation together with the hypotheses that the proof names.
func (o Obligation) query() query {
	q := o.violation()
	for _, h := range o.hypotheses() {
		q.formulas = append(q.formulas, h.formula)
	}
	return q
}

// A hypothesis is a fact as an obligation assumes it.
type hypothesis struct {
	fact    *Fact
	formula *expr
}

func (o Obligation) hypotheses() (list []hypothesis) {
	f := o.Fact
	for _, axiom := range o.theory.Facts {
		if axiom.Kind == "axiom" && !axiom.body.contains(func(e *expr) bool { return e.op == opExists }) {
			list = append(list, hypothesis{axiom, axiom.closed()})
		}
	}
	if o.Action == o.theory.Init {
		return list
	}
	if o.Action != nil {
		list = append(list, hypothesis{f, f.body})
	}
	if f.induction != nil {
		smaller := o.fresh(f.induction, 0)
		holds := f.body.substitute(map[*Var]*expr{f.induction: variable(smaller)})
		list = append(list, hypothesis{f, forall([]*Var{smaller}, implies(less(variable(smaller), variable(f.induction)), holds))})
	}
	for _, u := range f.uses {
		if u.action != nil && u.action.Name != o.Action.Name {
			continue
		}
		// Rename the remaining variables, because a fact that uses itself already has them as constants.
		values := map[*Var]*expr{}
		var open []*Var
		for i, v := range u.fact.Vars {
			values[v] = u.args[i]
			if u.args[i] == nil {
				open = append(open, o.fresh(v, i))
				values[v] = variable(open[len(open)-1])
			}
		}
		list = append(list, hypothesis{u.fact, forall(open, u.fact.body.substitute(values))})
	}
	return list
}

// fresh returns the i-th variable that the theory does not use. It cannot be evaluated.
func (o Obligation) fresh(like *Var, i int) *Var {
	return &Var{like.Name, like.Sort, o.theory.vars + i}
}
