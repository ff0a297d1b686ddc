// Package differential sends the same random requests to two controllers and compares their behaviour.
//
// An [Episode] is a list of steps that begins on an empty cluster. Each step is a seed from which a [Side]
// builds requests, using its own topic ids, epochs and offsets. For each request it records an [Outcome]:
// the response and the change of the metadata log, with the random parts replaced. [Compare] compares
// outcomes, and [Shrink] reduces an episode with a difference to a few steps.
//
// A [Race] adds concurrent clients, and failovers in the middle of their requests.
//
// TestDifferential in package interop runs it against Kafka. TestRecorded compares kraftd with the
// outcomes of Kafka in testdata, and needs no Java.
package differential
