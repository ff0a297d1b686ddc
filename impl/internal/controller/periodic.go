package controller

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"runtime"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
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
		runtime.Gosched() // wait behind all runnable goroutines, as a heartbeat that has arrived does
		if c.hearsBrokers(t) {
			t.sessions.Tick(time.Now(), 2*check)
		}
		return nil
	})
	began := time.Now()
	go c.every(t, check, func() error {
		if waited := time.Since(began); waited < c.searchTime() && c.allVotersFollow(t) {
			t.sessions.LimitWait(waited)
		}
		return c.fenceExpired(t)
	})
	go c.every(t, check, func() error { return c.resumeIfIdle(t) })
	balance := cmp.Or(c.cfg.Balance, defaultBalance)
	go c.every(t, balance, func() error { return c.elect(brokers.ElectPreferred) })
	go c.every(t, cmp.Or(c.cfg.UncleanInterval, balance), func() error { return c.elect(brokers.ElectOffline) })
	if s := c.cfg.Settings; s != nil && s.Tokens.Secret != "" && s.Tokens.Check > 0 {
		go c.every(t, s.Tokens.Check, func() error { return c.maintain(brokers.SweepTokens) })
	}
	if c.cfg.MaxIdle > 0 {
		last := int64(-1)
		go c.every(t, c.cfg.MaxIdle, func() error { return c.writeNoOp(t, &last) })
	}
}

// hearsBrokers reports whether heartbeats can reach a term. Otherwise the sessions pause. A node without descriptors
// accepts no connections, and steps down only after some time.
func (c *Controller) hearsBrokers(t *term) bool {
	n, ok := (*c.quorum.Load()).(interface{ Impairments() []node.Impairment })
	lacksDescriptors := ok && slices.ContainsFunc(n.Impairments(), func(i node.Impairment) bool { return i.Cause == node.CauseDescriptors })
	return c.leadsIn(t.epoch) && !lacksDescriptors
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
		case err == nil, errors.Is(err, node.ErrBusy), lostLeadership(err):
		default:
			slog.Warn("a periodic task of the controller failed", "node", c.cfg.Node, "error", err)
		}
	}
}

// fenceExpired fences the brokers whose sessions have expired, one in each decision.
func (c *Controller) fenceExpired(t *term) (err error) {
	type fencing struct {
		id   int32
		done <-chan error
	}
	var all []fencing
	for _, due := t.sessions.Ended(t.committed.Load(), time.Now()); due; {
		var f fencing
		due = false
		o := occasion{priority: lifecycle, asked: time.Now(), isPeriodic: true}
		f.done = c.beginOn(context.Background(), o, func(m *image.Image, e *brokers.Env) [][][]byte {
			id, ended := e.Sessions.Ended(m, e.Now)
			if !ended || slices.ContainsFunc(all, func(f fencing) bool { return f.id == id }) { // its fencing has failed
				return nil
			}
			records := brokers.Fence(m, id, e)
			// With many partitions that takes long enough for a heartbeat to arrive.
			f.id, due = id, e.Sessions.Expired(m.Brokers[id], time.Now())
			if !due {
				return nil
			}
			return c.batches(records)
		})
		if due {
			all = append(all, f)
		}
	}
	for _, f := range all {
		failed := <-f.done
		if err = cmp.Or(err, failed); failed == nil {
			slog.Warn("fencing a broker whose heartbeats have stopped", "node", c.cfg.Node, "broker", f.id)
		}
	}
	return err
}

// elect repeats a round of elections until none remain.
func (c *Controller) elect(round func(*image.Image, *brokers.Env) ([][]byte, bool)) (err error) {
	for more := true; more && err == nil; {
		err = c.maintain(func(m *image.Image, e *brokers.Env) (all [][]byte) {
			all, more = round(m, e)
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
	return c.confirmByCommit(t, ordinary)
}
