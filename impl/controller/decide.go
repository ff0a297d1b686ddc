package controller

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file runs the decisions of package brokers one at a time, each after all earlier ones are committed and
// applied. Two decisions from the same metadata could undo each other (KAFKA-13173).

// sessionsOf holds the brokers' sessions in one term.
type sessionsOf struct {
	mu  sync.Mutex
	all *brokers.Sessions // guarded by mu
}

// decision returns the records and the response for a request.
type decision[Q kmsg.Request, R kmsg.Response] = func(*image.Image, Q, *brokers.Env) ([][]byte, R)

// decided runs a decision for a request, and returns its response.
func decided[Q kmsg.Request, R kmsg.Response](c *Controller, q Q, by decision[Q, R]) kmsg.Response {
	var resp R
	err := c.decide(func(m *image.Image, e *brokers.Env) (all [][]byte) {
		all, resp = by(m, q, e)
		return all
	})
	if refused := refusalOf(err); refused != nil {
		return wire.Failed(q, refused.code, refused.message)
	}
	return resp
}

// decide runs a decision and commits its records, in order, before the next decision starts.
func (c *Controller) decide(by func(*image.Image, *brokers.Env) [][]byte) error {
	t, quorum := c.activeTerm(), c.quorum.Load()
	if t == nil || quorum == nil {
		return node.ErrNotLeader
	}
	defer c.takeTurn(time.Now())()
	c.mu.Lock()
	m, next := c.image.Copy(), c.last+1
	c.mu.Unlock()
	t.sessions.mu.Lock()
	all := by(m, c.env(t, next))
	t.sessions.mu.Unlock()
	if len(all) == 0 { // the response depends on the state, which may be stale
		_, err := (*quorum).Read(context.Background())
		return err
	}
	c.writes(t.epoch)
	return proposeAll(*quorum, t.epoch, slices.Values(chunksOf(all, cmp.Or(c.chunk, maxBatchRecords))))
}

// takeTurn waits until all earlier decisions are done. The argument asked is the time when this decision was
// requested.
func (c *Controller) takeTurn(asked time.Time) (end func()) {
	c.turn.Lock()
	c.decisions.Add(1)
	began := time.Now()
	return func() {
		c.turn.Unlock()
		if c.cfg.Decided != nil {
			c.cfg.Decided(began.Sub(asked), time.Since(began))
		}
	}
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

// env returns the inputs of a decision. The caller must hold the sessions' lock.
func (c *Controller) env(t *term, next int64) *brokers.Env {
	return &brokers.Env{
		ClusterID: c.knownID(), KRaftVersion: c.kraftVersion(), Next: next, Now: time.Now(), Sessions: t.sessions.all,
		Random: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())), Defaults: c.cfg.Defaults, Settings: c.cfg.Settings,
	}
}

// heartbeat handles BrokerHeartbeat. Most heartbeats change nothing and bypass the decision queue, so that a busy
// controller does not make a broker seem dead.
func (c *Controller) heartbeat(q *kmsg.BrokerHeartbeatRequest) kmsg.Response {
	now := time.Now()
	t := c.activeTerm()
	if t == nil {
		return wire.Failed(q, notController, "")
	}
	t.sessions.mu.Lock()
	t.sessions.all.Heard(q, now)
	if q.WantFence || q.WantShutdown {
		t.sessions.mu.Unlock()
		return c.decideHeartbeat(q)
	}
	c.mu.RLock()
	all, resp := brokers.Heartbeat(c.image, q, c.env(t, c.last+1))
	c.mu.RUnlock()
	t.sessions.mu.Unlock()
	if len(all) == 0 {
		return resp
	}
	return c.decideHeartbeat(q)
}

// assignDirectories handles AssignReplicasToDirs, and warns of directories that the broker does not have.
func (c *Controller) assignDirectories(q *kmsg.AssignReplicasToDirsRequest) kmsg.Response {
	resp := decided(c, q, brokers.AssignReplicasToDirs).(*kmsg.AssignReplicasToDirsResponse)
	for _, dir := range resp.Directories {
		if slices.ContainsFunc(dir.Topics, func(t kmsg.AssignReplicasToDirsResponseDirectoryTopic) bool {
			return slices.ContainsFunc(t.Partitions, func(p kmsg.AssignReplicasToDirsResponseDirectoryTopicPartition) bool {
				return p.ErrorCode == kerr.LogDirNotFound.Code
			})
		}) {
			slog.Warn("refused to assign replicas to a directory that the broker did not register: check for a second process with its node.id",
				"node", c.cfg.Node, "broker", q.BrokerID, "directory", records.UUID(dir.ID).String())
			break
		}
	}
	return resp
}

// These are the intervals for checking sessions, and for moving leadership to preferred replicas
// (leader.imbalance.check.interval.seconds).
const (
	sessionCheck    = 250 * time.Millisecond
	defaultBalance  = 5 * time.Minute
	defaultSessions = 9 * time.Second
)

// watch fences brokers whose sessions have expired, and moves leadership to preferred replicas, while this node
// leads.
func (c *Controller) watch(t *term) {
	<-t.activated
	<-c.used
	var stopped <-chan struct{}
	if n, ok := (*c.quorum.Load()).(interface{ Done() <-chan struct{} }); ok {
		stopped = n.Done()
	}
	check, balance := time.NewTicker(sessionCheck), time.NewTicker(cmp.Or(c.cfg.Balance, defaultBalance))
	defer check.Stop()
	defer balance.Stop()
	var sweep <-chan time.Time
	if s := c.cfg.Settings; s != nil && s.Tokens.Secret != "" {
		sweep = time.Tick(s.Tokens.Check)
	}
	for t.active && c.term.Load() == t {
		var err error
		select {
		case <-stopped:
			return
		case <-check.C:
			err = c.fence(t)
		case <-sweep:
			err = c.decide(brokers.SweepTokens)
		case <-balance.C:
			for more := true; more && err == nil; {
				err = c.decide(func(m *image.Image, e *brokers.Env) (all [][]byte) {
					all, more = brokers.Balance(m, e)
					return all
				})
			}
		}
		if err != nil && !errors.Is(err, node.ErrBusy) && !errors.Is(err, node.ErrNotLeader) {
			slog.Warn("a periodic task of the controller failed", "node", c.cfg.Node, "error", err)
		}
	}
}

// fence fences the brokers whose sessions have expired, one at a time.
func (c *Controller) fence(t *term) (err error) {
	for err == nil {
		t.sessions.mu.Lock()
		c.mu.RLock()
		_, due := t.sessions.all.Ended(c.image, time.Now())
		c.mu.RUnlock()
		t.sessions.mu.Unlock()
		if !due {
			return nil
		}
		err = c.decide(func(m *image.Image, e *brokers.Env) [][]byte {
			id, due := e.Sessions.Ended(m, e.Now)
			if !due {
				return nil
			}
			slog.Warn("fencing a broker whose heartbeats have stopped", "node", c.cfg.Node, "broker", id)
			return brokers.Fence(m, id, e)
		})
	}
	return err
}

// Version returns the metadata.version, or 0 if there is none yet.
func (c *Controller) Version() metadata.Version { return c.version() }
