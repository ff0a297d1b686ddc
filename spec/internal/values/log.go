// Package values has the operations on the abstract logs of spec/bootstrap and spec/clusterid. The proof trusts its code.
//
// A log holds records from offset 0 and without gaps, and its entries after the end are zero. Each subject declares its
// own array, since their lengths differ and checkpoints store them. The functions here take the whole array as a slice.
package values

// LogEnd returns the offset of the next record.
func LogEnd[R ~uint16](log []R) uint8 {
	n := 0
	for n < len(log) && log[n] != 0 {
		n++
	}
	return uint8(n)
}

// LastOfLog returns the last record, or zero if there is none.
func LastOfLog[R ~uint16](log []R) R { return log[max(LogEnd(log), 1)-1] }

// PartOfLog returns the records from one offset to before another.
func PartOfLog[R ~uint16](log []R, from, to uint8) []R { return log[from:max(from, to)] }

// PrefixOfLogs returns the offset up to which two logs of one length hold the same records.
func PrefixOfLogs[R ~uint16](a, b []R) uint8 {
	n := 0
	for n < len(a) && a[n] == b[n] && a[n] != 0 {
		n++
	}
	return uint8(n)
}
