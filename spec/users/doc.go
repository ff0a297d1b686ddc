// Package users specifies what the users of the replicated log may rely on: a client that appends, a
// state machine that applies and snapshots, and a listener that is notified of leadership.
//
// Each [Node] runs the replica of package kraft unchanged. Its state machine is real state, built
// by applying records and loading snapshots, so a mistake can make it differ from the log. The package
// also has faults that package kraft lacks: a repeated request, a damaged file, a crash while a start
// completes an interrupted install, and an address that another cluster takes over.
package users
