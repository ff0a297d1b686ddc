package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/module"
)

// instance is a model with values for some constants, and its expected number of states, or 0.
type instance struct {
	name      string
	constants map[string]int
	states    uint64
}

// moduleOf lists the constants, bugs and guards that build declares with its defaults.
func moduleOf(build func(*Config) *machine.Definition) *module.Module {
	standard := new(Config)
	first := build(standard)
	l := &module.Listing[instance, string]{
		Name: first.Name(), Doc: "one specification", Models: []instance{{name: first.Name()}},
		About: func(i *instance) module.Model { return module.Model{Name: i.name, Why: "all reachable states"} },
		Pins:  map[string]module.Pin{}, Pinned: "Config.Named",
	}
	var misnamed error
	for _, i := range standard.named {
		if _, twice := l.Pins[i.name]; twice || i.name == "" {
			misnamed = fmt.Errorf("every named model needs a unique name, but %q is empty or used twice", i.name)
		}
		l.Pins[i.name] = (module.Pin{Distinct: i.states})
		if i.name == first.Name() {
			l.Models[0] = i
		} else {
			l.Models = append(l.Models, i)
		}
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
		listGuards(l, addNamedActions(l, first.Guards(), build))
	}
	l.New = func(i *instance, bug *string, drop module.Drop) module.Subject {
		c := Configure(i.constants, *bug)
		d := build(c)
		d.SetConstants(c.constants)
		for name := range i.constants {
			declared := func(k contract.Constant) bool { return k.Name == name }
			if !slices.ContainsFunc(c.constants, declared) && !slices.ContainsFunc(standard.constants, declared) {
				panic(fmt.Errorf("model %s sets %q, which is not a constant: declare it with Config.Int", i.name, name))
			}
		}
		if err := cmp.Or(d.Build(), misnamed); err != nil {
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

// addNamedActions lists the actions that only named models have, so that one of those must take each. It extends and returns the
// guards of all actions.
func addNamedActions(l *module.Listing[instance, string], guards [][]string, build func(*Config) *machine.Definition) [][]string {
	l.Actions, guards = slices.Clone(l.Actions), slices.Clone(guards)
	for _, i := range l.Models {
		if len(i.constants) == 0 {
			continue
		}
		d := build(Configure(i.constants, ""))
		if d.Build() != nil {
			continue
		}
		for id, name := range d.Info().Actions {
			if !slices.Contains(l.Actions, name) {
				l.Actions, guards = append(l.Actions, name), append(guards, d.Guards()[id])
			}
		}
	}
	return guards
}

func constant(c contract.Constant) module.Constant[instance] {
	get := func(i *instance) string {
		if n, set := i.constants[c.Name]; set {
			return strconv.Itoa(n)
		}
		return c.Value
	}
	return module.Text(c.Name, "a number from 0", get, func(i *instance, text string) error {
		n, err := strconv.ParseUint(strings.TrimSpace(text), 10, 31)
		if err != nil {
			return fmt.Errorf("%q is not a non-negative number", text)
		}
		changed := map[string]int{}
		maps.Copy(changed, i.constants)
		changed[c.Name], i.constants = int(n), changed
		return nil
	})
}

func listGuards(l *module.Listing[instance, string], guards [][]string) {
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
