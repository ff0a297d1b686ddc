package bootstrap

import "github.com/quorate/quorate/checker/module"

// Module lists the models and mutations of bootstrap.
func Module() *module.Module { return module.Of(&listing) }

var listing = module.Listing[Model, Rules]{
	Name: "bootstrap", Doc: "how the initial metadata gets into the log (KIP-1170)",
	Actions: actionNames, Mutants: []string{InstallZero.String()}, Properties: Properties,
	Guards: guardNames, GuardsOf: func(a uint8) []module.Guard { return guardsOf[Action(a)] },
	Models: Models, Mutations: Mutations, Pins: pins, Pinned: "spec/bootstrap/pins.go", Clean: CleanRules, Lives: Lives, LivePinned: "spec/bootstrap/live.go",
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
	New: func(m *Model, r *Rules, d module.Drop) module.Subject {
		return module.Plain[State](newMachine(m, r, d))
	},
}
