// Package repair specifies how a replica repairs its own damaged files. It is the design of Heal in package
// impl/recovery.
//
// Deprecated: a damaged replica now starts with a floor, and fetches what it lacks. See LoseRecords in package kraft.
//
// Three voters elect leaders and commit records (quorum.go). Any record, snapshot, recovery point or election state may
// be damaged, on any of them (damage.go). A damaged voter does not vote, lead or acknowledge. It still reports what it
// has, and serves its intact data. It returns once it has a log without gaps that one of three rules accepts (repair.go):
//
//  1. The voter knows where its log ended, and the new log is at least as up to date.
//  2. The new log is that of a current leader whose epoch is not below any in which the voter may have acknowledged a
//     record, or it has a record of a later epoch.
//  3. All other voters have answered twice, and the new log reaches every position that a majority may have had.
//
// Read [Properties] first. They assume that a committed record leaves a trace on some voter: the record, a later one, or
// a recovery point above it. Two models without that assumption show the loss that follows.
//
// An election is one step here, and so is a fetch. Package kraft checks their parts. The voters are static. Damage to
// the files of a running replica is the same as damage after a clean stop, because it stops and saves what it knows.
package repair
