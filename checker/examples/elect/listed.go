package elect

import (
	"fmt"

	"github.com/quorate/quorate/checker/module"
)

// Module returns the election and one mutation of it, for use with package command.
func Module() *module.Module {
	return module.Of(&module.Listing[Spec, bool]{
		Name: "examples/elect", Doc: "a Raft-like election whose counts other checkers know",
		Actions: (&Spec{}).Info().Actions, Properties: (&Spec{}).Info().Properties,
		Models: []Spec{{Servers: 3, Terms: 2}, {Servers: 3, Terms: 3}, {Servers: 3, Terms: 4}},
		Pinned: "checker/examples/elect/listed.go",
		Pins: map[string]module.Pin{
			"elect3_2": {Distinct: 6_140, Depth: 14}, "elect3_3": {Distinct: 194_179, Depth: 20}, "elect3_4": {Distinct: 5_881_161, Depth: 26},
		},
		Families: []module.Family[Spec]{{Name: "elect", Why: "Raft-like election, of -set servers=N and terms=N", Model: Spec{Servers: 3, Terms: 3}}},
		About: func(m *Spec) module.Model {
			return module.Model{Name: m.Info().Name, Why: fmt.Sprintf("Raft-like election, %d servers, %d terms", m.Servers, m.Terms)}
		},
		Constants: []module.Constant[Spec]{
			module.Number("servers", 1, MaxServers, func(m *Spec) *int { return &m.Servers }),
			module.Number("terms", 1, MaxTerms, func(m *Spec) *int { return &m.Terms }),
		},
		Rename: func(*Spec, string) {}, // the name is derived from the constants
		Mutations: []module.Mutated[bool]{{
			ID: "vote-twice", Title: "a server votes more than once in a term", Source: "a common slip", Model: "elect3_2", Property: "OneLeaderPerTerm", Steps: 8,
			Override: func(twice *bool) { *twice = true },
		}},
		New: func(m *Spec, twice *bool, _ module.Drop) module.Subject {
			return module.Plain(&Spec{Servers: m.Servers, Terms: m.Terms, VoteTwice: *twice})
		},
	})
}
