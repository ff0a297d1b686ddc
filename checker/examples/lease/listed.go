package lease

import (
	"fmt"

	"github.com/quorate/quorate/checker/module"
)

// model holds the name and constants of a lock model.
type model struct {
	name            string
	clients, tokens int
}

// Module returns the lock and its mutation, for use with package command.
func Module() *module.Module {
	return module.Of(&module.Listing[model, Spec]{
		Name: "examples/lease", Doc: "a lock that is lent for a time, and the storage that it is for",
		Actions: (&Spec{}).Info().Actions, Properties: (&Spec{}).Info().Properties,
		Models: []model{{"lease", 2, 3}},
		Pins:   map[string]module.Pin{"lease": {Distinct: 112, Depth: 8}}, Pinned: "checker/examples/lease/listed.go",
		About: func(m *model) module.Model {
			return module.Model{Name: m.name, Why: "a lock with leases and fencing tokens, the example of docs/low-level-api.md"}
		},
		Constants: []module.Constant[model]{
			module.Number("clients", 1, MaxClients, func(m *model) *int { return &m.clients }),
			module.Number("tokens", 1, MaxTokens, func(m *model) *int { return &m.tokens }),
		},
		Rename: func(m *model, _ string) { m.name = fmt.Sprintf("lease%d_%d", m.clients, m.tokens) },
		Mutations: []module.Mutated[Spec]{{
			ID: "no-fencing", Title: "storage takes writes with old tokens", Source: "docs/low-level-api.md", Model: "lease", Property: "NoStaleWrite", Steps: 5,
			Override: func(s *Spec) { s.NoFencing = true },
		}},
		New: func(m *model, s *Spec, _ module.Drop) module.Subject {
			s.Clients, s.Tokens = m.clients, m.tokens
			return module.Plain(s)
		},
	})
}
