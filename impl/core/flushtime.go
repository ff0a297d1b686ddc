package core

// flushTime measures the flushes of the log, one at a time. The failover scales its delays by them (rules 14 and 23).
// A completion also covers the flushes before it, so the timed one may complete under a later number.
type flushTime struct {
	// latest is the duration of the last flush that was timed, and previous that of the one before.
	latest, previous Ticks
	// timed is the number of the flush that is being timed, or 0.
	timed FlushID
	began Ticks
}

func (f *flushTime) asked(number FlushID, now Ticks) {
	if f.timed == 0 {
		f.timed, f.began = number, now
	}
}

func (f *flushTime) completed(number FlushID, now Ticks) {
	if f.timed != 0 && number >= f.timed {
		f.timed = 0
		f.previous = f.latest
		f.latest = now - f.began
	}
}

// sustained is the duration that the last two flushes have both reached.
func (f *flushTime) sustained() Ticks { return min(f.latest, f.previous) }
