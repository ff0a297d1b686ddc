// Package kafkatest runs Apache Kafka's own Raft code under deterministic schedules, and validates every step against
// the specification. It implements `quorate kafka`; docs/test-kafka.md is the manual.
//
//	generate.go ─► script ─► cluster ◄──► peer: jvm (Kafka) or native (our replica)
//	shrink.go ─────┘           │ steps
//	                           ▼
//	                         judge ─► findings.go ─► story.go, campaign.go
//
// A [Script] has one command on each line (commands.go). The cluster owns the clock (cluster.go), the network
// (network.go, addresses.go) and the disks (disk.go), so a script gives the same run every time. progress.go has the checks that
// need time, which the specification does not model.
//
// The JVM also tries crashes between Kafka's operations on files, on copies of a node's directory (jvm/java/Crashes.java).
//
// A finding is attributed to a known bug by its cause (bugs.go), or as the detection of that bug's harm (aftermath.go).
// A [Policy] decides which findings fail a command. It calls a bug fixed only if its script has gone through the stages
// that the bug needs (situations.go).
//
// # Crashes within a step
//
// The host copies the directory as each of these would leave it:
//
//   - A kill, which keeps all names and bytes.
//   - A power failure that keeps the forced bytes, with all names or those of the directory's last force.
//   - One that keeps all names, the forced bytes, and then a part of the rest, zeros, or both.
//
// It opens Kafka's log and quorum-state on each copy, writes both, reads the log and cleans it. None of that may throw,
// and:
//
//   - quorum-state has the last completed write, or the one in progress.
//   - The latest snapshot is still there. It and the earliest are whole.
//   - The log has every record whose flush had returned, or after a kill, whose append had. A truncation in progress
//     may have removed its part.
//   - The log has no gap and no damaged batch, continues the snapshot, and reports the epochs that its records have.
//
// The process itself continues, so these crashes do not change the run. The Nth time that a process makes a call from
// one class, a crash is tried with a chance of crashpoints/N percent. That is four times as much in a truncation, and
// an eighth in a start, an append, a flush or a write of quorum-state. A seed has crashpoints=4. A script tries at
// least the first twelve of each kind by default; those of most known bugs try none.
package kafkatest
