package sessions

import "github.com/quorate/quorate/checker/module"

// Module lists the models and mutations of sessions.
func Module() *module.Module { return module.Of(&listing) }

var listing = module.Listing[Model, Rules]{
	Name: "sessions", Doc: "forwarding, exactly-once retries and reads at a follower",
	Actions: actionNames, Properties: Properties,
	Models: models, Mutations: mutations, Pins: pins, Pinned: "spec/designs/sessions/pins.go",
	About: func(m *Model) module.Model { return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants()} },
	Constants: []module.Constant[Model]{
		module.Number("sends", 1, 3, func(m *Model) *uint8 { return &m.Sends }),
		module.Number("evictions", 0, 2, func(m *Model) *uint8 { return &m.Evictions }),
		module.Number("reads", 0, numReads, func(m *Model) *uint8 { return &m.Reads }),
		module.Number("restarts", 0, 2, func(m *Model) *uint8 { return &m.Restarts }),
	},
	Check: func(*Model) error { return nil },
	New: func(m *Model, r *Rules, _ module.Drop) module.Subject {
		if m.epochs {
			return module.Plain[epochState](&epochMachine{m, r})
		}
		if m.order {
			return module.Plain[orderState](&orderMachine{m, r})
		}
		return module.Plain[State](&machine{m, r})
	},
}

var models = []Model{
	{Name: "sessions", Why: "two concurrent commands are retried, and their session may be evicted", Sends: 3, Evictions: 1},
	{Name: "sessions-reads", Why: "two reads at a follower that lags or installs a snapshot", Sends: 1, Reads: 2},
	{Name: "sessions-disk", Why: "a follower whose machine is on disk restarts between a command and its retry", Sends: 2, Restarts: 1},
	{Name: "sessions-stream", Why: "two commands keep their order across retries, and if the first is abandoned", Sends: 2, Evictions: 1, Stream: true},
	{Name: "sessions-order", Why: "three submissions and an Apply keep their order, although calls are late and commands abandoned", Sends: 3, Evictions: 1, order: true},
	{Name: "sessions-epochs", Why: "a leader's decisions precede those of later leaders, although it is deposed or leads again", Sends: 1, epochs: true},
}
