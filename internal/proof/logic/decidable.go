package logic

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Decidable returns an error unless the obligation is stratified: no chain of functions and
// existential quantifiers leads from a universally quantified variable back to its own sort. Such
// formulas have finitely many instances, so a solver can decide them, and they have a finite model
// if they have any.
func (o Obligation) Decidable() error {
	g := sortGraph{}
	for _, f := range o.violation().formulas {
		g.add(o.Fact, f, true, map[*Var][]*Var{})
	}
	for _, h := range o.hypotheses() {
		g.add(h.fact, h.formula, true, map[*Var][]*Var{})
	}
	var shortest []edge
	for _, s := range o.theory.Sorts {
		if cycle := g.cycle(s); cycle != nil && (shortest == nil || len(cycle) < len(shortest)) {
			shortest = cycle
		}
	}
	if shortest == nil {
		return nil
	}
	var steps strings.Builder
	for _, e := range shortest {
		fmt.Fprintf(&steps, "  each %s may give a new %s: %s\n", e.from.Name, e.to.Name, strings.Join(g.causes(e), ", "))
	}
	return fmt.Errorf("obligation %s is outside the decidable fragment, because sort %s depends on itself:\n%s%s",
		o.Name(), shortest[0].from.Name, &steps, remedyOfCycle)
}

const remedyOfCycle = `Remove all causes of one line. Give a fact explicit arguments after "using", or replace its quantifier by a variable of the fact.`

// An edge says that each value of one sort may give rise to a new term of another.
type edge struct {
	from, to *Sort
	// The cause is a function or a quantifier in a fact, which depends on a universally quantified variable.
	fact     *Fact
	cause    *expr
	variable *Var
}

// sortGraph has the edges that leave each sort.
type sortGraph map[*Sort][]edge

// add adds the edges of e, which is part of a fact and is asserted to be true or false. For each variable in scope,
// sources has the universally quantified variables that it depends on.
func (g sortGraph) add(fact *Fact, e *expr, asserted bool, sources map[*Var][]*Var) {
	connect := func(to *Sort) (from []*Var) {
		for _, v := range slices.SortedFunc(maps.Keys(sources), func(a, b *Var) int { return a.index - b.index }) {
			if !e.mentions(v) {
				continue
			}
			from = append(from, sources[v]...)
		}
		for _, v := range from {
			if to.values == nil {
				g[v.Sort] = append(g[v.Sort], edge{v.Sort, to, fact, e, v})
			}
		}
		return from
	}
	switch e.op {
	case opForall, opExists:
		inner := maps.Clone(sources)
		if (e.op == opForall) == asserted {
			inner[e.v] = []*Var{e.v}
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
			g.add(fact, a, !asserted, sources)
		case a.sort == boolSort && (e.op == opEqual || e.op == opApply || e.op == opIf && i == 0):
			g.add(fact, a, true, sources)
			g.add(fact, a, false, sources)
		default:
			g.add(fact, a, asserted, sources)
		}
	}
}

// cycle returns a shortest path from a sort back to itself, or nil.
func (g sortGraph) cycle(start *Sort) []edge {
	paths := map[*Sort][]edge{}
	for queue := []*Sort{start}; len(queue) > 0; queue = queue[1:] {
		for _, e := range g[queue[0]] {
			if paths[e.to] != nil {
				continue
			}
			path := append(slices.Clone(paths[e.from]), e)
			if e.to == start {
				return path
			}
			paths[e.to], queue = path, append(queue, e.to)
		}
	}
	return nil
}

// causes names all edges between the same two sorts.
func (g sortGraph) causes(like edge) (list []string) {
	for _, e := range g[like.from] {
		if e.to != like.to {
			continue
		}
		var cause string
		if e.cause.op == opApply {
			cause = e.cause.symbol.Name
		} else {
			cause = fmt.Sprintf(`"%s %s"`, operators[e.cause.op], e.cause.v.Name)
		}
		cause += fmt.Sprintf(" for each %s in %s", e.variable.Name, e.fact.Name)
		if !slices.Contains(list, cause) {
			list = append(list, cause)
		}
	}
	return list
}
