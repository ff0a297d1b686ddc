// Package commits checks that no replica contradicts a commit that any recording of its cluster shows.
//
// The specification's properties need the states of all replicas at one time, which a gap, a late start or a new disk takes
// away. A [Ledger] needs only one replica's state at a time, in any order of the nodes, and no digest. It keeps facts that stay
// true for ever, in memory that is proportional to the number of epochs:
//
//	records.go  the offsets at which each epoch has committed records. No two overlap, and they ascend
//	epochs.go   where each epoch begins and ends, and the process that led it. It begins after all commits of earlier epochs
//	ledger.go   the latest commit in each node's causal past. No record that is written below it afterwards is committed
//
// The last two find an epoch whose number is used again, although its records have the same epoch and offsets as the lost ones.
// responses.go takes such facts from the messages of a leader that has no recording.
package commits
