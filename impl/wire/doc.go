// Package wire implements the part of Kafka's protocol that replicas use with each other. It covers frames,
// headers, ApiVersions, DescribeQuorum and DescribeCluster, and converts Vote, BeginQuorumEpoch, EndQuorumEpoch,
// Fetch and FetchSnapshot to and from [core.Message].
//
// Read [Codec] first. A request and its response:
//
//	int32 size │ header: key, version, correlation, client id │ body
//	int32 size │ header: correlation                          │ body
//
// Headers and bodies of flexible versions have tagged fields, except for the ApiVersions response header. Bodies
// are encoded by franz-go's kmsg. Only the Fetch response, which carries the records, is encoded by hand; a test
// compares it with kmsg.
//
// Decoding untrusted bytes has three outcomes: a message for the core, a refusal with a Kafka error
// code, or an error, after which the connection must be closed. It never panics, and allocates at most a
// constant factor of the bytes that have arrived; limits.go bounds the number of elements.
//
// A request that no replica would send, such as one with a negative epoch or offset, is marked [Request.Invalid].
// [Request.Answer] responds to it as Kafka does, so neither the core nor a trace has to handle it.
//
// The package has no connection, no goroutine and no clock. Record batches are bytes here; see package
// log for their format.
package wire
