// Package timers runs the replicas of package kraft in discrete time. It checks the properties that depend on time:
// a leader is elected within a deadline, its followers do not time out, it is not deposed while a majority follows it,
// and a lease read is fresh. Some models also add, remove and update voters (voters.go), and there a leader that has lost its
// majority must resign in time.
//
// The actions of package kraft report which timer they reset ([kraft.TimerEffect]), and this package counts it down.
// Nodes take turns. In its turn a node does all that is due, and then its clock ticks, so two clocks differ by less than
// one tick. A model may also delay exchanges by a bounded number of ticks, and let a clock miss ticks.
//
// Kafka has no lease reads. They are specified as in the Raft dissertation, 6.4.1, with BeginQuorumEpoch as the heartbeat.
package timers
