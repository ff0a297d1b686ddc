// Package flow limits the commands that a node has in flight, so that an overloaded state machine spends its time on commands
// whose callers still wait. A command in the log is executed even if its caller has given up. So commands wait before they are
// proposed, and the log gets only enough to keep the machine busy.
//
// # The model
//
// The cost of a command is the time that the leader's machine takes for it. A [Meter] measures that, and the leader reports it
// in its responses. The fixed time of a BatchMachine's transaction is left out, since fewer commands would not save it. A trip is
// the time of a command that does not wait for the machine. Probes measure it, because the latency of a real command includes
// the queue. A node's budget is [Backlog] and three trips, and its [Window] holds the commands that cost that much.
//
// # Invariants
//
//   - A node's commands in flight cost at most its budget, and have at most [MaxBytes]. There is always room for [MinCommands],
//     and a batch of submissions may add half a window, so that neither kind of call starves the other.
//   - A command keeps its place until the machine has no more work with it, even if its caller has given up.
//   - A caller that gives up without a place has had no effect. So callers with too little time yield to the others.
//   - No batch exceeds the leader's own budget by more than half, since all other callers wait for it. The leader halves larger
//     ones, unless it has a BatchMachine.
//   - The leader refuses commands while its machine is a second behind. That bounds the damage if the cost is wrong.
//
// Package replicated applies the last two in overload.go. It also refuses submissions that would wait for more than half of their
// time (submit.go), holds commands back at a follower whose log lags (loglag.go), and spaces a follower's calls (pacer.go).
// Submissions travel one batch at a time, which keeps their order (stream.go). The machine is idle while the next batch travels, so
// one distant node cannot use all of its capacity.
//
// # Example
//
// A command costs 1 ms, and the leader's trip is 10 ms. Its budget is 80 ms, so 80 of its commands are in flight, and the 81st
// caller waits. A distant node with a trip of 150 ms has a window of 500. If it submits that many in one batch, the leader
// executes them in parts of at most 120, and its own callers wait for one part instead of half a second.
package flow
