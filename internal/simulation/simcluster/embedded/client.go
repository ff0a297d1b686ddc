package embedded

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// client runs one operation at a time, each attempt at a random node.
type client struct {
	*Program
	id      int
	random  simcluster.Random
	session replicated.Session
	era     int // of the session
	seq     uint64
	at      *simcluster.Node // the only node that it calls, or nil
	// impatient is set if it gives up before a round trip, and so while its call may still be queued.
	impatient bool
}

// rush performs an operation in a rush. Half of the clients send commands to one node.
func (e *Program) rush(r simcluster.Random, n *simcluster.Node, number int) {
	c := &client{Program: e, id: e.Clients + number, random: r, impatient: number%4 == 0}
	switch {
	case number%8 == 2:
		c.callInOrder(simcluster.Pick(r, n, c.node()), c.drawSeries())
	case number%2 == 0:
		c.applyWithoutRetry(n, e.ledger.begin(c.id, e.nextCommand(r)), r.OneIn(2)) // the ledger has the outcome
	default:
		c.operate()
	}
}

func (c *client) run() {
	for done := 0; !c.c.Calm() || done == 0; { // even the shortest run has a history
		c.c.Sleep(c.random.UpTo(c.Pause))
		if c.operate() {
			done++
		}
	}
	c.busy--
}

func (c *client) node() *simcluster.Node {
	return cmp.Or(c.at, simcluster.Pick(c.random, c.c.Nodes...))
}

// operate runs the next operation, and reports whether it has taken effect.
func (c *client) operate() bool {
	n := c.node()
	if r := c.open(n); r == nil || c.c.Now() < r.reservedUntil {
		return false
	}
	var op Op
	c.invoke(func() { op = c.Next(c.random.Rand) })
	op = c.pad(c.random, op)
	o := c.ledger.begin(c.id, op)
	input := o.numbered()
	switch {
	case op.Query:
		position, result, err := c.query(n, input)
		if err == nil {
			o.position, o.result, o.returned = position, result, c.c.Now()
			o.answer = &answer{result, o.returned}
		}
		c.queryStale(c.node())
	case c.id%2 == 0 && c.id < c.Clients:
		c.applyWithRetries(o, input)
	default:
		c.applyWithoutRetry(n, o, c.random.OneIn(2)) // the ledger has the outcome
	}
	return o.position >= 0
}

// applyWithoutRetry makes one call of Apply or Submit.
func (c *client) applyWithoutRetry(n *simcluster.Node, o *operation, submit bool) error {
	input := o.numbered()
	err := c.attempt(n, o, func(ctx context.Context, r *replica) ([]byte, error) {
		if submit {
			return r.Submit(ctx, input).Result()
		}
		return r.Apply(ctx, input)
	})
	o.refused = err != nil && !errors.Is(err, replicated.ErrUnknown)
	return err
}

func (c *client) attempt(n *simcluster.Node, o *operation, apply func(context.Context, *replica) ([]byte, error)) error {
	var result []byte
	patience := simcluster.Pick(c.random, c.c.Unit, attemptUnits*c.c.Unit)
	if c.impatient {
		patience = c.random.UpTo(c.c.Hardware.Latency)
	}
	err := c.call(n, attemptUnits, func(ctx context.Context, r *replica) (err error) {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		result, err = apply(ctx, r)
		return err
	})
	switch {
	case err == nil:
		c.acknowledged(n, o, result)
	case errors.Is(err, replicated.ErrTooLarge):
		c.c.Failf("stuck", "the command %.200q has no result: %v", o.Input, err)
	}
	return err
}

// acknowledged records that a node has returned a result.
func (e *Program) acknowledged(n *simcluster.Node, o *operation, result []byte) {
	e.ledger.acknowledged(n.ID, o, result)
	e.replicas[n].acknowledged = max(e.replicas[n].acknowledged, o.position)
}

// applyWithRetries repeats a command in the client's session, until it succeeds or a recovery may have lost the session.
func (c *client) applyWithRetries(o *operation, input []byte) {
	if c.era != c.c.Era {
		c.era, c.session = c.c.Era, ""
	}
	c.seq++
	c.c.Until("complete a command", func() error {
		if c.era != c.c.Era {
			return nil
		}
		err := c.applyOnce(o, input)
		if err != nil {
			c.Retries++
		}
		return err
	})
}

// applyOnce makes one call of ApplyOnce.
func (c *client) applyOnce(o *operation, input []byte) error {
	return c.attempt(c.node(), o, func(ctx context.Context, r *replica) ([]byte, error) {
		if c.session == "" {
			session, err := r.NewSession(ctx)
			if err != nil {
				return nil, err
			}
			c.session = session
		}
		return r.ApplyOnce(ctx, c.session, c.seq, input)
	})
}

// query makes a linearizable read, which must include every command that a client has observed.
func (e *Program) query(n *simcluster.Node, input []byte) (position int64, result []byte, err error) {
	seen := e.ledger.seen
	err = e.call(n, attemptUnits, func(ctx context.Context, r *replica) error {
		result, err = r.Query(ctx, input)
		return err
	})
	if err != nil {
		return 0, nil, err
	}
	position, result = splitNumber(result)
	if position < seen {
		e.c.Failf("lost", "node %d has answered a query with %d commands, after a client had observed %d", n.ID, position, seen)
	}
	e.ledger.seen, e.replicas[n].seen = max(e.ledger.seen, position), max(e.replicas[n].seen, position)
	return position, result, nil
}

// queryStale makes a local read, which must not go back within one process, nor lack a command that it has acknowledged,
// nor wait for another node.
func (e *Program) queryStale(n *simcluster.Node) {
	r := e.open(n)
	if r == nil {
		return
	}
	seen, began := max(r.seen, r.acknowledged), e.c.Now()
	var result []byte
	err := e.call(n, 0, func(context.Context, *replica) (err error) {
		result, err = r.QueryStale(positionOnly)
		return err
	})
	if errors.Is(err, replicated.ErrBusy) && r.machine.db.position < seen && r.couldApply(n, began, e.c.Now()) {
		e.c.Failf("stuck", "node %d has refused QueryStale, and its idle machine lacks a command that it has acknowledged: %v", n.ID, err)
	}
	if err != nil {
		return
	}
	if position, _ := splitNumber(result); position < seen {
		e.c.Failf("lost", "node %d has answered QueryStale with %d commands, after an answer with %d", n.ID, position, seen)
	}
}

// couldApply reports whether neither the machine, the computer nor a repair has held the node up since a time.
func (r *replica) couldApply(n *simcluster.Node, since, now time.Duration) bool {
	isIdle := !r.machine.hung && r.machine.busyUntil <= since
	isRepairing := strings.Contains(r.Status().Trouble, "does not vote")
	return isIdle && !n.Computer.BlockedWithin(now-since) && !isRepairing
}
