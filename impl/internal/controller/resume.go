package controller

import (
	"context"
	"log/slog"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
)

// resume submits the rest of a decision that a failover or a failed write may have cut. The caller holds the queue.
// If this write fails too, the pipeline fails the later decisions, and marks the term again.
func (c *Controller) resume(t *term) {
	if !t.interrupted.Swap(false) {
		return
	}
	r := t.pipeline.state()
	if t.superseded.Load() {
		return
	}
	records := brokers.Resume(r.image, c.env(t, r.next))
	if len(records) == 0 {
		return
	}
	slog.Info("finishing interrupted leader changes", "node", c.cfg.Node, "records", len(records))
	c.writes(t.epoch)
	t.pipeline.submit(r, c.batches(records), nil)
}

// resumeIfIdle makes an empty decision if no request has caused a call of resume yet. Unlike other periodic decisions it is
// submitted, so that its outcome reports a failure of the resumed records.
func (c *Controller) resumeIfIdle(t *term) error {
	if !t.interrupted.Load() {
		return nil
	}
	return c.decide(context.Background(), lifecycle, func(*image.Image, *brokers.Env) [][]byte { return nil })
}
