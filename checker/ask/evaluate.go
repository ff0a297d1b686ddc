package ask

import (
	"slices"
	"sync"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
	"github.com/expr-lang/expr/vm"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/formula"
)

// Few states have the same processes and the same messages, but many share one of the two. So a predicate that reads
// several parts of a state is split at its Boolean operators, and the results of each operand are reused by themselves.
// An operand is evaluated once for each value of the fields that it reads, if those are known. Otherwise one that still reads
// several parts reuses the values of its names.

// condition is a predicate on one state. It is safe for concurrent use.
type condition func(explore.State) bool

// conditionOf returns the fastest way to evaluate a predicate that uses no name of a step.
func (q *query) conditionOf(a *predicate) condition {
	names := slices.Compact(slices.Sorted(slices.Values(a.names)))
	read := explore.SourcesOf(q.spec, names)
	hasSeveral := read&(read-1) != 0
	if hasSeveral {
		if split := q.split(a.text); split != nil {
			return split
		}
	}
	var goal func(explore.State) contract.Props
	if r := q.readingOf(a.text); !r.isOpaque {
		goal = explore.RememberedByFields(q.spec, names, r.textOf, func(env map[string]any) contract.Props { return contract.Props(1).If(a.holds(env)) })
	}
	if goal == nil && !hasSeveral {
		goal = explore.Remembered(q.spec, names, goalOf(a.in(q.spec.Env)))
	}
	if goal != nil {
		return func(s explore.State) bool { return goal(s) != 0 }
	}
	values := make([]func(explore.State) any, len(names))
	for i, name := range names {
		values[i] = explore.RememberedName(q.spec, name)
	}
	return a.in(func(s explore.State) map[string]any {
		env := make(map[string]any, len(names))
		for i, name := range names {
			env[name] = values[i](s)
		}
		return env
	})
}

// split returns the condition for a Boolean operator, or nil if the text is something else.
func (q *query) split(text string) condition {
	tree, err := parser.Parse(text)
	if err != nil {
		return nil
	}
	switch n := tree.Node.(type) {
	case *ast.UnaryNode:
		if inner := q.operand(n.Node); inner != nil && (n.Operator == "!" || n.Operator == "not") {
			return func(s explore.State) bool { return !inner(s) }
		}
	case *ast.BinaryNode:
		isAnd, isOr := n.Operator == "&&" || n.Operator == "and", n.Operator == "||" || n.Operator == "or"
		if !isAnd && !isOr {
			return nil
		}
		if left, right := q.operand(n.Left), q.operand(n.Right); left != nil && right != nil {
			return func(s explore.State) bool {
				if left(s) == isOr {
					return isOr
				}
				return right(s)
			}
		}
	}
	return nil
}

// operand compiles a part of a predicate by itself. It returns nil unless its printed form means the same.
func (q *query) operand(n ast.Node) condition {
	text := n.String()
	if again, err := parser.Parse(text); err != nil || ast.Dump(again.Node) != ast.Dump(n) {
		return nil
	}
	a, err := q.compile(&formula.Phrase{Text: text})
	if err != nil {
		return nil
	}
	return q.conditionOf(a)
}

var machines = sync.Pool{New: func() any { return new(vm.VM) }}

// in returns the condition that evaluates a predicate in an environment.
func (a *predicate) in(env func(explore.State) map[string]any) condition {
	return func(s explore.State) bool { return a.holds(env(s)) }
}

func (a *predicate) holds(env map[string]any) bool {
	machine := machines.Get().(*vm.VM)
	defer machines.Put(machine)
	out, err := machine.Run(a.program, env)
	if err != nil {
		panic(&formula.PredicateError{Cause: err})
	}
	return out.(bool)
}

func goalOf(holds condition) func(explore.State) contract.Props {
	return func(s explore.State) contract.Props { return contract.Props(1).If(holds(s)) }
}
