// Package format prepares a node's log directories, as kafka-storage format does since Kafka 4.4 (KIP-853,
// KIP-1170). It also puts the cluster id into the bootstrap (KIP-1262).
//
// Start at [Options], [New] and [Plan.Run]. New validates the options without reading the disk, and plans the
// files. Check validates the plan against the directories. Run writes:
//
//	data directories   make it ── meta.properties
//	metadata directory make it ── of a controller: zero checkpoint ── meta.properties
//
// Each file is written under a temporary name, flushed and renamed, and then its directory is flushed. The metadata
// directory comes last, and meta.properties last within it, so a directory with that file is complete. An
// interrupted run starts over. A zero checkpoint without meta.properties is always replaced, because a standalone
// controller gets a new directory id.
//
// The caller must lock the directories.
package format
