package log

import (
	"slices"
	"sync/atomic"

	"github.com/quorate/quorate/internal/node/observe"
	"github.com/quorate/quorate/traces/event"
)

const (
	// largeAppend is the size from which reading an append back from the file costs more than its system call.
	largeAppend = 256 << 10
	// maxTail bounds the tail, except for its last append. It exceeds what the writers of one node have in flight.
	maxTail = 12 << 20
)

// tail caches the last append, and a leader's large ones just before it, because followers and the state machine read
// them next.
type tail struct {
	appends []*cachedAppend // consecutive, oldest first
	bytes   int
}

type cachedAppend struct {
	base, end int64
	bytes     []byte
	runs      []event.Run
	// loans counts the loans that have not been returned. It rises only under Log.mu, and bytes are reused only if it is 0.
	loans atomic.Int32
}

// makeRoom drops the appends that must not precede a new one. It returns an empty buffer for reuse, which may be nil.
func (t *tail) makeRoom(size int, base int64) (spare []byte) {
	observe.If(size > largeAppend, observe.LargeAppend)
	n := len(t.appends)
	// Earlier appends stay only if the new one directly follows a large one. A truncation thus drops them all.
	continues := n > 0 && t.appends[n-1].end == base && len(t.appends[n-1].bytes) > largeAppend
	for len(t.appends) > 0 && (!continues || t.bytes+size > maxTail) {
		oldest := t.appends[0]
		if oldest.loans.Load() == 0 {
			spare = oldest.bytes
		}
		t.bytes -= len(oldest.bytes)
		t.appends = slices.Delete(t.appends, 0, 1)
	}
	return spare[:0]
}

// add takes over the bytes of an append.
func (t *tail) add(b []byte, done Appended) {
	t.appends = append(t.appends, &cachedAppend{base: done.Base, end: done.End, bytes: b, runs: slices.Clone(done.Runs)})
	t.bytes += len(b)
}

// cover returns the appends between the offsets of a span, and sets its runs. It returns nil unless those are whole appends
// of the tail.
func (t *tail) cover(span *Span) []*cachedAppend {
	first := slices.IndexFunc(t.appends, func(a *cachedAppend) bool { return a.base == span.Base })
	last := slices.IndexFunc(t.appends, func(a *cachedAppend) bool { return a.end == span.End })
	if first < 0 || last < first {
		return nil
	}
	appends := t.appends[first : last+1]
	for _, a := range appends {
		for _, run := range a.runs {
			span.Runs = event.AppendRun(span.Runs, run)
		}
	}
	return appends
}

// fill copies the batches between the offsets of a span into it, if the tail covers them.
func (t *tail) fill(span *Span, size int) bool {
	appends := t.cover(span)
	if appends == nil {
		return false
	}
	span.Bytes = slices.Grow(span.Bytes, size)
	for _, a := range appends {
		span.Bytes = append(span.Bytes, a.bytes...)
	}
	return true
}

// lend is fill without the copy.
func (t *tail) lend(span *Span, size int) bool {
	appends := t.cover(span)
	if appends == nil {
		return false
	}
	span.Loan = &Loan{size: size, appends: slices.Clone(appends)}
	for _, a := range appends {
		a.loans.Add(1)
		span.Loan.Parts = append(span.Loan.Parts, a.bytes)
	}
	return true
}

// Loan is batches in the memory of a log. They stay valid until Return, whatever happens to the log.
type Loan struct {
	// Parts are the batches, in order. They must not be modified.
	Parts [][]byte

	size    int
	appends []*cachedAppend
}

// Return lets the log reuse the memory. The garbage collector frees that of a loan which is never returned.
func (l *Loan) Return() {
	for _, a := range l.appends {
		a.loans.Add(-1)
	}
	l.Parts, l.appends = nil, nil
}
