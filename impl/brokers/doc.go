// Package brokers makes the active controller's decisions: which brokers are active, where partitions are placed,
// which replicas lead, and what clients may do ([Rights]).
//
// Start at [Register]. Each decision is a function of a request, an [Env], and the metadata after all earlier
// decisions. It returns the response and the encoded records, and changes nothing but [Sessions]. Records that
// exceed one batch are written as several, in order, so the record that fences a broker comes after its partition
// changes. All partition changes go through change.go.
//
// Package controller serves the requests and writes the log.
package brokers
