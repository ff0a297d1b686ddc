package traces

// This file decodes a long file while its earlier events are validated.

import (
	"os"
	"runtime"

	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/order"
)

const (
	// A batch is large enough to hide the cost of handing it over, and all batches fit in a processor's cache.
	batchEvents, batches = 256, 4
	// shortFile is the number of events up to which a goroutine would not pay.
	shortFile = 4 * batchEvents
)

// readAhead is a Source that decodes a long file in another goroutine, while the caller validates earlier events.
type readAhead struct {
	file       *event.Reader
	direct     int // the number of events that the caller's goroutine has decoded
	full, free chan []decoded
	batch      []decoded
	next       int // the index in batch
	line       int64
	torn       int
	err        error
}

// decoded is the result of a Read, with the reader's position after it.
type decoded struct {
	event event.Event
	line  int64
	torn  int
	err   error
}

// openAhead is like Open, but reads a regular file ahead. Other readers, such as pipes, might block Close.
func (in Input) openAhead() (order.Source, error) {
	source, err := in.Open()
	if file, ok := source.(*event.Reader); ok && err == nil {
		if info, err := os.Stat(in.Name); err == nil && info.Mode().IsRegular() {
			return &readAhead{file: file}, nil
		}
	}
	return source, err
}

func (r *readAhead) Read(e *event.Event) error {
	if r.err != nil {
		return r.err
	}
	if r.full == nil {
		r.err = r.file.Read(e)
		r.line, r.torn = r.file.Line(), r.file.Torn()
		r.direct++
		if r.direct == shortFile && r.err == nil && runtime.GOMAXPROCS(0) > 1 {
			r.start()
		}
		return r.err
	}
	if r.next == len(r.batch) {
		r.free <- r.batch
		r.batch, r.next = <-r.full, 0
	}
	d := &r.batch[r.next]
	if r.line, r.torn, r.err = d.line, d.torn, d.err; d.err == nil {
		*e = d.event
	}
	r.next++
	return r.err
}

func (r *readAhead) start() {
	r.full, r.free = make(chan []decoded, batches), make(chan []decoded, batches)
	for range batches - 1 { // Read adds the last
		r.free <- nil
	}
	go r.decode()
}

// decode fills batches until the first error, or until Close.
func (r *readAhead) decode() {
	defer close(r.full)
	for batch := range r.free {
		if batch == nil {
			batch = make([]decoded, batchEvents)
		}
		for i := range batch {
			d := &batch[i]
			d.err = r.file.Read(&d.event)
			d.line, d.torn = r.file.Line(), r.file.Torn()
			if d.err != nil {
				r.full <- batch
				return
			}
		}
		r.full <- batch
	}
}

func (r *readAhead) Line() int64 { return r.line }

// Torn returns the number of torn lines before the last event that was read.
func (r *readAhead) Torn() int { return r.torn }

// Close waits for the goroutine, and closes the file.
func (r *readAhead) Close() error {
	if r.free != nil {
		close(r.free)
		for range r.full { // until the goroutine has ended
		}
		r.full, r.free = nil, nil
	}
	r.err = os.ErrClosed
	return r.file.Close()
}
