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
//
// # Checks
//
//   - Safety: cluster-wide invariants after every event, durability at every restart, and the whole trace against the
//     specification.
//   - Linearizability: by offsets, and again by searching for an order in windows of 16 operations (40 for every eighth
//     seed).
//   - Progress: faults stop once mid-run ([Config].Heals) and at the end. The cluster must then elect a leader within 4
//     rounds, commit within 6, and converge and answer all clients within 12. A round is the sum of all timeouts. The
//     final leader must survive two idle rounds.
//   - Catching up: with [Config].SlowLinks, clients use up to half of a link, responses can outlast every timeout, and
//     retention keeps one snapshot. Every replica must reach the high watermark while the writes go on. Rounds then
//     include the time of transfers.
//
// # Faults
//
// Most runs have only some of these:
//
//   - loss, duplicate, slow, reset: messages are dropped, duplicated or delayed, or reset their connection.
//   - partition, one-way, isolate, flap: network partitions.
//   - crash, crash-leader, crash-all: crashes that keep an arbitrary part of the unflushed data.
//   - crash-in-step, crash-at-write, crash-again: crashes at any disk operation, near critical ones, or during startup.
//   - storage: a failed or torn write or flush stops the process.
//   - full-disk: the disk stays full across restarts.
//   - bit-flip, damage: corrupt reads; corrupt snapshot chunks in transit.
//   - wipe: an observer loses its disk.
//   - pause: a process is suspended.
//   - drift: clocks drift by up to 10 %.
//   - slow-flush: flushes take up to 300 ms.
//   - resign, reset-connections, client-loss: forced resignations, closed connections, lost client messages.
package sim
