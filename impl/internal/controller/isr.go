package controller

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// After an outage, all leaders restore their ISRs at once, each for its own partitions. No such decision reads what
// another writes, so it need not wait until their records are applied to an image.
// spec/designs/leadership/overlap_test.go specifies this.

// alterPartition handles AlterPartition.
func (c *Controller) alterPartition(ctx context.Context, q *kmsg.AlterPartitionRequest) kmsg.Response {
	var resp kmsg.Response
	o := occasion{priority: ordinary, asked: time.Now(), isrs: brokers.PartitionsOf(q)}
	err := <-c.beginOn(ctx, o, func(m *image.Image, e *brokers.Env) [][][]byte {
		var all [][]byte
		all, resp = brokers.AlterPartition(m, q, e)
		return c.batches(all)
	})
	if refused := refusalOf(err); refused != nil {
		return wire.Failed(q, refused.code, refused.message)
	}
	return resp
}

// stateFor is like [pipeline.state]. If isrs is not nil, the image may lack earlier changes to the ISRs of other
// partitions. changed is the value of [run].isrs after the decision.
func (p *pipeline) stateFor(isrs []image.PartitionID) (r *run, changed image.PartitionSet) {
	r = p.latest
	if isrs == nil || !p.overlaps(r, isrs) {
		r = p.state()
		if isrs == nil {
			return r, nil
		}
		r.isrs = image.PartitionSet{}
	}
	for _, id := range isrs {
		r.isrs.Add(id)
	}
	return r, r.isrs
}

// overlaps reports whether ISR changes can be decided on a run's image as it is. They may continue a run of any size,
// even after all its decisions are committed: with each new run, the committed image must copy its pages again. If too
// many decisions are uncommitted, it first waits for them.
func (p *pipeline) overlaps(r *run, isrs []image.PartitionID) bool {
	if r == nil || r.isrs == nil || slices.ContainsFunc(isrs, r.isrs.Has) {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.pending > maxRun {
		p.mu.Unlock()
		p.drain()
		p.mu.Lock()
	}
	return r.failed == nil
}
