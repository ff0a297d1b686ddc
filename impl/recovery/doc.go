// Package recovery repairs, rebuilds and backs up the directories of a quorum, whether Kafka, kraftd
// or an embedded node wrote them. spec/recovery specifies the procedure, and docs/recovery.md is
// its manual.
//
// [NewPlan] compares a stopped node's directory with other copies of the log and changes nothing.
// [Apply] carries the plan out, and [Undo] brings the original back. [Backup] copies the log of a
// running node, and [Verify] checks such a copy. [NewSurvey] only compares directories, for a diagnosis.
//
// [Heal] is the repair that a node runs by itself. It restores small files (smallfiles.go), looks for damage (inspect.go) and
// asks the peers (peers.go). It then patches the log (patch.go), or stores a floor and cuts it (cut.go), both in place (inplace.go).
//
// Every other operation has the same three stages. It reads all intact batches and snapshots of each copy
// (replica.go), joins them into complete logs (history.go), and writes one of these to a new
// directory (write.go). Apply then exchanges that directory with the node's (swap.go). No other
// directory is written to. A plan also examines the partitions next to each log (partitions.go), looks
// for a running quorum (running.go), and lists the steps for each node (steps.go).
package recovery
