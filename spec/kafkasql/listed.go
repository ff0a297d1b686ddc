package kafkasql

import "github.com/quorate/quorate/checker/module"

// Module lists the models and mutations of checkpoints for a SQL store.
func Module() *module.Module { return module.Of(&listing) }

// Change is a mutation: it overrides the rules of a model.
type Change func(*Rules)

var listing = module.Listing[Model, Change]{
	Name: "kafkasql", Doc: "checkpoints of a SQL store that is fed by a journal",
	Actions: actionNames, Mutants: mutants, Properties: Properties,
	Guards: guardNames, GuardsOf: func(a uint8) []module.Guard { return guardsOf[Action(a)] },
	Models: Models, Mutations: Mutations, Pins: pins, Pinned: "spec/kafkasql/pins.go", Lives: Lives, LivePinned: "spec/kafkasql/live.go",
	About: func(m *Model) module.Model {
		return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants(), Deep: m.Deep, Unsafe: m.Unsafe}
	},
	Assumed: []string{"damages"},
	Constants: []module.Constant[Model]{
		module.Number("keep", 1, MaxAttempts, func(m *Model) *int { return &m.Keep }),
		module.Number("attempts", 0, MaxAttempts, func(m *Model) *int { return &m.Attempts }),
		module.Number("crashes", 0, 9, func(m *Model) *uint8 { return &m.Crashes }),
		module.Number("pauses", 0, 9, func(m *Model) *uint8 { return &m.Pauses }),
		module.Number("trims", 0, 9, func(m *Model) *uint8 { return &m.Trims }),
		module.Number("collections", 0, 9, func(m *Model) *uint8 { return &m.Collections }),
		module.Number("damages", 0, 9, func(m *Model) *uint8 { return &m.Damages }),
		module.Number("rewinds", 0, 2, func(m *Model) *uint8 { return &m.Rewinds }),
		module.Number("lost", 0, 9, func(m *Model) *uint8 { return &m.Lost }),
		module.Number("failures", 0, 9, func(m *Model) *uint8 { return &m.Failures }),
		module.Number("clock-jumps", 0, 9, func(m *Model) *uint8 { return &m.Jumps }),
		module.Number("unread", 3, MaxCoord, func(m *Model) *int { return &m.Unread }),
		module.Switch("fine", func(m *Model) *bool { return &m.Fine }),
	},
	New: func(m *Model, c *Change, d module.Drop) module.Subject {
		rules := CleanRules(m.Variant, m.Keep)
		if m.Decides != nil {
			m.Decides(rules)
		}
		if mutate := *c; mutate != nil {
			mutate(rules)
		}
		return module.Plain[State](newMachine(m, rules, d))
	},
}
