package leadership

import "github.com/quorate/quorate/checker/module"

// Module lists the models and mutations of partition leadership.
func Module() *module.Module { return module.Of(&listing) }

var listing = module.Listing[Model, Rules]{
	Name: "leadership", Doc: "who leads a partition: ISR, eligible leader replicas, and brokers that come and go (KIP-966)",
	Actions: actionNames, Mutants: []string{ExpireTogether.String(), Depose.String(), AssignForeignDirectory.String()}, Properties: Properties,
	Models: Models, Mutations: Mutations, Pins: pins, Pinned: "spec/designs/leadership/pins.go", Clean: CleanRules, Swarm: &swarm,
	Check: (*Model).check, Assumed: []string{"spare-brokers"}, Wider: module.Settings("late=1 followers=1 resizes=1"),
	Derived: pairs, Retitle: func(m *Model, name string) { m.Name = name },
	About: func(m *Model) module.Model {
		return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants(), Deep: m.Deep, Unsafe: m.Unsafe}
	},
	Constants: []module.Constant[Model]{
		module.Number("brokers", 1, MaxBrokers, func(m *Model) *int { return &m.Brokers }),
		module.Number("spare-brokers", 0, MaxBrokers-1, func(m *Model) *int { return &m.Spare }),
		module.Number("messages", 0, MaxLog, func(m *Model) *uint8 { return &m.Messages }),
		module.Number("epochs", 1, 15, func(m *Model) *int { return &m.Epochs }),
		module.Number("min-isr", 1, MaxBrokers, func(m *Model) *uint8 { return &m.MinISR }),
		module.Number("crashes", 0, 6, func(m *Model) *uint8 { return &m.Crashes }),
		module.Number("cuts", 0, 6, func(m *Model) *uint8 { return &m.Cuts }),
		module.Number("expired", 0, 6, func(m *Model) *uint8 { return &m.Expired }),
		module.Number("stops", 0, 6, func(m *Model) *uint8 { return &m.Stops }),
		module.Number("moves", 0, 6, func(m *Model) *uint8 { return &m.Moves }),
		module.Number("deposed", 0, 6, func(m *Model) *uint8 { return &m.Deposed }),
		module.Number("min-isr-changes", 0, 6, func(m *Model) *uint8 { return &m.MinISRs }),
		module.Number("isr-changes", 0, 6, func(m *Model) *uint8 { return &m.Alters }),
		module.Switch("prefers", func(m *Model) *bool { return &m.Prefers }),
		module.Switch("late", func(m *Model) *bool { return &m.Late }),
		module.Switch("followers", func(m *Model) *bool { return &m.Followers }),
		module.Number("delays", 0, 6, func(m *Model) *uint8 { return &m.Delays }),
		module.Switch("truncates-on-fetch", func(m *Model) *bool { return &m.TruncatesOnFetch }),
		module.Switch("resizes", func(m *Model) *bool { return &m.Resizes }),
		module.Switch("no-elr", func(m *Model) *bool { return &m.NoELR }),
		module.Switch("settles", func(m *Model) *bool { return &m.Settles }),
	},
	New: func(m *Model, r *Rules, _ module.Drop) module.Subject {
		return newMachine(m, r).subject()
	},
}
