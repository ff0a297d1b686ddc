package embedded

// This file records each operation of the clients over all its attempts, to compare their answers with what the
// machines executed.

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// operation is a client's command or query, over all its attempts.
type operation struct {
	Request
	id, client, era int
	// inSession makes an attempt of applyOnce.
	inSession func(context.Context, *replica, []byte) ([]byte, error)
	// outcome is that of the latest attempt.
	outcome Outcome
	// answer is what the client has received, or nil.
	answer *answer
	// position is the number of commands in the state after it. It is -1 if the operation has not taken effect.
	position int64
	result   []byte
	// returned is when the client got the result. Until then, it is when a machine first executed the command.
	called, returned time.Duration
	// refused is set if the command has failed without ErrUnknown.
	refused bool
	// follows is the lowest position that a read may return.
	follows int64
	// at is the node of an Apply or a Submit. sent and submitted are the ledger's ticks before the call, and after a
	// call of Submit has returned its future.
	at              *replica
	sent, submitted int
	// epoch is that of applyAsLeader. For Apply and Submit, it is their node's at the call: no earlier leader gets them.
	epoch int
}

func (o *operation) op() Op { return Op{Query: !o.Method.Writes(), Input: o.Input} }

// numbered returns the input as a node gets it.
func (o *operation) numbered() []byte { return withNumber(int64(o.id), o.Input) }

// answer is a result that a client has got, and when.
type answer struct {
	result []byte
	at     time.Duration
}

// ledger is the one order of commands that all machines must follow.
type ledger struct {
	c          *simcluster.Cluster
	operations []*operation // by id
	order      []*operation // the commands, by position
	// ticks orders the calls.
	ticks int
	// seen is the highest position that a client has observed.
	seen int64
	// ofLatestEpoch is the executed command with the highest epoch, or nil.
	ofLatestEpoch *operation
	// recovering is set while a restored node may replace the end of the order.
	recovering bool
	// lastRestored has the last command of the state with which each later era began.
	lastRestored map[int][]byte
}

func (l *ledger) begin(client int, q Request) *operation {
	o := &operation{Request: q, id: len(l.operations), client: client, era: l.c.Era, position: -1, called: l.c.Now()}
	l.operations = append(l.operations, o)
	return o
}

// sending precedes each attempt. A linearizable read must include every command that a client has observed. A local
// read must not go back within one process, nor lack a command that this has acknowledged.
func (l *ledger) sending(r *replica, o *operation) {
	switch o.Method {
	case Query:
		o.follows = l.seen
	case QueryStale:
		o.follows = max(r.seen, r.acknowledged)
	case Apply, Submit, applyAsLeader:
		l.ticks++
		o.at, o.sent = r, l.ticks
	}
}

func (l *ledger) submitted(o *operation) {
	l.ticks++
	o.submitted = l.ticks
}

// isOvertaken reports whether a submission's node has begun a call after it, whose command is already executed.
func (o *operation) isOvertaken() bool {
	if o.submitted == 0 || o.at.latest == nil {
		return false
	}
	return o.at.latest.position >= 0 && o.at.latest.sent > o.submitted
}

// executed checks a command that a machine has executed at a position.
func (l *ledger) executed(position int64, id int, result []byte) {
	o := l.operations[id]
	if l.recovering && o.position != position {
		l.truncate(position - 1)
	}
	switch {
	case o.position == position:
		if !bytes.Equal(o.result, result) {
			l.c.Failf("diverged", "the command %.200q returned %.200q and, when applied again, %.200q: "+
				"Apply is not deterministic, or Snapshot and Restore lose state", o.Input, o.result, result)
		}
	case position != int64(len(l.order))+1:
		l.c.Failf("diverged", "a machine has executed command %d at position %d, where the others have not", id, position)
	case o.position >= 0:
		l.c.Failf("repeated", "command %d was executed at positions %d and %d", id, o.position, position)
	case o.refused:
		l.c.Failf("repeated", "command %d was executed, although its error ruled that out", id)
	case o.isOvertaken():
		l.c.Failf("diverged", "command %d was executed after one that was submitted later", id)
	default:
		o.position, o.result, o.returned = position, bytes.Clone(result), l.c.Now()
		l.order = append(l.order, o)
		l.checkEpoch(o)
		if r := o.at; r != nil && (r.latest == nil || r.latest.sent < o.sent) {
			r.latest = o
		}
	}
}

// acknowledged checks the result that a node has given to the client of a command.
func (l *ledger) acknowledged(node int, o *operation, result []byte) {
	o.answer = &answer{bytes.Clone(result), l.c.Now()}
	if o.position < 0 {
		l.c.Failf("lost", "node %d has acknowledged command %d, but no machine has executed it", node, o.id)
	} else if !bytes.Equal(o.result, result) {
		l.c.Failf("diverged", "the command %.200q returned %.200q, but node %d gave its client %.200q", o.Input, o.result, node, result)
	}
	o.returned, l.seen = l.c.Now(), max(l.seen, o.position)
	l.c.Counts[simcluster.AcknowledgedWrites]++
}

// answered keeps the result of a linearizable read.
func (l *ledger) answered(o *operation, position int64, result []byte) {
	o.position, o.result, o.returned = position, result, l.c.Now()
	o.answer, l.seen = &answer{result, o.returned}, max(l.seen, position)
}

// failed checks an attempt that has ended with an error. In a session, an earlier or a later attempt may have an effect.
func (l *ledger) failed(o *operation, out Outcome) {
	o.outcome = out
	isDefinite := o.Timeout == 0 || !errors.Is(out.Err, replicated.ErrUnknown)
	o.refused = isDefinite && o.Method.Writes() && o.Method != applyOnce
	if o.refused && o.position >= 0 {
		l.c.Failf("repeated", "command %d was executed, although its error ruled that out: %v", o.id, out.Err)
	}
}

// truncate forgets what a recovery has lost: the commands after a position, and the queries that observed them.
func (l *ledger) truncate(position int64) {
	for _, o := range l.operations {
		if o.position > position {
			o.position = -1
		}
	}
	l.ofLatestEpoch = nil
	l.order, l.seen = l.order[:min(position, int64(len(l.order)))], min(l.seen, position)
}

// restored begins an era with the commands up to a position.
func (l *ledger) restored(position int64) {
	l.truncate(position)
	if position > 0 {
		l.lastRestored[l.c.Era] = l.order[position-1].Input
	}
}

// History returns the operations that took effect, in the order in which they returned. Inputs are of type [Op],
// outputs are bytes, and times are in microseconds.
func (e *Program) History() (history []porcupine.Operation) {
	for _, o := range e.ledger.operations {
		if o.position < 0 {
			continue
		}
		output := o.result // an arbitrary model needs one, even if the client got none
		if o.answer != nil {
			output = o.answer.result
		}
		history = append(history, porcupine.Operation{
			ClientId: o.client, Input: o.op(), Output: output, Call: o.called.Microseconds(), Return: o.returned.Microseconds(),
		})
	}
	slices.SortStableFunc(history, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
	return history
}
