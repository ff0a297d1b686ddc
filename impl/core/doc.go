// Package core is one KRaft replica as a pure function: one input in, a list of
// effects out, in the order in which they must be carried out.
//
// Read [Replica.Step], [Input] and [Op] first. The loop of every driver is
//
//	replica, err := core.New(cfg, disk, now, &out) // startup effects
//	for {
//		for i := range out.Ops {
//			carryOut(&out.Ops[i])          // in order; Persist is durable before the next
//		}
//		in := next(out.Wake)                   // a message, Flushed, a client, or a Tick at Wake
//		replica.Step(now(), in, &out)
//	}
//
// The package has no clock, randomness, file, socket, goroutine or lock: time is
// an argument, random timeouts come from [Config.Seed]. It holds record bytes only
// while an append is queued. Of the log it knows the start, the end, the flushed end,
// where each epoch starts, and which snapshots there are. It does not know cluster ids,
// addresses, formats or checksums: the driver checks those before it hands a message over.
//
// An action of the specification is one function, mostly of that name. It ends in finish (events.go), which stores the
// election state, records the action, and only then sends its message. AbandonSnapshot has no event of its own.
// docs/replica.md follows one commit through them.
//
// # Files
//
// The frame:
//
//	api.go, config.go            inputs, effects and settings
//	messages.go                  the kinds of messages, their fields and their handlers
//	replica.go                   the state, its invariants, and Step
//	restart.go, disk.go          the state at a start
//	requests.go, responses.go    requests in flight, and what all responses have in common
//	log.go, quorum.go            pure functions: epochs and offsets; majorities and votes
//
// KRaft's protocol, for which a comment names Kafka's method in parentheses:
//
//	roles.go, timers.go          the transitions, and the timers that cause them
//	election.go                  votes and pre-votes
//	leader.go                    a leader's state, and its work in each step
//	begin_end.go, checkquorum.go a leader announces itself, and resigns
//	append.go                    a leader writes records
//	fetch_leader.go              a fetch acknowledges records, and asks for more
//	fetch_follower.go            a follower appends or truncates
//	commit.go                    the commit rule
//	discovery.go                 the search for the leader
//	snapshots.go                 taking snapshots, and the log start
//	snapshot_leader.go           sending a snapshot
//	snapshot_follower.go         receiving and installing it
//	voters.go, voter_history.go  the voter set in force, and the sets in the log
//	membership.go, upgrade.go    how a leader changes that set, and makes it dynamic
//	describe.go                  the progress of each replica
//
// Quorate's additions to the protocol:
//
//	reads.go                     linearizable reads
//	newvoter.go                  this voter has missed the first election, or lost its disk
//	floor.go, loss.go            this replica, or its leader, has lost records
//	pipeline_leader.go           several fetches in flight: the leader grants a window
//	pipeline_follower.go         and the follower fills it
//	ahead.go                     an observer in a later epoch
//
// These only decide when an action is taken, which the specification leaves open. A review of safety can skip them:
//
//	parked.go, observers.go      when a fetch is answered
//	reserve.go, writers.go       the same over a long distance
//	pacing.go                    when a batch starts
//	failover.go                  when a follower stands for election
//	failover_rivals.go           which of several voters stands first
//	failover_retries.go          when a voter stands again
//	firstfetch.go, transfer.go   when a leader makes way
//	slowlink.go, times.go        timeouts
//	distance.go, flushtime.go    the measurements that those use
//
// events.go and attach.go record a trace, unreached.go reports voters that a leader cannot reach, and assert.go stops a
// replica whose invariants do not hold.
package core
