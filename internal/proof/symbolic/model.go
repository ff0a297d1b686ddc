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

// The sections of the theory whose facts a step may assume. Only the theory of a process has the second.
const (
	LemmaSection        = "local"
	ProcessLemmaSection = "local-process"
)

// view returns the state in which the acting node is the replica or the process at r. Nothing is known of the other nodes.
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
		meaning, constants, state, messages := s.meaningOf("Constants", symbol), s.constants, s.replicaOf(r), s.messages
		if f := s.meaningOf("ProcessConstants", symbol); f != nil && s.process != nil {
			meaning, constants, state, messages = f, s.process.constants, r, s.process.messages
		}
		if meaning == nil {
			s.refuse(fmt.Sprintf("the model's %s: add the method %s to a mapping in %s", symbol.Name, goName(symbol.Name), meaningDir))
		}
		values := append(tuple{constants}, args...)
		for i, of := range symbol.Args {
			if of.Name == "Msg" {
				values[1+i] = messages[args[i].(*term).n]
			}
		}
		if symbol.Class == logic.State {
			values[1] = state
		}
		return s.canonical(symbol.Result, s.call(meaning, values))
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

// meaningOf returns the method for a symbol that a type of package meaning has, or nil.
func (s *step) meaningOf(typeName string, symbol *logic.Symbol) *types.Func {
	return method(s.typeNamed(typeName), goName(symbol.Name))
}

var goSpelling = strings.NewReplacer("<=", "LE", "Id", "ID")

// goName returns the name that a sort or a symbol has in package meaning.
func goName(ofModel string) (name string) {
	for word := range strings.SplitSeq(ofModel, ".") {
		name += strings.ToUpper(word[:1]) + word[1:]
	}
	return goSpelling.Replace(name)
}

// typeOf returns the Go type of a sort of the model, other than Msg and the enumerations.
func (s *step) typeOf(of *logic.Sort) types.Type {
	t := s.fieldType("Sorts", goName(of.Name))
	if t == nil {
		s.refuse("a variable of the model's sort " + of.Name)
	}
	return t
}

func (s *step) isNumber(of *logic.Sort) bool {
	t := s.fieldType("Sorts", goName(of.Name))
	return t == types.Typ[types.Int64]
}

// canonical maps any Go value into its sort of the model. So an unknown offset becomes 0.
func (s *step) canonical(of *logic.Sort, v value) value {
	if s.isNumber(of) {
		n := as[*term](s.machine, v)
		return ite(le(number(0), n), n, number(0))
	}
	if t := s.fieldType("Sorts", goName(of.Name)); t != nil && method(t, "Canonical") != nil {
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
	if s.hasSort(s.typeOf(of), boolSort) {
		return and(body(no).(*term), body(yes).(*term))
	}
	return s.forall(types.NewTuple(types.NewParam(0, nil, "", s.typeOf(of))), func(vars tuple) *term {
		if s.isNumber(of) {
			return implies(le(number(0), vars[0].(*term)), body(vars[0]).(*term))
		}
		return body(s.canonical(of, vars[0])).(*term)
	})
}

// anyOf returns a value that stands for all values of a sort. No other may have its name.
func (s *step) anyOf(of *logic.Sort, name string) (v value) {
	if of.Name == "Msg" {
		return number(receivedSlot)
	}
	if of.Values() == nil {
		return s.canonical(of, s.arbitrary(s.typeOf(of), name))
	}
	v = enumValue(of, of.Values()[0])
	for _, other := range of.Values()[1:] {
		v = merge(function(name+" is "+other, boolSort), enumValue(of, other), v)
	}
	return v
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
		if f.Kind == "axiom" || f.Section != LemmaSection && f.Section != ProcessLemmaSection {
			continue
		}
		if f.Kind != "lemma" {
			s.refuse("the " + f.Kind + " " + f.Name + " in the section " + f.Section + ", which may have only lemmas")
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

// take applies an action of the model on the current path, and makes its guards goals, except those that another part has
// proved. It returns the state after it.
func (s *step) take(before view, name string, args tuple, proved ...string) view {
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
		if cond := implies(when, guards[i].(*term)); cond != yes && !slices.Contains(proved, guard) {
			s.goals = append(s.goals, goal{otherwise: otherwise, cond: cond, remedy: remedyOfGuard, guard: name + "." + guard})
		}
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
