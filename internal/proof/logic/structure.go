package logic

import (
	"fmt"
	"slices"
	"strings"
)

// Args are the arguments of a symbol, followed by zeros.
type Args [3]int

// Function is the meaning of a symbol. False is 0 and true is 1.
type Function func(Args) int

// Structure gives finitely many values to each sort, and a meaning to each symbol.
// It is not safe for concurrent use.
type Structure struct {
	theory *Theory
	// Sizes has the number of values of each sort that is not an enumeration.
	Sizes     map[*Sort]int
	functions []Function
	env       []int // the values of variables
}

// NewStructure returns a structure with empty sorts and undefined symbols.
func (t *Theory) NewStructure() *Structure {
	return &Structure{t, map[*Sort]int{}, make([]Function, len(t.Symbols)), make([]int, t.vars)}
}

// Define sets the meaning of the named symbol, which must exist.
func (s *Structure) Define(name string, f Function) { s.functions[s.symbol(name).index] = f }

// Apply returns the value of the named symbol, which must exist.
func (s *Structure) Apply(name string, args ...int) int {
	var a Args
	copy(a[:], args)
	return s.functions[s.symbol(name).index](a)
}

func (s *Structure) symbol(name string) *Symbol {
	symbol := s.theory.Symbol(name)
	if symbol == nil {
		panic("logic: the theory has no symbol " + name)
	}
	return symbol
}

// Value returns the number of a value of an enumeration, which must exist.
func (t *Theory) Value(name string) int {
	for _, s := range t.Sorts {
		if i := slices.Index(s.values, name); i >= 0 {
			return i
		}
	}
	panic("logic: the theory has no value " + name)
}

// Format returns the name of an enumeration value, or the number of a value of any other sort.
func (s *Sort) Format(value int) string {
	if s.values != nil {
		return s.values[value]
	}
	return fmt.Sprint(value)
}

// Size returns the number of values of a sort.
func (s *Structure) Size(sort *Sort) int {
	if sort.values != nil {
		return len(sort.values)
	}
	return s.Sizes[sort]
}

// Truth converts a bool to a value: 0 for false and 1 for true.
func Truth(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (s *Structure) holds(e *expr) bool { return s.eval(e) == 1 }

func (s *Structure) eval(e *expr) int {
	switch e.op {
	case opVar:
		return s.env[e.v.index]
	case opValue:
		return e.value
	case opApply:
		var args Args
		for i, a := range e.args {
			if a.op == opVar { // the usual case, which needs no call
				args[i] = s.env[a.v.index]
			} else {
				args[i] = s.eval(a)
			}
		}
		return s.functions[e.symbol.index](args)
	case opNot:
		return 1 - s.eval(e.args[0])
	case opAnd, opOr:
		decisive := Truth(e.op == opOr)
		for _, a := range e.args {
			if s.eval(a) == decisive {
				return decisive
			}
		}
		return 1 - decisive
	case opEqual:
		return Truth(s.eval(e.args[0]) == s.eval(e.args[1]))
	case opIf:
		return s.eval(e.args[2-s.eval(e.args[0])])
	}
	decisive, outer := Truth(e.op == opExists), s.env[e.v.index]
	result := 1 - decisive
	for value, n := 0, s.Size(e.v.Sort); value < n && result != decisive; value++ {
		s.env[e.v.index] = value
		result = s.eval(e.args[0])
	}
	s.env[e.v.index] = outer
	return result
}

// Holds reports whether a fact holds for all values of its variables.
func (s *Structure) Holds(f *Fact) bool { return s.holds(f.closed()) }

// tuples calls f for every argument tuple of the given sorts that shares its first n arguments with args, until f
// returns false. It reports whether all calls returned true.
func (s *Structure) tuples(sorts []*Sort, args Args, n int, f func(Args) bool) bool {
	if n == len(sorts) {
		return f(args)
	}
	for args[n] = range s.Size(sorts[n]) {
		if !s.tuples(sorts, args, n+1, f) {
			return false
		}
	}
	return true
}

// after returns the state that follows an action. It evaluates updates on demand, with the values
// that the action's parameters have in the shared environment at that time.
func (s *Structure) after(updates []compiledUpdate) *Structure {
	next := *s
	next.functions = slices.Clone(s.functions)
	for _, u := range updates {
		next.functions[u.symbol.index] = func(args Args) int {
			for i, v := range u.args {
				s.env[v.index] = args[i]
			}
			return s.eval(u.value)
		}
	}
	return &next
}

// compiledUpdate is the value of symbol(args) after an action.
type compiledUpdate struct {
	symbol *Symbol
	args   []*Var
	value  *expr
}

// compile prepares the updates of a for evaluation. It adds variables, so it must run before a
// structure is created.
func (t *Theory) compile(a *Action) {
	a.compiled = nil
	for _, s := range t.Symbols {
		if !a.writes(s) {
			continue
		}
		u := compiledUpdate{symbol: s}
		var args []*expr
		for _, sort := range s.Args {
			v := t.newVar(strings.ToLower(sort.Name), sort)
			u.args, args = append(u.args, v), append(args, variable(v))
		}
		u.value = a.after(apply(s, args...))
		a.compiled = append(a.compiled, u)
	}
}
