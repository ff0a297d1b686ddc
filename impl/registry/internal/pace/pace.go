// Package pace limits background work to a share of one CPU, so that it does not delay urgent work.
package pace

import (
	"context"
	"io"
	"time"
)

const (
	// slice is the working time between two rests, and about the longest that other work waits for that CPU.
	slice = 300 * time.Microsecond
	// longest caps a rest, so that a step slowed by a busy machine or disk is not followed by a very long one.
	longest = 100 * time.Millisecond
)

// Pacer throttles one piece of work, which one goroutine does at a time. A nil *Pacer never rests.
type Pacer struct {
	share  float64
	began  time.Time // the start of the current slice
	rested time.Duration
}

// New returns a pacer that works for the given share of the time. It returns nil unless the share is strictly
// between 0 and 1.
func New(share float64) *Pacer {
	if share <= 0 || share >= 1 {
		return nil
	}
	return &Pacer{share: share, began: time.Now()}
}

// Step rests if it is time to. Call it between small steps of the work. It returns the context's error.
func (p *Pacer) Step(ctx context.Context) error {
	if p == nil {
		return ctx.Err()
	}
	worked := time.Since(p.began)
	if worked < slice {
		return ctx.Err()
	}
	rest := min(time.Duration(float64(worked)*(1-p.share)/p.share), longest)
	before := time.Now()
	select {
	case <-time.After(rest):
	case <-ctx.Done():
		return ctx.Err()
	}
	p.began = time.Now()
	p.rested += p.began.Sub(before)
	return nil
}

// Rested returns the total time spent resting.
func (p *Pacer) Rested() time.Duration {
	if p == nil {
		return 0
	}
	return p.rested
}

// Reader returns a reader that reads from r in small chunks and rests between them. It fails once the context has
// ended.
func (p *Pacer) Reader(ctx context.Context, r io.Reader) io.Reader { return reader{ctx, p, r} }

// chunkBytes is the number of bytes in one read, which can be compressed within a slice.
const chunkBytes = 64 << 10

type reader struct {
	ctx context.Context
	p   *Pacer
	r   io.Reader
}

func (r reader) Read(b []byte) (int, error) {
	if err := r.p.Step(r.ctx); err != nil {
		return 0, err
	}
	return r.r.Read(b[:min(len(b), chunkBytes)])
}
