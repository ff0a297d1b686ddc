package core

// flushTime measures the flushes of the log, one at a time.
type flushTime struct {
	// latest is the duration of the last flush that was timed.
	latest Ticks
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
		f.timed, f.latest = 0, now-f.began
	}
}
