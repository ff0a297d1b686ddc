// Package linear decides whether the history of a replicated log, as its clients
// saw it, is linearizable.
//
// Read [Op] and [Check] first. An append that returns its offset, and a read that returns the end offset, determine
// their own position in the order. It remains to check that each position is used once, and that no operation
// returned before one that precedes it in the log was called:
//
//	sort by offset:   append@0  read→1  append@1  append@2  read→3 …
//	walk backward:    the earliest return of all that follow ≥ the call of each
//
// This check is exact and takes O(n log n) time. Appends with an unknown outcome are placed using the committed log
// or the reads that saw them; those that could fill holes are matched to the holes by time. A search is needed only
// where digests depend on the contents of holes. That window is passed to porcupine, and reaching a search limit
// yields [Undecided], never a wrong verdict.
//
// [LogModel] and [RegisterModel] are the same specifications as porcupine models. They are used for small
// histories, for pictures, and as the oracle for Check in the tests.
//
// [CheckRegister] ignores offsets, and has porcupine check a history of any length in pieces.
//
// [CheckObject] decides histories of other objects by search, key by key: [KeyValue],
// [ClusterID], and [Registry], part by part.
//
// With InClientOrder, Check and CheckObject also keep each client's own order where a coarse clock hides it. For objects,
// that takes a second search, over all keys at once. A [Contradiction] has the few operations behind a violation.
//
// The package is independent of Kafka, uses the clock only for time limits, and does not record histories.
package linear
