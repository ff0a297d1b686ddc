package system

import (
	"github.com/quorate/quorate/checker/module"
	_ "github.com/quorate/quorate/spec" // it stops a program whose tables are stale
	"github.com/quorate/quorate/spec/clusterid"
)

// Module lists the models and mutations of cluster-id discovery.
func Module() *module.Module { return module.Of(&listing) }

var listing = module.Listing[Model, clusterid.Rules]{
	Name: "clusterid", Doc: "how an unformatted node learns its cluster id (KIP-1262)",
	Actions: clusterid.ActionNames(), Mutants: []string{clusterid.SecondProcess.String()}, Properties: clusterid.Properties(),
	Guards: clusterid.GuardNames(), GuardsOf: func(a uint8) []module.Guard { return clusterid.GuardsOf(clusterid.Action(a)) },
	Models: Models, Mutations: Mutations, Pins: pins, Pinned: "spec/clusterid/system/pins.go", Clean: clusterid.CleanRules, Lives: Lives, LivePinned: "spec/clusterid/system/live.go",
	Derived: pairs, Retitle: func(m *Model, name string) { m.Name = name },
	About: func(m *Model) module.Model {
		return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants(), Deep: m.Deep, Unsafe: m.Unsafe, Topic: "cluster-id"}
	},
	Assumed: []string{"lost-disks"},
	Constants: []module.Constant[Model]{
		module.Number("epochs", 1, 4, func(m *Model) *int { return &m.Epochs }),
		module.Number("crashes", 0, 9, func(m *Model) *uint8 { return &m.Crashes }),
		module.Number("moves", 0, 9, func(m *Model) *uint8 { return &m.Moves }),
		module.Number("lost-disks", 0, 9, func(m *Model) *uint8 { return &m.Losses }),
		module.Number("failures", 0, 9, func(m *Model) *uint8 { return &m.Failures }),
		module.Number("upgrades", 0, 9, func(m *Model) *uint8 { return &m.Upgrades }),
		module.Number("snapshots", 0, 9, func(m *Model) *uint8 { return &m.Snapshots }),
		module.Switch("voters", func(m *Model) *bool { return &m.Voters }),
		module.Switch("timeouts", func(m *Model) *bool { return &m.Timeouts }),
		module.Switch("formats", func(m *Model) *bool { return &m.Formats }),
	},
	New: func(m *Model, r *clusterid.Rules, d module.Drop) module.Subject {
		return module.Plain[clusterid.State](newMachine(m, r, d))
	},
}
