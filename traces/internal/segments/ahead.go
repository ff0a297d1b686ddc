package segments

// This file decodes a segment ahead of its reader.

import (
	"io"
	"sync"

	"github.com/quorate/quorate/traces/event"
)

// A batch is large enough to hide the cost of a goroutine, and all batches fit in a processor's cache.
const batchEntries = 256

// reader reads a segment. While the caller works through a full batch, another goroutine decodes the next one.
type reader struct {
	file          *event.Reader // use it only after wait
	current, next *batch
	at            int // the index in current
	filling       sync.WaitGroup
}

// batch holds decoded entries, with their line numbers.
type batch struct {
	entries [batchEntries]event.Entry
	lines   [batchEntries]int64
	n       int
	err     error // what ended the batch early
}

func (b *batch) fill(file *event.Reader) {
	for b.n = 0; b.n < batchEntries; b.n++ {
		if b.err = file.ReadEntry(&b.entries[b.n]); b.err != nil {
			return
		}
		b.lines[b.n] = file.Line()
	}
}

// read returns the next entry, which is valid until the next call. It returns io.EOF only if the file has no more now.
func (r *reader) read(it *Item) error {
	if r.at == batchEntries {
		r.wait()
		r.current, r.next = r.next, r.current
		r.begin()
	}
	b := r.current
	if r.at == b.n && (b.err == nil || b.err == io.EOF) {
		b.fill(r.file)
		r.begin()
	}
	if r.at == b.n {
		return b.err
	}
	it.Entry, it.Line = b.entries[r.at], b.lines[r.at]
	r.at++
	return nil
}

// begin moves to the start of the current batch.
func (r *reader) begin() {
	r.at = 0
	if next := r.next; r.current.n == batchEntries {
		r.filling.Go(func() { next.fill(r.file) })
	}
}

// wait returns the file once no goroutine reads it.
func (r *reader) wait() *event.Reader {
	r.filling.Wait()
	return r.file
}

// reset empties the reader. Call it after wait.
func (r *reader) reset() { r.file, r.at, r.current.n, r.current.err = nil, 0, 0, nil }
