// Package snapshot stores a log's snapshots (KIP-630) next to its segments, in the same files as Apache Kafka:
//
//	00000000000000001000-0000000003.checkpoint           everything below offset 1000
//	00000000000000001000-0000000003-local.checkpoint.part   being written here
//	00000000000000001000-0000000003-from-2.checkpoint.part  being received from replica 2
//	00000000000000001000-0000000003.checkpoint.deleted   being removed
//
// Read [ID], [Writer], [Reader] and [Partial] first. A snapshot is a sequence of record batches with its own
// offsets, starting at 0. All batches have the epoch in the snapshot's name:
//
//	control batch   SnapshotHeader (the timestamp of the last record that it covers)
//	data batches    the records that make the state
//	control batch   SnapshotFooter
//
// A snapshot is durable once it has its final name:
//
//	Create ──Append…──► .part ──Freeze: verify what was received, flush──► rename ──► directory flush
//	Receive ──Append…──┘
//
// A snapshot is immutable. Damage is reported as a [*CorruptError] with the file, the position and the reason.
//
// [Policy] decides when to take a snapshot, and [Retention] which to delete. Both are pure functions;
// the caller has the clock. The caller must also ensure that a snapshot ends at the end of a batch, at
// or below the high watermark.
package snapshot
