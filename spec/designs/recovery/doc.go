// Package recovery specifies how an operator rebuilds a quorum from surviving copies of its log.
// It is the design of kraftd recover and of package impl/recovery.
//
// Three voters and a broker run (quorum.go) until all of them stop. The operator then compares any
// non-empty set of their copies, chooses one, and appends a record that opens a new epoch and names
// the new voters (operator.go). That log is installed on each new voter in several steps, and a
// node may be started between any two. Then the new quorum runs. Some models let old voters return.
// In others, old voters are still running at the time of the plan, or are brokers too (combined.go).
// One model follows the messages of a partition through its ISR, clean and unclean stops, and lost disks (messages.go).
//
// Read [Properties] first. No committed record is lost if the copies include a majority of the old
// voters. Otherwise the result keeps every record that a copy knows to be committed, and the plan
// announces each committed record that a copy has and the result lacks.
//
// Voters may also lose records, start with a floor, and be repaired (damage.go). Two rules hold then. Unless the operator
// accepts a loss, no command lets a voter run with less than it has acknowledged, except a rebuild whose copies cannot show
// the loss. And starting a voter never reduces what a recovery can save.
//
// An election is one step here, and so is a fetch. Package kraft checks their parts.
package recovery
