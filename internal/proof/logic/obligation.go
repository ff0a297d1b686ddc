package logic

import (
	"fmt"
	"maps"
	"slices"
)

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
	q, f := o.violation(), o.Fact
	for _, axiom := range o.theory.Facts {
		if axiom.Kind == "axiom" && !axiom.body.contains(func(e *expr) bool { return e.op == opExists }) {
			q.formulas = append(q.formulas, axiom.closed())
		}
	}
	if o.Action == o.theory.Init {
		return q
	}
	if o.Action != nil {
		q.formulas = append(q.formulas, f.body)
	}
	if f.induction != nil {
		smaller := o.fresh(f.induction, 0)
		hypothesis := f.body.substitute(map[*Var]*expr{f.induction: variable(smaller)})
		q.formulas = append(q.formulas, forall([]*Var{smaller}, implies(less(variable(smaller), variable(f.induction)), hypothesis)))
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
		q.formulas = append(q.formulas, forall(open, u.fact.body.substitute(values)))
	}
	return q
}

// fresh returns the i-th variable that the theory does not use. It cannot be evaluated.
func (o Obligation) fresh(like *Var, i int) *Var {
	return &Var{like.Name, like.Sort, o.theory.vars + i}
}

// Decidable returns an error unless the obligation is stratified: no chain of functions and
// existential quantifiers leads from a universally quantified variable back to its own sort. Such
// formulas have finitely many instances, so a solver can decide them, and they have a finite model
// if they have any.
func (o Obligation) Decidable() error {
	g := sortGraph{}
	for _, f := range o.query().formulas {
		g.add(f, true, map[*Var][]*Sort{})
	}
	for _, s := range o.theory.Sorts {
		if g.reaches(s, s, map[*Sort]bool{}) {
			return fmt.Errorf("obligation %s is outside the decidable fragment, because sort %s depends on itself: instantiate the fact that causes the cycle with explicit arguments", o.Name(), s.Name)
		}
	}
	return nil
}

// sortGraph has an edge from A to B if each value of A may give rise to a new term of B.
type sortGraph map[*Sort][]*Sort

// add adds the edges of e, which is asserted to be true or false. For each variable in scope,
// sources has the sorts of the universally quantified variables that it depends on.
func (g sortGraph) add(e *expr, asserted bool, sources map[*Var][]*Sort) {
	connect := func(to *Sort) (from []*Sort) {
		for v, sorts := range sources {
			if e.mentions(v) {
				from = append(from, sorts...)
			}
		}
		for _, s := range from {
			if to.values == nil && !slices.Contains(g[s], to) {
				g[s] = append(g[s], to)
			}
		}
		return from
	}
	switch e.op {
	case opForall, opExists:
		inner := maps.Clone(sources)
		if (e.op == opForall) == asserted {
			inner[e.v] = []*Sort{e.v.Sort}
		} else {
			inner[e.v] = connect(e.v.Sort)
		}
		sources = inner
	case opApply:
		connect(e.sort)
	}
	for i, a := range e.args {
		switch {
		case e.op == opNot:
			g.add(a, !asserted, sources)
		case a.sort == boolSort && (e.op == opEqual || e.op == opApply || e.op == opIf && i == 0):
			g.add(a, true, sources)
			g.add(a, false, sources)
		default:
			g.add(a, asserted, sources)
		}
	}
}

func (g sortGraph) reaches(from, to *Sort, seen map[*Sort]bool) bool {
	if seen[from] {
		return false
	}
	seen[from] = true
	return slices.ContainsFunc(g[from], func(s *Sort) bool { return s == to || g.reaches(s, to, seen) })
}
