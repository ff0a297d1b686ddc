package controller

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
)

// A leader that cannot connect to its followers confirms a read by a commit. The record is a decision like any other. If the
// node wrote it ([node.Config].NoOp), it would shift the offsets that pending decisions have predicted, such as a broker's epoch.

// needsCommit reports whether the node has returned a read, because of [core.Config].ReturnReads.
func needsCommit(err error) bool {
	failure, ok := errors.AsType[*node.OpError](err)
	return ok && failure.Code == core.BrokerNotAvailable
}

// confirm is confirmByCommit for a read. It also keeps asking the voters, since the fault may end long before a slow commit does.
func (c *Controller) confirm(t *term, as priority) error {
	const askAgainAfter = 50 * time.Millisecond
	asking, stop := context.WithCancel(t.lease)
	committed := make(chan error, 1)
	go func() {
		defer stop()
		committed <- c.confirmByCommit(t, as)
	}()
	for {
		select {
		case <-asking.Done():
			return <-committed
		case <-time.After(askAgainAfter):
		}
		if _, err := (*c.quorum.Load()).Read(asking); err == nil && !t.superseded.Load() {
			return nil
		}
	}
}

// confirmByCommit proves that a term has not ended before the call. The caller must not hold up the queue or the pipeline.
func (c *Controller) confirmByCommit(t *term, as priority) error {
	if err := c.queue.enter(context.Background(), as); err != nil { // a decision relies on the next offset
		return err
	}
	done := t.pipeline.submitNoOp()
	c.queue.leave()
	return <-done
}

func (p *pipeline) submitNoOp() <-chan error {
	return p.submit(p.state(), [][][]byte{{metadata.AppendNoOp(nil)}}, nil)
}

// barrier waits for the earlier decisions, and proves that this node leads. It is for a caller that keeps the queue meanwhile,
// and so must not wait for a decision without records.
func (p *pipeline) barrier() error {
	p.drain()
	err := p.commit(nil)
	if needsCommit(err) {
		return <-p.submitNoOp()
	}
	return err
}

// confirmLater ends a group of decisions without records after a commit. The pipeline goes on meanwhile. The caller holds its lock.
func (p *pipeline) confirmLater(r *run, group []*proposal) {
	for _, x := range group {
		r.pending -= x.size
	}
	go func() {
		err := p.c.confirm(p.t, lifecycle) // the group may have heartbeats
		for _, x := range group {
			x.done <- err
		}
	}()
}
