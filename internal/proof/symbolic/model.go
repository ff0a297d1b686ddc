package symbolic

import (
	"fmt"
	"go/types"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/proof/logic"
)

// This file reads the formulas of model.fol as Go values, through the mapping of package meaning.

// A view gives each symbol of the model its value in one state.
type view = logic.View[value]

// The values of meaning.Slot, which are those of the sort Msg. Each sent message is a value of its own.
const (
	receivedSlot = iota
	sentSlot
	copiedSlot
)

// LemmaSection is the section of the theory whose facts a step may assume.
const LemmaSection = "local"

// view returns the state in which the acting node is the replica at r. Nothing is known of the other nodes.
func (s *step) view(r *pointer) view {
	return remembered(s.machine, func(symbol *logic.Symbol, args []value) value {
		switch {
		case symbol.Class == logic.Ghost, symbol.Class == logic.State && !identical(args[0], s.self):
			s.refuse(symbol.Name + " in a formula that should be about one replica")
		case symbol.Class == logic.Network:
			return function("sent", boolSort, s.leaves(args[0])...)
		case strings.HasSuffix(symbol.Name, ".<=") && s.isNumber(symbol.Args[0]):
			return le(args[0].(*term), args[1].(*term))
		}
		values := append(tuple{s.constants}, args...)
		for i, of := range symbol.Args {
			if of.Name == "Msg" {
				values[1+i] = s.messages[args[i].(*term).n]
			}
		}
		if symbol.Class == logic.State {
			values[1] = r
		}
		return s.canonical(symbol.Result, s.call(s.meaningOf(symbol), values))
	})
}

// remembered returns a view that evaluates each symbol only once for the same arguments.
func remembered(x *machine, state view) view {
	type key struct {
		symbol *logic.Symbol
		args   string
	}
	known := map[key]value{}
	return func(symbol *logic.Symbol, args []value) value {
		k := key{symbol, idsOf(x.leaves(tuple(args)))}
		if known[k] == nil {
			frame := x.frame // the value is the same on every path
			x.frame = topFrame()
			known[k] = state(symbol, args)
			x.frame = frame
		}
		return known[k]
	}
}

// meaningOf returns the method of meaning.Constants for a symbol.
func (s *step) meaningOf(symbol *logic.Symbol) *types.Func {
	name := ""
	for word := range strings.SplitSeq(strings.Replace(symbol.Name, "<=", "LE", 1), ".") {
		name += strings.ToUpper(word[:1]) + word[1:]
	}
	f := method(s.typeNamed("Constants"), name)
	if f == nil {
		s.refuse(fmt.Sprintf("the model's %s: add the method %s to %s/mapping.go", symbol.Name, name, meaningDir))
	}
	return f
}

// typeOf returns the Go type of a sort of the model, other than Msg and the enumerations.
func (s *step) typeOf(of *logic.Sort) types.Type {
	t := s.fieldType("Sorts", of.Name)
	if t == nil {
		s.refuse("a variable of the model's sort " + of.Name)
	}
	return t
}

func (s *step) isNumber(of *logic.Sort) bool {
	t := s.fieldType("Sorts", of.Name)
	return t != nil && s.hasSort(t, intSort)
}

// canonical maps any Go value into its sort of the model. So an unknown offset becomes 0.
func (s *step) canonical(of *logic.Sort, v value) value {
	if s.isNumber(of) {
		n := as[*term](s.machine, v)
		return ite(le(number(0), n), n, number(0))
	}
	if t := s.fieldType("Sorts", of.Name); t != nil && method(t, "Canonical") != nil {
		return s.call(method(t, "Canonical"), tuple{v})
	}
	return v
}

// quantify returns the formula that body is true for all values of a sort.
func (s *step) quantify(of *logic.Sort, body func(value) value) value {
	if of.Name == "Node" {
		var all []*term
		for i := range s.count("MaxReplicas") {
			all = append(all, body(tuple{number(i + 1), no}).(*term), body(tuple{number(i + 1), yes}).(*term))
		}
		return and(all...)
	}
	return s.forall(types.NewTuple(types.NewParam(0, nil, "", s.typeOf(of))), func(vars tuple) *term {
		if s.isNumber(of) {
			return implies(le(number(0), vars[0].(*term)), body(vars[0]).(*term))
		}
		return body(s.canonical(of, vars[0])).(*term)
	})
}

func enumValue(of *logic.Sort, name string) value {
	if of.Name == "Bool" {
		return truth(name == "true")
	}
	return text(name)
}

func (s *step) operator(name string, args []value) value {
	switch name {
	case "=":
		return s.equal(args[0], args[1])
	case "ite":
		return merge(args[0].(*term), args[1], args[2])
	case "not":
		return not(args[0].(*term))
	case "and":
		return and(s.leaves(tuple(args))...)
	case "or":
		some := no
		for _, a := range args {
			some = or(some, a.(*term))
		}
		return some
	}
	panic("the operator " + name + " of the model")
}

func (s *step) holds(f *logic.Fact, state view, given map[*logic.Var]value) *term {
	return s.algebra.Holds(f, state, given).(*term)
}

// assumeLemmas assumes the facts of local.fol about the acting node, v, and the message that it receives, m.
func (s *step) assumeLemmas(state view) {
	for _, f := range s.theory.Facts {
		if f.Section != LemmaSection {
			continue
		}
		if f.Kind != "lemma" {
			s.refuse("the " + f.Kind + " " + f.Name + " in local.fol, which may have only lemmas")
		}
		given := map[*logic.Var]value{}
		for _, v := range f.Vars {
			switch {
			case v.Name == "v" && v.Sort.Name == "Node":
				given[v] = s.self
			case v.Name == "m" && v.Sort.Name == "Msg":
				given[v] = number(receivedSlot)
			}
		}
		s.assume(s.holds(f, state, given))
	}
}

// isInNetwork returns the formula that the model has sent a message, unless no action of the model reads its kind.
func (s *step) isInNetwork(state view, slot int) *term {
	m := tuple{number(slot)}
	isOther := s.equal(state(s.theory.Symbol("Msg.kind"), m), text("Other"))
	return or(isOther, state(s.theory.Symbol("sent"), m).(*term))
}

// take applies an action of the model on the current path, and makes its guards goals. It returns the state after it.
func (s *step) take(before view, name string, args tuple) view {
	a, when := s.theory.Action(name), and(s.enabled, s.path())
	if a == nil || len(args) != len(a.Params)-1 {
		s.refuse(fmt.Sprintf("the action %q with %d arguments, which the model lacks", name, len(args)))
	}
	params := map[*logic.Var]value{a.Params[0]: s.self}
	for i, p := range a.Params[1:] {
		params[p] = s.argument(p, args[i], when)
	}
	guards, after := s.algebra.Take(a, before, params)
	for i, guard := range a.Guards() {
		otherwise := fmt.Sprintf("it takes the model's %s without its guard %s", name, guard)
		s.addGoal(otherwise, implies(when, guards[i].(*term)), remedyOfGuard)
	}
	s.taken = append(s.taken, taken{name, when})

	return remembered(s.machine, func(symbol *logic.Symbol, args []value) value {
		if symbol.Class == logic.Fixed {
			return before(symbol, args)
		}
		return merge(when, after(symbol, args), before(symbol, args))
	})
}

// argument returns the value of a parameter. meaning.Explain is not trusted, so v must be shown to be of its sort.
func (s *step) argument(p *logic.Var, v value, when *term) value {
	switch {
	case p.Sort.Name == "Msg":
		if !slices.Contains([]value{number(receivedSlot), number(sentSlot), number(copiedSlot)}, value(as[*term](s.machine, v))) {
			s.refuse("a message that is not received, sent or copied")
		}
	case p.Sort.Values() != nil:
		isValue := no
		for _, name := range p.Sort.Values() {
			isValue = or(isValue, s.equal(v, enumValue(p.Sort, name)))
		}
		s.addGoal("the argument "+p.Name+" is no "+p.Sort.Name, implies(when, isValue), remedyOfState)
	default:
		s.equal(v, s.zero(s.typeOf(p.Sort))) // which refuses a value of another form
	}
	return s.canonical(p.Sort, v)
}
