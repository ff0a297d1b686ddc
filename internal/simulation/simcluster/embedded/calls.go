package embedded

// This file describes the calls that a client can make at a node, so that schedules can choose among its methods.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// Method is a method of a node that takes a command or a query.
type Method string

// These are the values of Method. Only the clients of a random run have the sessions for applyOnce, and the epochs
// for applyAsLeader.
const (
	Apply         Method = "apply"
	Submit        Method = "submit"
	Query         Method = "query"
	QueryStale    Method = "stale"
	applyOnce     Method = "once"
	applyAsLeader Method = "leader"
)

// Writes reports whether the method takes a command.
func (m Method) Writes() bool { return m != Query && m != QueryStale }

// Request is a call of a node.
type Request struct {
	Method Method
	Input  []byte
	// Timeout may be [NoDeadline]. With 0, the call's context has already ended.
	Timeout time.Duration
	// Pause precedes the call.
	Pause time.Duration
	// Cost is the time that each machine needs for it, and ResultBytes is added to the size of its result.
	Cost        time.Duration
	ResultBytes int
}

// Outcome is the end of a call. Whatever a killed process returns counts as [replicated.ErrUnknown].
type Outcome struct {
	Result []byte
	Err    error
	Took   time.Duration
}

// Perform begins some calls at a node, in order and without waiting for each, and returns their outcomes. It fails the
// run if one of them breaks a promise of docs/embedding.md.
func (e *Program) Perform(n *simcluster.Node, requests ...Request) (outcomes []Outcome) {
	var series []*operation
	for _, q := range requests {
		series = append(series, e.ledger.begin(e.Clients, q))
	}
	e.perform(n, series...)
	for _, o := range series {
		outcomes = append(outcomes, o.outcome)
	}
	return outcomes
}

// perform is Perform for operations that have begun. It returns the error of the last.
func (e *Program) perform(n *simcluster.Node, series ...*operation) error {
	r, last := e.open(n), series[len(series)-1]
	if r == nil {
		for _, o := range series {
			e.ledger.failed(o, Outcome{Err: simcluster.ErrDown})
		}
		return simcluster.ErrDown
	}
	e.c.CallIn(r.machine.process, 0, func(run context.Context) error {
		var pending sync.WaitGroup
		for _, o := range series {
			time.Sleep(o.Pause)
			if await := e.send(run, r, o); o == last {
				await()
			} else {
				pending.Go(await)
			}
		}
		pending.Wait()
		return nil
	})
	return last.outcome.Err
}

// send begins a call, and returns the function that completes it. Both run without the cluster's lock.
func (e *Program) send(run context.Context, r *replica, o *operation) (await func()) {
	ctx, input := r.watch(run, string(o.Method), o.Timeout), o.numbered()
	e.c.Locked(func() {
		if o.Method == Apply || o.Method == Submit {
			o.epoch = r.Status().Epoch
		}
		e.ledger.sending(r, o)
		if o.Method == QueryStale {
			r.machine.staleCalls++
		}
	})
	var future *replicated.Future
	if o.Method == Submit {
		future = r.Submit(ctx, input)
		e.c.Locked(func() { e.ledger.submitted(o) })
	}
	return func() {
		var out Outcome
		switch o.Method {
		case Submit:
			out.Result, out.Err = future.Result()
		case Apply:
			out.Result, out.Err = r.Apply(ctx, input)
		case applyOnce:
			out.Result, out.Err = o.inSession(ctx, r, input)
		case applyAsLeader:
			out.Result, out.Err = r.ApplyAsLeader(ctx, o.epoch, input)
		case Query:
			out.Result, out.Err = r.Query(ctx, input)
		case QueryStale:
			out.Result, out.Err = r.QueryStale(input)
		}
		out.Took = ctx.release()
		e.c.Locked(func() { e.returned(r, o, out) })
	}
}

// returned checks the outcome of a call.
func (e *Program) returned(r *replica, o *operation, out Outcome) {
	if o.Method == QueryStale {
		r.machine.staleCalls--
	}
	if r.machine.process.Dead() {
		out.Err = replicated.ErrUnknown
	}
	id := r.member.ID
	switch {
	case errors.Is(out.Err, replicated.ErrTooLarge) && len(o.Input) <= maxInput:
		e.c.Failf("stuck", "the command %.200q has no result: %v", o.Input, out.Err)
	case o.Method == QueryStale && errors.Is(out.Err, replicated.ErrBusy) && r.machine.db.position < o.follows && r.couldApply(out.Took):
		e.c.Failf("stuck", "node %d has refused QueryStale, and its idle machine lacks a command that it has acknowledged: %v", id, out.Err)
	}
	if out.Err != nil {
		e.ledger.failed(o, out)
		return
	}
	var position int64
	if o.Method.Writes() {
		out.Result, _ = bytes.CutSuffix(out.Result, make([]byte, o.ResultBytes))
	} else {
		position, out.Result = splitNumber(out.Result)
	}
	o.outcome = out
	switch {
	case e.SeveralClusters:
	case o.Method.Writes():
		e.ledger.acknowledged(id, o, out.Result)
		r.acknowledged = max(r.acknowledged, o.position)
	case position < o.follows:
		e.c.Failf("lost", "node %d has answered a call of %s with %d commands, after an answer with %d", id, o.Method, position, o.follows)
	case o.Method == Query:
		e.ledger.answered(o, position, out.Result)
		r.seen = max(r.seen, position)
	}
}

// couldApply reports whether neither the machine, the computer nor a repair has held the node up in the most recent time.
func (r *replica) couldApply(recent time.Duration) bool {
	isIdle := !r.machine.hung && r.machine.busyUntil <= r.machine.e.c.Now()-recent
	isRepairing := strings.Contains(r.Status().Trouble, "does not vote")
	return isIdle && !r.member.Computer.BlockedWithin(recent) && !isRepairing
}

// read checks a read that the workload's machine does not see.
func (e *Program) read(n *simcluster.Node, m Method, timeout time.Duration) error {
	return e.perform(n, &operation{id: positionOnlyID, Method: m, Timeout: timeout})
}

// call calls any other method of a node, for some units.
func (e *Program) call(n *simcluster.Node, units int, f func(context.Context, *replica) error) error {
	r := e.open(n)
	return e.Manage(n, time.Duration(units)*e.c.Unit, func(ctx context.Context, _ *replicated.Node) error { return f(ctx, r) })
}

// Manage calls the methods of a node that [Program.Perform] lacks. Whatever a killed process returns counts as an unknown outcome.
func (e *Program) Manage(n *simcluster.Node, timeout time.Duration, f func(context.Context, *replicated.Node) error) error {
	r := e.open(n)
	if r == nil {
		return simcluster.ErrDown
	}
	err := e.c.CallIn(r.machine.process, 0, func(run context.Context) error {
		ctx, cancel := withTimeout(run, timeout)
		defer cancel()
		return f(ctx, r.Node)
	})
	if r.machine.process.Dead() {
		return replicated.ErrUnknown
	}
	return err
}

// Command returns the workload's next command, padded to at least some bytes.
func (e *Program) Command(r simcluster.Random, size int) []byte {
	op := Op{Query: true}
	for op.Query {
		e.invoke(func() { op = e.Next(r.Rand) })
	}
	return padded(r, op.Input, size-numberBytes)
}

// Entrances implements [simcluster.Service].
func (e *Program) Entrances() (ids []int) {
	for _, n := range e.c.Nodes {
		ids = append(ids, n.ID)
	}
	return ids
}

// Call implements [simcluster.Service].
func (e *Program) Call(entrance int, kind simcluster.CallKind, timeout time.Duration) error {
	n := e.c.Node(entrance)
	switch kind {
	case simcluster.Write:
		return e.Perform(n, Request{Method: Apply, Input: e.Command(e.random, 0), Timeout: timeout})[0].Err
	case simcluster.Read:
		return e.read(n, Query, timeout)
	case simcluster.EmptyWrite:
		return e.Manage(n, timeout, func(ctx context.Context, n *replicated.Node) error {
			_, err := n.NewSession(ctx)
			return err
		})
	}
	return e.Manage(n, timeout, func(ctx context.Context, n *replicated.Node) error {
		if answer := n.TransferLeadership(ctx, stranger); answer == nil || !strings.Contains(answer.Error(), "is not a voter") {
			return fmt.Errorf("a transfer to a stranger returns %v", answer)
		}
		return nil
	})
}
