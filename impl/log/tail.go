package log

import (
	"slices"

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
	appends []cachedAppend // consecutive, oldest first
	bytes   int
}

type cachedAppend struct {
	base, end int64
	bytes     []byte
	runs      []event.Run
}

// makeRoom drops the appends that must not precede a new one. It returns an empty buffer for reuse, which may be nil.
func (t *tail) makeRoom(size int, base int64) (spare []byte) {
	observe.If(size > largeAppend, observe.LargeAppend)
	n := len(t.appends)
	// Earlier appends stay only if the new one directly follows a large one. A truncation thus drops them all.
	continues := n > 0 && t.appends[n-1].end == base && len(t.appends[n-1].bytes) > largeAppend
	for len(t.appends) > 0 && (!continues || t.bytes+size > maxTail) {
		spare = t.appends[0].bytes
		t.bytes -= len(spare)
		t.appends = slices.Delete(t.appends, 0, 1)
	}
	return spare[:0]
}

// add takes over the bytes of an append.
func (t *tail) add(b []byte, done Appended) {
	t.appends = append(t.appends, cachedAppend{done.Base, done.End, b, slices.Clone(done.Runs)})
	t.bytes += len(b)
}

// fill copies the batches between the offsets of a span into it, if those are whole appends of the tail.
func (t *tail) fill(span *Span, size int) bool {
	first := slices.IndexFunc(t.appends, func(a cachedAppend) bool { return a.base == span.Base })
	last := slices.IndexFunc(t.appends, func(a cachedAppend) bool { return a.end == span.End })
	if first < 0 || last < first {
		return false
	}
	span.Bytes = slices.Grow(span.Bytes, size)
	for _, a := range t.appends[first : last+1] {
		span.Bytes = append(span.Bytes, a.bytes...)
		for _, run := range a.runs {
			span.Runs = event.AppendRun(span.Runs, run)
		}
	}
	return true
}
