// Package timeline builds the history of a cluster from the log entries of Kafka or kraftd, at any level.
//
// Start at [ReadTimeline] and [Timeline]. builder.go, symptom.go and kraftd.go turn entries into facts, and sweep.go
// follows the leader through the facts of all nodes. nodestate.go, conditions.go and replayed.go record the final state
// of nodes, brokers and partitions. complaints.go keeps the latest errors whole, and statement.go weighs them.
// findings.go, voterbugs.go and exits.go name the causes that logs prove by
// themselves, which both quorate kafka-log and the doctor report.
package timeline
