package values

// MaxLog is the most records that a log has.
const MaxLog = 22

// Log holds the records of a controller, from offset 0 and without gaps. Entries after the end are zero.
type Log [MaxLog]Record

// End returns the offset of the next record.
func (l *Log) End() uint8 {
	n := uint8(0)
	for n < MaxLog && l[n] != 0 {
		n++
	}
	return n
}

// At returns the record at an offset, or zero from the end on.
func (l *Log) At(offset uint8) Record { return l[offset] }

// Last returns the last record, or zero if there is none.
func (l *Log) Last() Record { return l[max(l.End(), 1)-1] }

// Records returns the records from one offset to before another.
func (l *Log) Records(from, to uint8) []Record { return l[from:max(from, to)] }

// Append adds a record at the end.
func (l *Log) Append(r Record) { l[l.End()] = r }

// TruncateTo removes the records from an offset on.
func (l *Log) TruncateTo(end uint8) { clear(l[end:]) }

// CommonPrefix returns the offset up to which two logs hold the same records.
func CommonPrefix(a, b *Log) uint8 {
	n := uint8(0)
	for n < MaxLog && a[n] == b[n] && a[n] != 0 {
		n++
	}
	return n
}
