package controller

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
)

const (
	// sessionCheck is the longest interval between checks for expired sessions.
	sessionCheck = 250 * time.Millisecond
	// These are the defaults of leader.imbalance.check.interval.seconds and broker.session.timeout.ms.
	defaultBalance  = 5 * time.Minute
	defaultSessions = 9 * time.Second
)

// startTasks starts the periodic tasks of a term. Each has its own goroutine, so that none delays another.
func (c *Controller) startTasks(t *term) {
	check := max(time.Millisecond, min(sessionCheck, cmp.Or(c.cfg.SessionTimeout, defaultSessions)/8))
	go c.every(t, check, func() error {
		t.sessions.Tick(time.Now(), 2*check)
		return nil
	})
	go c.every(t, check, func() error { return c.fenceExpired(t) })
	go c.every(t, cmp.Or(c.cfg.Balance, defaultBalance), c.balance)
	if s := c.cfg.Settings; s != nil && s.Tokens.Secret != "" && s.Tokens.Check > 0 {
		go c.every(t, s.Tokens.Check, func() error { return c.decide(context.Background(), ordinary, brokers.SweepTokens) })
	}
	if c.cfg.MaxIdle > 0 {
		last := int64(-1)
		go c.every(t, c.cfg.MaxIdle, func() error { return c.writeNoOp(t, &last) })
	}
}

// every runs a task periodically, from the activation until the term ends or the node stops.
func (c *Controller) every(t *term, interval time.Duration, task func() error) {
	<-t.activated
	<-c.used
	var stopped <-chan struct{}
	if n, ok := (*c.quorum.Load()).(interface{ Done() <-chan struct{} }); ok {
		stopped = n.Done()
	}
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for t.active {
		select {
		case <-stopped:
			return
		case <-t.ended:
			return
		case <-tick.C:
		}
		switch err := task(); {
		case err == nil, errors.Is(err, node.ErrBusy), errors.Is(err, node.ErrNotLeader), errors.Is(err, node.ErrUnknown), errors.Is(err, node.ErrStopped):
		default:
			slog.Warn("a periodic task of the controller failed", "node", c.cfg.Node, "error", err)
		}
	}
}

// fenceExpired fences the brokers whose sessions have expired, one at a time.
func (c *Controller) fenceExpired(t *term) error {
	for {
		if _, due := t.sessions.Ended(t.committed.Load(), time.Now()); !due {
			return nil
		}
		var id int32
		var fence [][]byte
		err := c.decide(context.Background(), lifecycle, func(m *image.Image, e *brokers.Env) [][]byte {
			var due bool
			if id, due = e.Sessions.Ended(m, e.Now); !due {
				return nil
			}
			// With many partitions this takes long enough for a heartbeat to arrive.
			if all := brokers.Fence(m, id, e); e.Sessions.Expired(m.Brokers[id], time.Now()) {
				fence = all
			}
			return fence
		})
		if err != nil || fence == nil {
			return err
		}
		slog.Warn("fencing a broker whose heartbeats have stopped", "node", c.cfg.Node, "broker", id)
	}
}

// balance moves leadership to preferred replicas.
func (c *Controller) balance() (err error) {
	for more := true; more && err == nil; {
		err = c.decide(context.Background(), ordinary, func(m *image.Image, e *brokers.Env) (all [][]byte) {
			all, more = brokers.Balance(m, e)
			return all
		})
	}
	return err
}

// writeNoOp writes a NoOpRecord if the log still ends at last, which it updates. This lets other nodes distinguish
// an idle cluster from a lost connection (QuorumController.registerWriteNoOpRecord).
func (c *Controller) writeNoOp(t *term, last *int64) error {
	c.mu.RLock()
	end := c.last
	c.mu.RUnlock()
	if end != *last {
		*last = end
		return nil
	}
	if err := c.queue.enter(context.Background(), ordinary); err != nil { // a decision relies on the next offset
		return err
	}
	defer c.queue.leave()
	_, err := (*c.quorum.Load()).ProposeIn(context.Background(), t.epoch, [][]byte{metadata.AppendNoOp(nil)})
	return err
}
