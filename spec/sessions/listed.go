package sessions

import "github.com/quorate/quorate/checker/module"

// Module lists the models and mutations of sessions.
func Module() *module.Module { return module.Of(&listing) }

var listing = module.Listing[Model, Rules]{
	Name: "sessions", Doc: "forwarding, exactly-once retries and reads at a follower",
	Actions: actionNames, Properties: Properties,
	Models: models, Mutations: mutations, Pins: pins, Pinned: "spec/sessions/pins.go",
	About: func(m *Model) module.Model { return module.Model{Name: m.Name, Why: m.Why, Constants: m.constants()} },
	Constants: []module.Constant[Model]{
		module.Number("sends", 1, 3, func(m *Model) *uint8 { return &m.Sends }),
		module.Number("evictions", 0, 2, func(m *Model) *uint8 { return &m.Evictions }),
		module.Number("reads", 0, numReads, func(m *Model) *uint8 { return &m.Reads }),
		module.Number("restarts", 0, 2, func(m *Model) *uint8 { return &m.Restarts }),
	},
	Check: func(*Model) error { return nil },
	New:   func(m *Model, r *Rules, _ module.Drop) module.Subject { return module.Stepped[State](&machine{m, r}) },
}

var models = []Model{
	{Name: "sessions", Why: "two concurrent commands are retried, and their session may be evicted", Sends: 3, Evictions: 1},
	{Name: "sessions-reads", Why: "two reads at a follower that lags or installs a snapshot", Sends: 1, Reads: 2},
	{Name: "sessions-disk", Why: "a follower whose machine is on disk restarts between a command and its retry", Sends: 2, Restarts: 1},
	{Name: "sessions-stream", Why: "two commands keep their order across retries, and if the first is abandoned", Sends: 2, Evictions: 1, Stream: true},
}

var mutations = []module.Mutated[Rules]{
	module.Bug("snapshot-omits-results", "snapshots lack the results of sessions", "Ongaro 2014, 6.3",
		"A follower installs a snapshot between a command and its retry, and executes the retry.",
		"sessions", "AtMostOnce", 7, func(r *Rules) { r.SnapshotOmitsResults = true }),
	module.Bug("session-reopened", "a command of an unknown session opens it", "Ongaro 2014, 6.3",
		"The session is evicted between a command and its retry. The retry opens it again, and is executed.",
		"sessions", "AtMostOnce", 6, func(r *Rules) { r.ReopensSession = true }),
	module.Bug("accepts-below-floor", "a command whose result was discarded is executed", "",
		"A delayed attempt arrives after the client has moved on and the result is gone.",
		"sessions", "AtMostOnce", 7, func(r *Rules) { r.AcceptsBelowFloor = true }),
	module.Bug("floor-is-own-number", "a command discards the results of concurrent ones", "",
		"The second command overtakes the first, which is then refused.",
		"sessions", "NoLiveRefusal", 5, func(r *Rules) { r.FloorIsOwnSeq = true }),
	module.Bug("renews-in-doubt", "a command moves to a new session after an attempt without a response", "",
		"The first attempt is executed and its response lost. The session expires, and the command runs again in the next.",
		"sessions", "AtMostOnce", 9, func(r *Rules) { r.RenewsInDoubt = true }),
	module.Bug("replay-executes", "a machine on disk executes the log again after a restart", "",
		"The follower executes a command, restarts, and replays it.",
		"sessions-disk", "AtMostOnce", 7, func(r *Rules) { r.ReplayExecutes = true }),
	module.Bug("replay-skips-sessions", "the commands up to a machine's index are not recorded in the sessions", "",
		"The follower skips a command after a restart, and executes its retry.",
		"sessions-disk", "AtMostOnce", 10, func(r *Rules) { r.ReplaySkipsSessions = true }),
	module.Bug("batches-overlap", "a stream sends a batch while an earlier one is pending", "",
		"The second batch overtakes the first.",
		"sessions-stream", "Ordered", 5, func(r *Rules) { r.BatchesOverlap = true }),
	module.Bug("retry-keeps-floor", "a retry has the floor of the first attempt", "",
		"The first command of a batch is abandoned. A delayed copy of it is executed after the retry of the second.",
		"sessions-stream", "Ordered", 6, func(r *Rules) { r.RetryKeepsFloor = true }),
	module.Bug("leader-reorders-batch", "a leader proposes the commands of a call separately", "",
		"The second command of a batch is proposed first.",
		"sessions-stream", "Ordered", 4, func(r *Rules) { r.LeaderReordersBatch = true }),
	module.Bug("read-skips-wait", "a follower reads before it has applied up to the read index", "Ongaro 2014, 6.4",
		"The follower gets the index and answers from its older state.",
		"sessions-reads", "FreshRead", 6, func(r *Rules) { r.ReadSkipsWait = true }),
	module.Bug("read-shares-request", "a read shares a request for the read index that is already in flight", "",
		"The index was determined before a commit that the later read must see.",
		"sessions-reads", "FreshRead", 7, func(r *Rules) { r.ReadSharesRequest = true }),
}
