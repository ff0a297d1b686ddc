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
package kafkatest
