// Package modelbased tests the implementation by driving its replicas through every step of small models of the
// specification.
//
// [Explore] returns the state graph of a model: all reachable states and the steps between them, each with the
// messages that it handles and sends. The tests walk these graphs with one impl/core replica for each replica of
// the model:
//
//	step of the graph                  input to the core
//	SendFetch, SendVoteRequest, …      none; the message that was held back is released
//	Handle…                            the message in flight
//	Drop                               none; the request fails when the next request is due
//	BecomeProspective, LeaveResigned … a clock tick that fires the timer
//	Flush, Append, StartRead, Resign   the completion of a flush, or a client request
//	Crash, Restart, LoseDisk           a new core is started from the surviving disk state
//	LoseRecords                        the same, with the floor that the core computes
//	AddVoter, FinishSnapshot, …        an operator's request, or the end of the state machine's write
//
// After each step, the core must be in the graph's state and must have sent the specification's messages. A message
// that a core sends earlier than the graph is held back, so that all send orders are tried. Several actions that
// the code performs in one step are walked as one. Edges between two such actions, and other edges that the code
// does not take, are counted by reason.
//
// The comparison covers each field of the specification's replica that a core has too: also its voter sets, its index of
// epochs, its snapshots, the votes that it has counted, and a leader's view of logs and reads. fields_test.go fails for a
// field that is neither compared nor listed there with a reason.
//
// Timers are compared too (timer_test.go): a core must restart the timer of its role exactly if the specification does.
//
// In each state of a replica, its core is also asked for every action that the specification forbids, and its timers
// expire. So each guard is seen both to allow and to refuse, or coverage_test.go says why it cannot. For a step that the
// core takes by itself, a refusal means only that it was not taken in a state where the guard was false.
//
// In each kind of state, a core also gets input that the specification does not have, and must refuse it (wrong_test.go).
// bugs_test.go measures which of the specification's known bugs would change a step of these walks.
//
// Simulation (impl/sim) covers long runs but misses corner cases. This package covers every case of a small model.
package modelbased
