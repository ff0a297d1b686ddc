// Package sim runs a cluster of replica cores on one seeded scheduler, with an unreliable network, disks that lose
// unflushed writes, and clocks that drift.
//
// Read [Run], [Config] and [Sinks] first. Everything is a function of the seed:
//
//	         ┌──────────── queue of (virtual time, number) ───────────┐
//	         ▼                                                        │
//	messages, timers, flushes, clients, faults ──► core.Step ──► driver.Apply
//	                                                                  │
//	                        disk (fs.Double), events ──► checks ──► sinks
//
// A replica may crash at any moment, also within Apply: between two Ops or in an operation of the disk.
// The disk after a crash is compared with the durable state in the events. After each event the cluster
// as a whole is checked (check.go). At the end, and with [Config].Heals in between, all faults stop, and
// the cluster must make progress within bounds, and in the end agree (finish.go).
//
// Faults are numbered, and can be disabled by kind or individually (script.go), which is how [Shrink] reduces a
// failing run. Each link, node, client and fault has its own random stream, so disabling one fault changes little
// else.
//
// Pairs of an action and a condition are counted, so that tests can demand that each pair occurs
// (pairs.go).
//
// With [Config].Pauses, processes are also paused and resumed (pause.go).
//
// With [Config].SlowLinks links have limited bandwidth (bandwidth.go).
//
// With [Config].Snapshots every replica has a state machine (machine.go) that takes snapshots, and
// installed snapshots are compared with the states of other replicas.
//
// The simulator has one goroutine and no real clock, and its results never depend on map iteration order. The
// package does not import the specification; a sink may validate the events against it.
package sim
