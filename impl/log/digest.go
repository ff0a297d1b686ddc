package log

import "github.com/cespare/xxhash/v2"

// chain returns the digest of a log at the end of a batch: the XXH64 of the batch's bytes, seeded with the digest
// at the batch's start. The digest at offset 0 is 0. It is fast, and depends on all earlier batches, so two logs
// have the same digest at an offset if they are equal up to there, and almost never otherwise.
func chain(previous uint64, batch []byte) uint64 {
	var d xxhash.Digest
	d.ResetWithSeed(previous)
	d.Write(batch) // never fails
	return d.Sum64()
}
