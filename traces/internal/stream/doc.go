// Package stream validates the replicas' events in a recording, in one pass and in bounded memory. A recording has
// every field of every event, so there is nothing to search for. But any part of it may be missing.
//
// Start at [Engine]. Actions are local, which separates four checks:
//
//	steps     Each event is an action of its replica (take.go, with package step). Where events are missing, the
//	          replica continues from its recorded state, which must keep what was durable (restart.go).
//	messages  Each received message was sent as it is. It is assumed, and counted, only if its sender may not have
//	          been recording (order.go).
//	commits   No replica contradicts a commit that any event shows, whatever is missing in between (commits.go).
//	history   Properties of several replicas are checked among those whose states fit together, for as long as they
//	          hear only from each other (history.go).
//
// The specification has one replica for each node id. directories.go tells it which disk an id stands for. It also
// has every record of a log, so placeholders.go stands in for those that no entry shows.
package stream
