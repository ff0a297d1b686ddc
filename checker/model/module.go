package model

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
)

// definition is a model with its state type erased.
type definition interface {
	Name() string
	SetConstants([]contract.Constant)
	Build() error
	Info() *contract.Info
	Guards() [][]string
	Subject(action contract.ActionID, guard int) module.Subject
}

type constants map[string]int

// moduleOf lists the constants, bugs and guards that build declares with its defaults.
func moduleOf(build func(*Config) definition) *module.Module {
	standard := new(Config)
	first := build(standard)
	l := &module.Listing[constants, string]{
		Name: first.Name(), Doc: "one specification", Models: []constants{{}},
		About: func(*constants) module.Model { return module.Model{Name: first.Name(), Why: "all reachable states"} },
	}
	for _, c := range standard.constants {
		l.Constants = append(l.Constants, constant(c))
	}
	for _, bug := range standard.bugs {
		bug.Model = first.Name()
		l.Mutations = append(l.Mutations, module.Mutated[string]{Mutation: bug, Override: func(on *string) { *on = bug.ID }})
	}
	if first.Build() == nil { // New reports a build error later.
		l.Actions, l.Properties = first.Info().Actions, first.Info().Properties
		listGuards(l, first.Guards())
	}
	l.New = func(values *constants, bug *string, drop module.Drop) module.Subject {
		c := Configure(*values, *bug)
		d := build(c)
		d.SetConstants(c.constants)
		if err := d.Build(); err != nil {
			panic(err)
		}
		if drop.Guard == 0 {
			return d.Subject(0, 0)
		}
		action, guard := slices.Index(d.Info().Actions, l.Actions[drop.Action]), -1
		if action >= 0 {
			guard = slices.Index(d.Guards()[action], l.Guards[drop.Guard])
		}
		if guard < 0 {
			panic(fmt.Errorf("with these constants, %s has no guard %s.%s", d.Name(), l.Actions[drop.Action], l.Guards[drop.Guard]))
		}
		return d.Subject(contract.ActionID(action), guard+1)
	}
	return module.Of(l)
}

func constant(c contract.Constant) module.Constant[constants] {
	get := func(values *constants) string {
		if n, set := (*values)[c.Name]; set {
			return strconv.Itoa(n)
		}
		return c.Value
	}
	return module.Text(c.Name, "a number from 0", get, func(values *constants, text string) error {
		n, err := strconv.ParseUint(strings.TrimSpace(text), 10, 31)
		if err != nil {
			return fmt.Errorf("%q is not a non-negative number", text)
		}
		*values = maps.Clone(*values)
		(*values)[c.Name] = int(n)
		return nil
	})
}

func listGuards(l *module.Listing[constants, string], guards [][]string) {
	l.Guards = []string{""}
	numbers := make([][]module.Guard, len(guards))
	for action, names := range guards {
		for _, name := range names {
			if !slices.Contains(l.Guards, name) {
				l.Guards = append(l.Guards, name)
			}
			numbers[action] = append(numbers[action], module.Guard(slices.Index(l.Guards, name)))
		}
	}
	if len(l.Guards) > 1 {
		l.GuardsOf = func(action uint8) []module.Guard { return numbers[action] }
	}
}
