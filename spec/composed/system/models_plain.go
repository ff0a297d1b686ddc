package system

import kraftsystem "github.com/quorate/quorate/spec/kraft/system"

// plainModels have all five concerns, and take no shortcut in their messages. They are searched by sets.
var plainModels = []Model{
	plain(kraftsystem.Model{
		Name: "five-concerns-messages", Why: "all five with three voters, of which A and C stand, and a message on every connection",
		Voters: 3, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC), MergeFlush: true,
	}),
	plain(kraftsystem.Model{
		Name: "five-concerns-plain-two", Why: "all five with two voters, a client's record and a crash, where any voter stands",
		Voters: 2, Records: 1, Crashes: 1,
	}),
	plain(kraftsystem.Model{
		Name: "five-concerns-plain", Why: "all five with three voters, where any voter stands and writes wait for their flush",
		Voters: 3, Deep: true,
	}),
	plain(kraftsystem.Model{
		Name: "five-concerns-plain-crash", Why: "the same as five-concerns-plain, with a crash of any node",
		Voters: 3, Crashes: 1, Deep: true,
	}),
	plain(kraftsystem.Model{
		Name: "five-concerns-plain-record", Why: "the same as five-concerns-plain, with a client's record",
		Voters: 3, Records: 1, Deep: true,
	}),
}

// plain completes a model with an observer, two epochs and a snapshot. Its standbys replay nothing until they lead, and its
// bootstrap is one batch.
func plain(m kraftsystem.Model) Model {
	m.Observers, m.Epochs, m.Snapshots = 1, 2, 1
	m.InFlight, m.AnyInFlight, m.Sets = 1, true, true
	return Model{Model: m, Of: Five, Meets: "FiveMet", Controllers: m.Voters, Bootstraps: true, Files: fresh, ClusterID: true, LazyStandbys: true}
}
