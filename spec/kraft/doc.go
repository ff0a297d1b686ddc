// Package kraft is the specification of KRaft that Quorate checks. It describes the elections, fetches and commits
// of Kafka's Raft as a set of actions.
//
// Read [Replica] and [Msg] first, then election.go: an action is a method of [Ctx] that reads
// one replica and at most one message, with its guards before its changes.
//
//	timers, clients ──► action(replica) ──────────► replica'
//	                          │
//	network ──► handler(replica, message) ──► replica', message'
//
// Like a real replica, an action cannot read other replicas, the network or the ghosts. The bounds of a model, the
// environment (environment.go) and the history for properties (prop_history.go) wrap the actions from outside. A
// mutation overrides one named rule (rules.go); actions do not know about mutations.
//
// The specification follows Apache Kafka 4.x with Pre-Vote (KIP-996); replicas of an older version run without it.
// Offsets count from 0, and the log end offset and high watermark are exclusive. Time is not modelled: a timer may
// fire whenever its action is enabled.
//
// # Files
//
// The protocol is in the files without a prefix:
//
//	state.go, message.go         the variables
//	actions.go                   the list of all steps, like Next in TLA+
//	election.go, transition.go   KIP-595 and KIP-996: votes, pre-votes, resignations and changes of role
//	timers.go                    which steps reset a timer
//	fetch.go, commit.go          KIP-595: replication and the commit rule
//	queue.go                     a leader's queue of appends
//	snapshot.go                  KIP-630
//	membership.go, upgrade.go    KIP-853: changes of the voter set, and kraft.version 1
//	directories.go               KIP-853: directory ids
//	environment.go               crashes, lost disks and the network
//	invariants.go                the safety properties, one formula each
//	rules.go                     the decisions that a mutation may override; each action's comment quotes its own
//	ctx.go                       the parameters of actions, and the names of guards
//	released.go                  where Kafka's releases differ from these files (docs/divergence.md)
//
// Quorate's extensions are in no KIP:
//
//	ext_reads.go                 linearizable reads
//	ext_floor.go                 a replica that has lost records
//	ext_pipeline.go              several fetches in flight
//	ext_stranded.go              progress for replicas that have lost contact with a working quorum
//
// A review of the protocol can skip the rest:
//
//	data_*.go                    the storage of logs and snapshots
//	former_*.go                  the names and checkpoints of earlier releases
//	model*.go                    bounds, budgets, start states and symmetry, for the checker
//	prop_*.go                    the history, the goals, and the evaluation of properties
//	text_*.go                    the wording of states and counterexamples
//	trace_*.go                   the properties of recorded runs
package kraft
