// Package recovery repairs, rebuilds and backs up the directories of a quorum, whether Kafka, kraftd
// or an embedded node wrote them. spec/designs/recovery specifies the procedure, and docs/recovery.md is
// its manual.
//
// [NewPlan] compares a stopped node's directory with other copies of the log and changes nothing.
// [Apply] carries the plan out, and [Undo] brings the original back. [Backup] copies the log of a
// running node, and [Verify] checks such a copy. [NewSurvey] only compares directories, for a diagnosis.
//
// [Heal] is the repair that a node runs by itself, with data from its peers (examine.go, peers.go, patch.go, cutoff.go).
//
// All of them read a directory into a replica (replica.go), join the intact data of replicas into complete logs (history.go),
// and write one in place (write.go). repair.go chooses the log of a damaged node, and rebuild.go that of a new quorum. Apply
// first keeps the original (original.go), and writes to no other node's directory. A plan also examines the partitions next to
// each log (partitions.go), looks for a running quorum (running.go), and lists the steps for each node (steps.go).
package recovery
