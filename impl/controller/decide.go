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

// This file runs the decisions of package brokers one at a time, each after all earlier ones are committed and
// applied. Two decisions from the same metadata could undo each other (KAFKA-13173).

// decision returns the records and the response for a request.
type decision[Q kmsg.Request, R kmsg.Response] = func(*image.Image, Q, *brokers.Env) ([][]byte, R)

// decided runs a decision for a request, and returns its response.
func decided[Q kmsg.Request, R kmsg.Response](ctx context.Context, c *Controller, q Q, by decision[Q, R]) kmsg.Response {
	var resp R
	err := c.decide(ctx, priorityOf(q), func(m *image.Image, e *brokers.Env) (all [][]byte) {
		all, resp = by(m, q, e)
		return all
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

// decide runs a decision and commits its records, in order, before the next decision starts.
func (c *Controller) decide(ctx context.Context, p priority, by func(*image.Image, *brokers.Env) [][]byte) error {
	t, quorum := c.activeTerm(), c.quorum.Load()
	if t == nil || quorum == nil {
		return node.ErrNotLeader
	}
	end, err := c.takeTurn(ctx, p, time.Now())
	if err != nil {
		return err
	}
	defer end()
	m, next := c.copyImage()
	if c.term.Load() != t {
		return node.ErrNotLeader
	}
	all := by(m, c.env(t, next))
	if len(all) == 0 { // the response depends on the state, which may be stale
		_, err := (*quorum).Read(context.Background())
		return err
	}
	c.writes(t.epoch)
	return proposeAll(*quorum, t.epoch, slices.Values(chunksOf(all, cmp.Or(c.chunk, maxBatchRecords))))
}

// takeTurn waits until all earlier decisions are done. The argument asked is the time when this decision was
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
func proposeAll(q Quorum, epoch int32, batches iter.Seq[[][]byte]) error {
	if n, ok := q.(interface {
		ProposeAll(context.Context, int32, iter.Seq[[][]byte]) error
	}); ok {
		return n.ProposeAll(context.Background(), epoch, batches)
	}
	for batch := range batches {
		if _, err := q.ProposeIn(context.Background(), epoch, batch); err != nil {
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
