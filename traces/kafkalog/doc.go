// Package kafkalog reads the logs of Apache Kafka's controllers and brokers, and those of kraftd. Logs
// at any level give a timeline with the causes of an outage. Kafka's logs at TRACE also give a trace.
//
// Start at [ReadTimeline] and [Read]. files.go puts files in order, entry.go and object.go extract
// entries from any layout, and assemble.go attaches their exceptions.
//
// For a timeline, builder.go, symptom.go and kraftd.go turn entries into facts, sweep.go follows the
// leader through the facts of all nodes, and findings.go decides which causes hold at the end.
//
// For a trace, these are the lines:
//
//	Received inbound message InboundRequest(…)   an action begins that handles it
//	Completed transition to … from …             role, epoch, leader and vote after it
//	High watermark set to …                      the high watermark after it
//	Sent response … to inbound request …         what it answers
//
// One event consists of the lines from one that begins an action to the next ([node]). Kafka does not log flushes,
// files, or the contents and number of records. Events omit those, and the run declares them, and any nodes without
// a log ([traces.Unlogged]). Requests are matched between nodes by content ([match]), since Kafka's correlation ids
// are local to a node.
//
// A malformed line of a known kind is an error that names the file and the line. Lines that do not
// concern the protocol are skipped, and those of unknown kinds are counted ([Log].Unknown).
package kafkalog
