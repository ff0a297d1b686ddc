// Package kafkalog converts the logs of Apache Kafka's controllers, at TRACE, to a trace.
//
// Start at [Read]. Package internal/kafkalogs/logline extracts the entries from any layout, and internal/kafkalogs/timeline builds the
// timeline that [ReadTimeline] returns.
//
// A trace is built from these lines:
//
//	Received inbound message InboundRequest(…)   begins the action that handles the request
//	Completed transition to … from …             role, epoch, leader and vote after the action
//	High watermark set to …                      the high watermark after the action
//	Sent response … to inbound request …         the response that the action sends
//
// An event consists of the lines from the start of one action to the start of the next ([node]). Kafka does not log
// flushes, files, or the contents and number of records. Events omit this data, and the run declares it as
// unlogged, along with any nodes that have no log ([traces.Unlogged]). Requests are matched between nodes by
// content ([match], [repair]), since Kafka's correlation ids are local to a node.
//
// run.go then completes the events with what only later lines or other nodes show: the disk that a process found
// (process.go), its voters (voters.go), its snapshots (snapshots.go), replaced disks (replicas.go), and the nodes
// behind bootstrap servers (address.go).
//
// A malformed line of a known kind is an error that names the file and the line. Lines that do not
// concern the protocol are skipped, and those of unknown kinds are counted ([Log].Unknown), which withholds the verdict.
package kafkalog
