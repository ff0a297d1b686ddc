// Package runset keeps a large set of 64-bit keys on disk, for a search whose
// visited states do not fit in memory.
//
// Keys arrive in sorted batches. Each batch becomes a file, a run, of sorted keys in pages of a fixed size:
// bit-packed differences with a checksum ([page]). One in-memory Bloom filter for all runs excludes most absent
// keys. The others are also looked up in sorted batches, so that a run is read sequentially and pages without a
// queried key are skipped. This is delayed duplicate detection: Stern and Dill, "Using magnetic disk instead of
// main memory in the Murphi verifier", CAV 1998.
package runset
