package twophase

import (
	"fmt"

	"github.com/quorate/quorate/checker/module"
)

// Module returns two-phase commit, for use with package command.
func Module() *module.Module {
	return module.Of(&module.Listing[Spec, struct{}]{
		Name: "examples/twophase", Doc: "two-phase commit, whose counts other checkers know",
		Actions: (&Spec{}).Info().Actions, Properties: (&Spec{}).Info().Properties,
		Models:   []Spec{{3}, {5}, {7}, {9}, {10}},
		Families: []module.Family[Spec]{{Name: "2pc", Why: "two-phase commit, of -set managers=N", Model: Spec{3}}},
		About: func(m *Spec) module.Model {
			return module.Model{Name: m.Info().Name, Why: fmt.Sprintf("two-phase commit, %d resource managers", m.Managers), Constants: map[int]string{10: "for -symmetry"}[m.Managers]}
		},
		Constants: []module.Constant[Spec]{module.Number("managers", 1, MaxManagers, func(m *Spec) *int { return &m.Managers })},
		Rename:    func(*Spec, string) {}, // the name is derived from the constants
		New:       func(m *Spec, _ *struct{}, _ module.Drop) module.Subject { return module.Plain(m) },
	})
}
