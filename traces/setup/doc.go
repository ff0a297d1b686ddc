// Package setup validates the recorded events of bootstrap (KIP-1170) and cluster-id discovery (KIP-1262) against
// the specification, as package traces does for elections, commits and snapshots.
//
// Start at [Stream]. [Validate] converts the separate files of earlier releases to its entries (convert.go).
//
//	setup events ─► Controller and Node of spec/composed ─► compare: files, image, written records
//	                      ▲          ▲
//	      epochs, high watermark     relevant records, by offset and epoch
//	                      │          │
//	        the replica's events     all nodes together
//
// The actions of both specifications are local, so each node is validated separately: an event calls the action of
// that name in spec/bootstrap or spec/clusterid, with the rules of spec/composed. The facts about the log that
// these actions need come from the replica's trace up to the time of the event: the epochs that the replica led,
// its high watermark, and its log start offset. Without a trace, the event's own values are used. The leader that
// submits a record and all nodes that apply it must report the same contents for its offset. The records that take
// effect are then checked against the properties of spec/bootstrap.
//
// The specification's log holds only a few records. A view of the real log keeps the relevant records, replaces
// each run of other records with one placeholder, and replaces a snapshot with its effect.
//
// Every process end is treated as a crash: the next process must find a state that the specification allows after a
// crash. A step that a process took but did not record is a hidden step; [Options] limits their number for each
// crash.
package setup
