// Package volumes empties, unmounts and exchanges the directories of running nodes, for tracegen sim -programs volumes.
//
// A seed draws a plan (plan.go): a mode of kraftd or of package replicated, and an action for some nodes. The plan alone
// decides whether the run meets a documented limit (limits.go). [Run] performs it while a client writes. No volume may lose
// an acknowledged write, its epoch or its ids (volume.go). Once the volumes are back and their processes have restarted,
// every node must vote, and the quorum must have every acknowledged write.
//
// Nodes may rightly serve a second cluster for a while, so each write also finds out which cluster has taken it. The only
// other fault is that a refused founder is cut off for a while.
//
// [RunReturn] performs one of the situations of returns.go instead, for tracegen sim -programs returns.
//
// Besides the limits, the totals count two excuses:
//
//   - directory-changed: a node exited after an action on its directory.
//   - replaced-voter-joins-once: quorate.auto.join.once kept a returned volume out of the voters until a second restart.
package volumes
