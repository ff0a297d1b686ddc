// Package modelbased has a replica of the implementation take every step of small models
// of the specification.
//
// [Explore] gives the state graph of a model: all reachable states, and the steps between
// them, each with the messages that it takes and sends. The tests of this package walk
// through such graphs with replicas of impl/core, one for each of the model:
//
//	step of the graph                  what a core is given
//	SendFetch, SendVoteRequest, …      the message that it wanted to send leaves now
//	Handle…                            the message in flight
//	Drop                               nothing; the request fails when the next is due
//	BecomeProspective, LeaveResigned … its clock, moved to where its timer fires
//	Flush, Append, StartRead, Resign   the end of a flush, what a client asks for
//	Crash, Restart, LoseDisk           a new core, from what the disk keeps
//
// After each step, the core must be in the graph's state and must have sent the specification's messages. A message
// that a core sends earlier than the graph is held back, so that all send orders are tried. Several actions that
// the code performs in one step are walked as one. Edges between two such actions, and other edges that the code
// does not take, are counted by reason.
//
// Models in which the voter set changes are not walked through.
//
// Simulation (impl/sim) comes far and misses corners; this comes everywhere in a small
// box.
package modelbased
