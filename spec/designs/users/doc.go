// Package users specifies what the users of the replicated log may rely on: a client that appends, a
// state machine that applies and snapshots, and a listener that is notified of leadership.
//
// Each [Node] runs the replica of package kraft unchanged. Its state machine is real state, built
// by applying records and loading snapshots, so a mistake can make it differ from the log. The package
// also has faults that package kraft lacks: a repeated request, a damaged file, a crash while a start
// completes an interrupted install, and an address that another cluster takes over.
//
// It checks that a client is told the truth or "unknown", a machine's state equals a replay of the committed log, a
// repeated request takes effect once, and reads see earlier writes. A listener is told that it leads only once it has
// caught up, and a closed node makes no calls.
//
// Each request has an identity, which its record carries. Every answer is compared with all that is committed later.
//
// Voter changes are requests too. They may overlap, time out and be repeated; with auto-join a replica asks for its own
// addition. An answer that a voter is added or removed must be true of the committed log; an update is answered once
// written. A joiner never waits for a commit that needs its own fetch, and a removed voter stays out until it restarts.
package users
