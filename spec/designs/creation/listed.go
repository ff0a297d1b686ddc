package creation

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
)

// Model holds the constants of a model.
type Model struct {
	Name, Why        string
	Restarts, Losses uint8
	Static           bool
	// Misconfigured tries every list at each node, and gives two nodes the same id. Otherwise all list all.
	Misconfigured bool
	// Formed begins with a cluster that B has yet to join.
	Formed bool
	Deep   bool
	// Emptied may lose a directory while its process runs. Reformatted may format a new disk as the only voter.
	Emptied, Reformatted bool
	// Unformatted lets static voters start on empty directories.
	Unformatted bool
}

func (m *Model) constants() string {
	text := fmt.Sprintf("static %t, misconfigured %t, formed %t, restarts %d, lost disks %d", m.Static, m.Misconfigured, m.Formed, m.Restarts, m.Losses)
	if m.Emptied || m.Reformatted || m.Unformatted { // the checkpoints of the other models have the shorter text
		text += fmt.Sprintf(", emptied %t, reformatted %t, unformatted %t", m.Emptied, m.Reformatted, m.Unformatted)
	}
	if m.Reformatted {
		text += storedRefusals
	}
	return text
}

// storedRefusals is missing from the constants of the checkpoints of 0.9, in which a founder forgot its refusal.
const storedRefusals = ", refusals are stored"

// superseded implements [contract.Info.Superseded].
func (m *Model) superseded(stored []contract.Constant) string {
	if len(stored) == 1 && stored[0].Value+storedRefusals == m.constants() {
		return "a founder's refusal is now final"
	}
	return ""
}

// Module lists the models and mutations of creating a cluster.
func Module() *module.Module { return module.Of(&listing) }

var listing = module.Listing[Model, Rules]{
	Name: "creation", Doc: "nodes with empty directories create a cluster, or join one",
	Actions: actionNames, Properties: Properties,
	Models: models, Mutations: mutations, Pins: pins, Pinned: "spec/designs/creation/pins.go",
	About: func(m *Model) module.Model {
		return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants(), Deep: m.Deep}
	},
	Constants: []module.Constant[Model]{
		module.Number("restarts", 0, 3, func(m *Model) *uint8 { return &m.Restarts }),
		module.Number("lost-disks", 0, 4, func(m *Model) *uint8 { return &m.Losses }),
		module.Switch("static", func(m *Model) *bool { return &m.Static }),
		module.Switch("misconfigured", func(m *Model) *bool { return &m.Misconfigured }),
	},
	Check: func(*Model) error { return nil },
	New:   func(m *Model, r *Rules, _ module.Drop) module.Subject { return module.Plain[State](&machine{m, r}) },
}

var models = []Model{
	{Name: "creation", Why: "three nodes create a dynamic quorum, and one loses its disk", Losses: 1},
	{Name: "creation-restart", Why: "one of them restarts while it waits", Restarts: 1},
	{Name: "creation-static", Why: "three static voters format themselves, and one loses its disk", Static: true, Losses: 1},
	{Name: "creation-losses", Why: "the nodes of a cluster lose their disks while another joins", Formed: true, Losses: 3},
	{Name: "creation-lists", Why: "the nodes have different lists, or the same id", Misconfigured: true},
	{Name: "creation-static-lists", Why: "static voters have different lists, or the same id", Static: true, Misconfigured: true},
	{Name: "creation-emptied", Why: "the directories of running nodes are emptied, and they restart",
		Formed: true, Emptied: true, Losses: 2, Restarts: 1},
	{Name: "creation-unformatted", Why: "the directories of running static voters that need no formatting are emptied",
		Static: true, Unformatted: true, Emptied: true, Losses: 2},
	{Name: "creation-reformatted", Why: "a script formats a new disk as the only voter", Formed: true, Reformatted: true, Losses: 2},
	{Name: "creation-faults", Why: "one node restarts while it waits, and one loses its disk", Restarts: 1, Losses: 1, Deep: true},
	{Name: "creation-static-faults", Why: "the same with static voters", Static: true, Restarts: 1, Losses: 1, Deep: true},
}
