package kafkasqlc

import "github.com/quorate/quorate/checker/module"

// Module lists the models and mutations of the shipped checkpoint protocol.
func Module() *module.Module { return module.Of(&listing) }

var listing = module.Listing[Model, Rules]{
	Name: "kafkasqlc", Doc: "checkpoints of a SQL store as they were shipped, with markers in the journal",
	Actions: actionNames, Mutants: []string{WaiterTimeout.String(), RetentionByTime.String()}, Properties: Properties,
	Models: Models, Mutations: Mutations, Pins: pins, Pinned: "spec/designs/kafkasqlc/pins.go",
	About: func(m *Model) module.Model {
		return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants(), Unsafe: m.Unsafe}
	},
	Assumed: []string{"expired", "lost-disks"},
	Constants: []module.Constant[Model]{
		module.Number("operations", 0, MaxJournal, func(m *Model) *uint8 { return &m.Operations }),
		module.Number("snapshots", 0, MaxSnapshots, func(m *Model) *uint8 { return &m.Snapshots }),
		module.Number("crashes", 0, 9, func(m *Model) *uint8 { return &m.Crashes }),
		module.Number("expired", 0, MaxJournal, func(m *Model) *uint8 { return &m.Expired }),
		module.Number("lost-disks", 0, 9, func(m *Model) *uint8 { return &m.Disks }),
	},
	New: func(m *Model, r *Rules, _ module.Drop) module.Subject {
		if m.Decides != nil {
			m.Decides(r)
		}
		return module.Plain[State](newMachine(m, r))
	},
}
