package system

import (
	"github.com/quorate/quorate/checker/module"
	_ "github.com/quorate/quorate/spec" // it stops a program whose tables are stale
	"github.com/quorate/quorate/spec/bootstrap"
)

// Module lists the models and mutations of bootstrap.
func Module() *module.Module { return module.Of(&listing) }

var listing = module.Listing[Model, bootstrap.Rules]{
	Name: "bootstrap", Doc: "how the initial metadata gets into the log (KIP-1170)",
	Actions: bootstrap.ActionNames(), Mutants: []string{bootstrap.InstallZero.String()}, Properties: bootstrap.Properties(),
	Guards: bootstrap.GuardNames(), GuardsOf: func(a uint8) []module.Guard { return bootstrap.GuardsOf(bootstrap.Action(a)) },
	Models: Models, Mutations: Mutations, Pins: pins, Pinned: "spec/bootstrap/system/pins.go", Clean: bootstrap.CleanRules, Lives: Lives, LivePinned: "spec/bootstrap/system/live.go",
	Derived: pairs, Retitle: func(m *Model, name string) { m.Name = name },
	About: func(m *Model) module.Model {
		return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants(), Deep: m.Deep, Unsafe: m.Unsafe}
	},
	Constants: []module.Constant[Model]{
		module.Number("epochs", 1, 9, func(m *Model) *int { return &m.Epochs }),
		module.Number("format-runs", 0, 9, func(m *Model) *uint8 { return &m.Runs }),
		module.Number("crashes", 0, 9, func(m *Model) *uint8 { return &m.Crashes }),
		module.Number("records", 0, 9, func(m *Model) *uint8 { return &m.Others }),
		module.Number("snapshots", 0, 9, func(m *Model) *uint8 { return &m.Snapshots }),
		module.Number("reformats", 0, 9, func(m *Model) *uint8 { return &m.Reformats }),
		module.Switch("transactions", func(m *Model) *bool { return &m.Transactions }),
		module.Switch("dynamic", func(m *Model) *bool { return &m.Dynamic }),
		module.Switch("deletions", func(m *Model) *bool { return &m.Deletions }),
		module.Switch("lazy-standbys", func(m *Model) *bool { return &m.LazyStandbys }),
	},
	New: func(m *Model, r *bootstrap.Rules, d module.Drop) module.Subject {
		return module.Plain[bootstrap.State](newMachine(m, r, d))
	},
}
