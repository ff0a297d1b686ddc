// Package kraft is the specification of KRaft that Quorate checks. It describes the elections, fetches and commits
// of Kafka's Raft as a set of actions.
//
// Read [Replica] and [Msg] first, then election.go: an action is a function of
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
package kraft
