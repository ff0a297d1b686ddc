package repair

import (
	"fmt"

	"github.com/quorate/quorate/checker/module"
)

// Module lists the models and mutations of repair.
func Module() *module.Module {
	m := module.Of(&listing)
	m.Deprecated = true
	return m
}

var listing = module.Listing[Model, Rules]{
	Name: "repair", Doc: "deprecated: a replica repairs its damaged files, from its own and its peers' copies",
	Actions: actionNames, Properties: Properties,
	Models: models, Mutations: mutations, Pins: pins, Pinned: "spec/repair/pins.go",
	About: func(m *Model) module.Model {
		return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants(), Unsafe: m.Unsafe, Deep: m.Deep}
	},
	Constants: []module.Constant[Model]{
		module.Number("elections", 1, 3, func(m *Model) *uint8 { return &m.Elections }),
		module.Number("appends", 0, 3, func(m *Model) *uint8 { return &m.Appends }),
		module.Number("snapshots", 0, 3, func(m *Model) *uint8 { return &m.Snapshots }),
		module.Number("crashes", 0, 2, func(m *Model) *uint8 { return &m.Crashes }),
		module.Number("damages", 0, 4, func(m *Model) *uint8 { return &m.Damages }),
		module.Switch("small-files", func(m *Model) *bool { return &m.SmallFiles }),
		module.Switch("instant", func(m *Model) *bool { return &m.Instant }),
		module.Switch("untraceable", func(m *Model) *bool { return &m.Untraceable }),
		module.Switch("impatient", func(m *Model) *bool { return &m.Impatient }),
	},
	Check: func(m *Model) error {
		if n := m.Elections + m.Appends; n > maxLog {
			return fmt.Errorf("elections and appends add up to %d; at most %d fit in a log", n, maxLog)
		}
		return nil
	},
	New: func(m *Model, r *Rules, _ module.Drop) module.Subject { return module.Stepped[State](&machine{m, r}) },
}

var models = []Model{
	{Name: "repair", Why: "any file of a voter is damaged, and the quorum runs on between its questions",
		Elections: 2, Damages: 1, SmallFiles: true},
	{Name: "repair-epochs", Why: "the damaged voter has seen three epochs",
		Elections: 3, Damages: 1, Instant: true},
	{Name: "repair-twice", Why: "two files are damaged, of one voter or of two",
		Elections: 2, Damages: 2, SmallFiles: true, Instant: true},
	{Name: "repair-all", Why: "all three voters are damaged, in their records or their snapshots",
		Elections: 1, Appends: 1, Snapshots: 1, Damages: 3, Instant: true},
	{Name: "repair-unflushed", Why: "a leader commits with an acknowledgement from before the damage, and crashes",
		Elections: 2, Crashes: 1, Damages: 1},
	{Name: "repair-no-trace", Why: "after a crash, damage removes a record without a trace",
		Elections: 2, Damages: 1, Instant: true, Untraceable: true, Unsafe: "CommittedKept"},
	{Name: "repair-hasty", Why: "a voter takes damage for a torn write, and starts while a peer is down",
		Elections: 2, Damages: 1, Impatient: true, Unsafe: "CommittedKept"},
	{Name: "repair-overlap", Why: "two repairs overlap, question by question",
		Elections: 2, Damages: 2, SmallFiles: true, Deep: true},
	{Name: "repair-deep", Why: "three damaged files of any kind, in two epochs and with a snapshot",
		Elections: 2, Snapshots: 1, Damages: 3, SmallFiles: true, Instant: true, Deep: true},
}
