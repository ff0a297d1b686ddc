package recovery

import (
	"fmt"

	"github.com/quorate/quorate/checker/module"
)

// Module lists the models and mutations of recovery.
func Module() *module.Module { return module.Of(&listing) }

var listing = module.Listing[Model, Rules]{
	Name: "recovery", Doc: "an operator rebuilds a quorum from surviving copies of its log",
	Actions: actionNames, Properties: Properties,
	Models: models, Mutations: mutations, Pins: pins, Pinned: "spec/designs/recovery/pins.go",
	About: func(m *Model) module.Model {
		return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants(), Unsafe: m.Unsafe, Deep: m.Deep}
	},
	Assumed: []string{"returns"},
	Constants: []module.Constant[Model]{
		module.Number("elections", 0, 4, func(m *Model) *uint8 { return &m.Elections }),
		module.Number("appends", 0, 3, func(m *Model) *uint8 { return &m.Appends }),
		module.Number("elections-after", 0, 3, func(m *Model) *uint8 { return &m.ElectionsAfter }),
		module.Number("margin", 1, 5, func(m *Model) *uint8 { return &m.Margin }),
		module.Number("returns", 0, 2, func(m *Model) *uint8 { return &m.Returns }),
		module.Number("damages", 0, 3, func(m *Model) *uint8 { return &m.Damages }),
		module.Switch("broker", func(m *Model) *bool { return &m.Broker }),
		module.Switch("combined", func(m *Model) *bool { return &m.Combined }),
		module.Switch("messages", func(m *Model) *bool { return &m.Messages }),
		module.Switch("running", func(m *Model) *bool { return &m.Running }),
		module.Switch("snapshot", func(m *Model) *bool { return &m.Snapshot }),
	},
	Check: func(m *Model) error {
		if n := m.Elections + m.Appends + m.ElectionsAfter; n > maxLog-2 {
			return fmt.Errorf("elections, appends and elections-after add up to %d; at most %d fit in a log", n, maxLog-2)
		}
		return nil
	},
	New: func(m *Model, r *Rules, _ module.Drop) module.Subject {
		if m.Damages > 0 {
			return module.Plain(NewWithDamage(m, r))
		}
		return module.Plain(New(m, r))
	},
}

var models = []Model{
	{Name: "recovery", Why: "any copies survive, the tool may crash, and old voters stay down", Elections: 1, Appends: 1, ElectionsAfter: 1, Margin: 1, Broker: true},
	{Name: "recovery-choice", Why: "the plan after three epochs, when the most up-to-date copy may lack a committed record", Elections: 3, Margin: 1, Broker: true},
	{Name: "recovery-epochs", Why: "the broker may be an epoch ahead", Elections: 2, ElectionsAfter: 1, Margin: 1, Broker: true},
	{Name: "recovery-snapshot", Why: "the recovered log is one snapshot", Elections: 1, Appends: 1, ElectionsAfter: 2, Margin: 1, Snapshot: true},
	{Name: "recovery-one-returns", Why: "one old voter returns, and the new epoch is above all of its epochs", Elections: 2, ElectionsAfter: 1, Margin: 3, Returns: 1},
	{Name: "recovery-newer-returns", Why: "an old voter returns from an epoch that no copy has seen", Elections: 2, ElectionsAfter: 1, Margin: 1, Returns: 1, Unsafe: "LogMatching"},
	{Name: "recovery-majority-returns", Why: "two old voters return and form a second quorum", Elections: 1, ElectionsAfter: 1, Margin: 3, Returns: 2, Unsafe: "OneHistory"},
	{Name: "recovery-combined", Why: "the voters are brokers too, and their partitions outlive their logs", Elections: 1, Appends: 1, ElectionsAfter: 1, Margin: 1, Combined: true},
	{Name: "recovery-running", Why: "the operator plans while old voters still run", Elections: 1, Appends: 1, ElectionsAfter: 2, Margin: 3, Running: true},
	{Name: "recovery-messages", Why: "brokers stop cleanly or not, and one or two lose their partitions", Margin: 1, Messages: true},
	{Name: "recovery-damage", Why: "a voter loses records, and starts with a floor or is repaired", Elections: 1, Appends: 1, Margin: 1, Damages: 1},
	{Name: "recovery-damage-epochs", Why: "a damaged voter votes, or is repaired from the log of another leader", Elections: 2, Margin: 1, Damages: 1},
	{Name: "recovery-damage-deep", Why: "a voter loses records, in two epochs with a client's record", Elections: 2, Appends: 1, Margin: 1, Damages: 1, Deep: true},
	{Name: "recovery-damages-deep", Why: "two voters lose records, and repair each other", Elections: 1, Appends: 1, Margin: 1, Damages: 2, Deep: true},
	{Name: "recovery-deep", Why: "three epochs and a client's record, then the new quorum", Elections: 3, Appends: 1, ElectionsAfter: 1, Margin: 1, Broker: true, Deep: true},
	{Name: "recovery-returns-deep", Why: "one old voter returns, and two elections follow", Elections: 2, ElectionsAfter: 2, Margin: 3, Returns: 1, Broker: true, Deep: true},
}
