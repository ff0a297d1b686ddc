package node

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/node/internal/loop"
)

// A leader confirms a read by asking a majority. If it cannot connect to the voters, their fetches may still commit its records.
// It then writes [Config].NoOp instead: a record that was proposed after the read began follows every write that was
// acknowledged before. Resigning would be no cure, since the followers may be unable to reach each other too.

// askAgainAfter is how often a read that waits for a commit checks whether the voters can be asked again. The commit may take
// much longer, since it needs this node's disk and machine.
const askAgainAfter = 50 * time.Millisecond

func (n *Node) read(ctx context.Context, newRead func() *loop.Op) (offset int64, err error) {
	var commit *readCommit
	for {
		r := n.loop.Do(ctx, newRead())
		if r.Err == nil || r.Err.Code != core.BrokerNotAvailable || len(n.cfg.NoOp) == 0 {
			return r.Offset, opError(r.Err)
		}
		if commit == nil {
			commit = n.readCommits.join(n)
		}
		select {
		case <-commit.done:
			return commit.result()
		case <-ctx.Done():
			return 0, &OpError{Leader: core.NoReplica, Cause: ctx.Err()}
		case <-time.After(askAgainAfter):
		}
	}
}

// readCommit is the commit of one record for several reads.
type readCommit struct {
	done   chan struct{} // closed when the other fields are set
	offset int64
	err    error
}

func (c *readCommit) result() (end int64, err error) {
	if c.err == nil {
		return c.offset + 1, nil
	}
	failure := *c.err.(*OpError)
	failure.Unknown = false // a read has no effect that could be in doubt
	return 0, &failure
}

// readCommits performs one readCommit at a time.
type readCommits struct {
	mu      sync.Mutex
	running bool        // guarded by mu
	next    *readCommit // not proposed yet, or nil; guarded by mu
}

// join returns a commit whose record has not been proposed yet.
func (q *readCommits) join(n *Node) *readCommit {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.next == nil {
		q.next = &readCommit{done: make(chan struct{})}
	}
	if !q.running {
		q.running = true
		go q.run(n)
	}
	return q.next
}

func (q *readCommits) run(n *Node) {
	for c := q.take(); c != nil; c = q.take() {
		c.offset, _, c.err = n.Propose(context.Background(), [][]byte{n.cfg.NoOp}) // fails when the node resigns or stops
		close(c.done)
	}
}

func (q *readCommits) take() *readCommit {
	q.mu.Lock()
	defer q.mu.Unlock()
	c := q.next
	q.next, q.running = nil, c != nil
	return c
}

// noteUnreached reports a leader that has been unable to connect to its followers for some time. A shorter failure is normal: a
// voter that has just restarted fetches before the next request to it succeeds.
func (n *Node) noteUnreached(least time.Duration) {
	var text string
	if u := n.loop.Unreached(); u != nil && time.Since(u.Since) >= least {
		effect := "wait"
		if n.coreCfg.ReturnReads {
			effect = "need a commit"
		}
		text = fmt.Sprintf("this leader cannot connect to the voters %s, although they fetch from it, so reads %s: "+
			"check their addresses, its resolver and the firewalls", driver.IDs(u.Voters), effect)
	}
	n.impair(CauseCannotConnect, text)
}
