package logic

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Example is a finite state that satisfies all axioms and invariants, with a step from it.
type Example struct {
	Before, After *Structure
	values        map[*Var]int
}

// Value returns the value of a parameter of the action, or of a variable of the violated fact.
func (e *Example) Value(v *Var) int { return e.values[v] }

// Counterexample returns a state in which every invariant holds and the obligation does not, or nil
// if there is none within the bounds. The state need not be reachable. The bounds give the size of
// each sort, and the meaning of those fixed symbols that the solver may not choose.
func (s Solver) Counterexample(ctx context.Context, o Obligation, bounds *Structure) (*Example, error) {
	return s.example(ctx, o.violation(), o.Action, bounds)
}

// Enabled returns a state in which every invariant holds and the action is enabled, or nil if there
// is none within the bounds.
func (s Solver) Enabled(ctx context.Context, a *Action, bounds *Structure) (*Example, error) {
	return s.example(ctx, a.enabled(), a, bounds)
}

func (s Solver) example(ctx context.Context, q query, a *Action, bounds *Structure) (*Example, error) {
	t, given := bounds.theory, bounds.functions
	for _, f := range slices.Concat(t.Facts, t.examples) {
		if f.Kind == "axiom" || f.Kind == "example" || f.Kind == "invariant" && a != t.Init {
			q.formulas = append(q.formulas, f.closed())
		}
	}
	// Formulas that mention only predefined symbols are evaluated below, not by the solver.
	asked := query{q.constants, slices.DeleteFunc(slices.Clone(q.formulas), func(f *expr) bool {
		return !f.contains(func(e *expr) bool {
			return e.op == opApply && given[e.symbol.index] == nil || e.op == opVar && slices.Contains(q.constants, e.v)
		})
	})}
	var terms []*expr
	for _, v := range q.constants {
		terms = append(terms, variable(v))
	}
	for _, symbol := range t.Symbols {
		bounds.tuples(symbol.Args, Args{}, 0, func(args Args) bool {
			term := apply(symbol)
			for i, sort := range symbol.Args {
				term.args = append(term.args, &expr{op: opValue, sort: sort, value: args[i]})
			}
			if f := given[symbol.index]; f != nil {
				asked.formulas = append(asked.formulas, formula(opEqual, term, &expr{op: opValue, sort: term.sort, value: f(args)}))
			}
			terms = append(terms, term)
			return true
		})
	}
	text := &script{theory: t, finite: bounds, bound: map[*Var]int{}}
	text.query(asked)
	for _, term := range terms {
		text.WriteString("(get-value (")
		text.expr(term)
		text.WriteString("))\n")
	}
	sat, reply, err := s.run(ctx, text.String(), false)
	if err != nil || !sat {
		return nil, err
	}
	e, err := readExample(bounds, terms, reply)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.Name, err)
	}
	// Check that the solver interprets the formulas as a Matcher does.
	if !e.Before.holds(formula(opAnd, q.formulas...)) {
		return nil, fmt.Errorf("%s returned an example that does not satisfy the query", s.Name)
	}
	e.After = e.Before
	if a != nil {
		e.After = e.Before.after(a.compiled)
	}
	return e, nil
}

// readExample reads one line "((term value))" for each term.
func readExample(sizes *Structure, terms []*expr, reply string) (*Example, error) {
	e := &Example{Before: sizes.theory.NewStructure(), values: map[*Var]int{}}
	e.Before.Sizes = sizes.Sizes
	lines := strings.Split(strings.TrimSpace(reply), "\n")
	if len(lines) != len(terms) {
		return nil, fmt.Errorf("got %d values for %d terms", len(lines), len(terms))
	}
	tables := map[*Symbol]map[Args]int{}
	for i, term := range terms {
		text := strings.TrimRight(lines[i][strings.LastIndex(lines[i], " ")+1:], ")\r")
		value := sizes.Size(term.sort) - 1
		for value >= 0 && valueName(term.sort, value) != text {
			value--
		}
		if value < 0 {
			return nil, fmt.Errorf("cannot read the value in %q", lines[i])
		}
		if term.op == opVar {
			e.values[term.v], e.Before.env[term.v.index] = value, value
			continue
		}
		table := tables[term.symbol]
		if table == nil {
			table = map[Args]int{}
			tables[term.symbol] = table
			e.Before.functions[term.symbol.index] = func(a Args) int { return table[a] }
		}
		var args Args
		for j, a := range term.args {
			args[j] = a.value
		}
		table[args] = value
	}
	return e, nil
}
