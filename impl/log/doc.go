// Package log implements Kafka's log: format 2 record batches in segment files, compatible with Apache Kafka.
//
// Read [Log], [Config] and [Batch] first. A log is a directory:
//
//	00000000000000000000.log   batches; the name is the first offset
//	00000000000000012345.log   the last segment is the one that grows
//	00000000000000000000.index, .timeindex   sparse indexes of a segment
//	leader-epoch-checkpoint    first offset of each epoch (derived, rewritten)
//	partition.metadata         topic id
//	recovery-point             not in Kafka: the offset below which the log is flushed
//	log-start                  not in Kafka: the log start offset, if it is not 0
//
// The life of a batch:
//
//	Append ──► file (EndOffset) ──Flush──► disk (FlushedEnd)
//	   ▲                 │
//	   │              TruncateTo ──Flush──► Append is allowed again
//	  Open: scan, cut a torn tail, refuse corruption
//
// The log repeats a failed read once, and nothing else. After a failed write or flush, or a bad checksum,
// every call returns that error.
//
// A torn tail and corruption look alike, and truncating a corrupt log loses acknowledged records (Alagappan et al.,
// "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018). See [Open] for how the log distinguishes them.
//
// The records below the start of the log are in a snapshot, which this package does not read:
//
//	AdvanceStart ──► log-start ──DeleteOld──► segments below the start are deleted
//	  or, to keep the writer from waiting: SaveStart, UseSavedStart, DeleteOld
//	ResetTo: log-start is marked ──► segments are deleted ──► an empty log at the snapshot's end
//
// The index files exist only for Kafka, and are identical to the ones that Kafka would build. They are written when
// a segment is rolled and when the log is closed, and are validated and rebuilt when the log is opened. They are
// never flushed. Reads use an in-memory index of 16 bytes per batch, which is several times faster than a lookup
// through the .index file (BenchmarkLookup).
//
// Compression and transactions are not supported. Segments are not preallocated, since that does not speed up
// flushes (BenchmarkPreallocate); padding does (Config.PadBytes). The package does not lock the directory against
// another process.
//
// Kafka ignores recovery-point and log-start, so both may be stale after Kafka has used a log: Kafka may truncate
// below the recovery point, reset the log or delete segments. Open detects such use from Kafka's producer snapshots
// or its preallocated index file. It then discards recovery-point, and discards log-start if that file marks a reset
// or is below the first segment. Neither file has to be removed by hand.
package log
