package symbolic

import "slices"

// This file leaves assumptions out, which can only make the solver prove less.

// A search finds the terms that have a part of some kind.
type search struct {
	matches func(*term) bool
	known   map[*term]bool
}

func newSearch(matches func(*term) bool) search { return search{matches, map[*term]bool{}} }

func (s search) in(t *term) bool {
	found, ok := s.known[t]
	if !ok {
		found = s.matches(t) || slices.ContainsFunc(t.args, s.in)
		s.known[t] = found
	}
	return found
}

// calls returns a test for the first result of a function of package meaning that has a contract.
func (p *Program) calls(name string) func(*term) bool {
	name = p.function(name).FullName() + " 0"
	return func(t *term) bool { return t.op == opFunction && t.name == name }
}

// isOfSets reports whether a term is a quantifier over sets, as the axioms about their sizes are.
func isOfSets(t *term) bool { return t.op == opForall && t.args[1].sort.width > 0 }

// isSize reports whether a term is a number that a contract gives for one set.
func isSize(t *term) bool {
	return t.op == opFunction && t.sort == intSort && len(t.args) == 1 && t.args[0].sort.width > 0
}

// A selection has the assumptions that all goals of a stage get, and those that only a goal with the size of a set gets.
type selection struct {
	always, ofSets []*term
	sizes          search
}

// choose leaves out the axioms of joins if nothing else joins logs, and holds back those of sets.
func (p *Program) choose(stage stage) selection {
	joins, c := newSearch(p.calls("joins")), selection{sizes: newSearch(isSize)}
	isJoined := slices.ContainsFunc(stage.assumed, func(t *term) bool { return t.op != opForall && joins.in(t) }) ||
		slices.ContainsFunc(stage.goals, func(g goal) bool { return joins.in(g.cond) })
	for _, t := range stage.assumed {
		switch {
		case isOfSets(t):
			c.ofSets = append(c.ofSets, t)
		case t.op != opForall || isJoined || !joins.in(t):
			c.always = append(c.always, t)
		}
	}
	return c
}

// with adds to a query the axioms that it needs.
func (c selection) with(query *term) *term {
	if c.ofSets != nil && c.sizes.in(query) {
		return and(query, and(c.ofSets...))
	}
	return query
}

// forgetIdleInputs removes the assumptions about single inputs that nothing else mentions, such as the range of a parameter of
// another action. A new field then changes only the queries of the steps that read it, and the cache answers the others.
func (s *step) forgetIdleInputs() {
	needed := map[*term]bool{}
	for _, t := range append([]*term{s.enabled}, s.details...) {
		addParts(needed, t)
	}
	subject := map[*term]*term{}
	for i, stage := range s.stages {
		for _, g := range stage.goals {
			addParts(needed, g.cond)
		}
		s.stages[i].assumed = conjuncts(nil, stage.assumed)
		for _, t := range s.stages[i].assumed {
			if subject[t] = soleInput(t); subject[t] == nil {
				addParts(needed, t)
			}
		}
	}
	for i := range s.stages {
		s.stages[i].assumed = slices.DeleteFunc(s.stages[i].assumed, func(t *term) bool { return subject[t] != nil && !needed[subject[t]] })
	}
}

// conjuncts adds formulas to a list, and each conjunction as its parts.
func conjuncts(list, formulas []*term) []*term {
	for _, t := range formulas {
		if t.op == "and" {
			list = conjuncts(list, t.args)
		} else {
			list = append(list, t)
		}
	}
	return list
}

// soleInput returns the constant that a term is about, or nil if it has several, or any other function.
func soleInput(t *term) (input *term) {
	hasOther := newSearch(func(part *term) bool {
		if part.op == opFunction && part.args == nil && input == nil {
			input = part
		}
		return part.op == opFunction && part != input
	})
	if hasOther.in(t) {
		return nil
	}
	return input
}
