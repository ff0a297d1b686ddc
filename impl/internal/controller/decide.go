package controller

import (
	"cmp"
	"context"
	"iter"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file runs the decisions of package brokers one at a time, each on the result of all earlier ones. Two decisions
// from the same metadata could undo each other (KAFKA-13173).

// decision returns the records and the response for a request.
type decision[Q kmsg.Request, R kmsg.Response] = func(*image.Image, Q, *brokers.Env) ([][]byte, R)

// decided runs a decision for a request, and returns its response.
func decided[Q kmsg.Request, R kmsg.Response](ctx context.Context, c *Controller, q Q, by decision[Q, R]) kmsg.Response {
	var resp R
	err := <-c.begin(ctx, priorityOf(q), time.Now(), func(m *image.Image, e *brokers.Env) [][][]byte {
		var all [][]byte
		all, resp = by(m, q, e)
		if wire.API(q.Key()) == createTopics && oversized(all) {
			return [][][]byte{all} // neither a retry nor the next leader could complete half a topic
		}
		return c.batches(all)
	})
	if refused := refusalOf(err); refused != nil {
		return wire.Failed(q, refused.code, refused.message)
	}
	return resp
}

func priorityOf(q kmsg.Request) priority {
	if api := wire.API(q.Key()); api == brokerAPI || api == heartbeatAPI {
		return lifecycle
	}
	return ordinary
}

// decide runs a decision, and waits until its records are committed and applied.
func (c *Controller) decide(ctx context.Context, p priority, by func(*image.Image, *brokers.Env) [][]byte) error {
	return <-c.begin(ctx, p, time.Now(), func(m *image.Image, e *brokers.Env) [][][]byte { return c.batches(by(m, e)) })
}

// maintain is decide for a periodic task.
func (c *Controller) maintain(by func(*image.Image, *brokers.Env) [][]byte) error {
	o := occasion{priority: ordinary, asked: time.Now(), isPeriodic: true}
	return <-c.beginOn(context.Background(), o, func(m *image.Image, e *brokers.Env) [][][]byte { return c.batches(by(m, e)) })
}

func (c *Controller) batches(records [][]byte) [][][]byte {
	return chunksOf(records, cmp.Or(c.chunk, maxBatchRecords))
}

// begin runs a decision that returns batches, and submits them. The channel receives the outcome. The decision may
// see uncommitted records, so nothing that it computed may be revealed unless the outcome is nil. It must not keep
// or modify the image.
func (c *Controller) begin(ctx context.Context, p priority, asked time.Time, by func(*image.Image, *brokers.Env) [][][]byte) <-chan error {
	return c.beginOn(ctx, occasion{priority: p, asked: asked}, by)
}

// occasion says why and when a decision was requested.
type occasion struct {
	priority priority
	asked    time.Time
	isrs     []image.PartitionID // if not nil, the decision is that of an AlterPartition request for these partitions
	// isPeriodic is set if nobody gets an answer. A decision without records then needs no proof that this node leads. That
	// proof would ask the voters, and write a record whenever a firewall has forgotten the idle connections to them.
	isPeriodic bool
}

// beginOn is begin for any occasion.
func (c *Controller) beginOn(ctx context.Context, o occasion, by func(*image.Image, *brokers.Env) [][][]byte) <-chan error {
	ended := func(err error) <-chan error {
		done := make(chan error, 1)
		done <- err
		return done
	}
	t := c.awaitTerm(ctx)
	if t == nil || c.quorum.Load() == nil {
		return ended(node.ErrNotLeader)
	}
	end, err := c.takeTurn(ctx, o.priority, o.asked)
	if err != nil {
		return ended(err)
	}
	defer end()
	c.resume(t)
	r, changed := t.pipeline.stateFor(o.isrs)
	if t.superseded.Load() {
		return ended(node.ErrNotLeader)
	}
	batches := by(r.image, c.env(t, r.next+int64(r.records)))
	if slices.ContainsFunc(batches, oversized) { // the node would refuse it, which fails the later decisions too
		t.sessions.DiscardDecisions()
		return ended(errTooManyBytes)
	}
	if len(batches) > 0 {
		c.writes(t.epoch)
	} else if o.isPeriodic {
		return ended(nil)
	}
	return t.pipeline.submit(r, batches, changed)
}

// oversized reports whether records may exceed the bytes of one batch.
func oversized(batch [][]byte) bool {
	return batchOverhead+len(batch)*recordOverhead+sizeOf(batch) > maxBatchBytes
}

// takeTurn waits until all earlier decisions are made. The argument asked is the time when this decision was
// requested.
func (c *Controller) takeTurn(ctx context.Context, p priority, asked time.Time) (end func(), err error) {
	if err := c.queue.enter(ctx, p); err != nil {
		return nil, err
	}
	c.decisions.Add(1)
	began := time.Now()
	return func() {
		c.queue.leave()
		if c.cfg.Decided != nil {
			c.cfg.Decided(began.Sub(asked), time.Since(began))
		}
	}, nil
}

// proposeAll commits batches in order. With a real node, it proposes each batch while the earlier ones are still in
// flight.
func proposeAll(ctx context.Context, q Quorum, epoch int32, batches iter.Seq[[][]byte]) error {
	if n, ok := q.(interface {
		ProposeAll(context.Context, int32, iter.Seq[[][]byte]) error
	}); ok {
		return n.ProposeAll(ctx, epoch, batches)
	}
	for batch := range batches {
		if _, err := q.ProposeIn(ctx, epoch, batch); err != nil {
			return err
		}
	}
	return nil
}

// env returns the inputs of a decision.
func (c *Controller) env(t *term, next int64) *brokers.Env {
	return &brokers.Env{
		ClusterID: c.knownID(), KRaftVersion: c.kraftVersion(), Next: next, Now: time.Now(), Sessions: t.sessions,
		Random: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())), Defaults: c.cfg.Defaults, Settings: c.cfg.Settings,
	}
}

// Version returns the metadata.version, or 0 if there is none yet.
func (c *Controller) Version() metadata.Version { return c.version() }
