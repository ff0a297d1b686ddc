package model

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"
)

// History is a state field that records the operations of clients, with inputs of type I and outputs of type O. It has
// value semantics. Of the order of events, it keeps only which operations had returned when another was called, so
// it tells no more states apart than [Linearizable] needs. The zero value is empty.
type History[I, O comparable] struct {
	operations Set[operation[I, O]]
	order      Set[precedence]
}

// turn is a client's operation with the given number, from 1.
type turn struct {
	Client Actor
	Number int
}

func (t turn) String() string { return fmt.Sprintf("%s#%d", t.Client, t.Number) }

type operation[I, O comparable] struct {
	Turn     turn
	Input    I
	Output   O
	Returned bool
}

func (o operation[I, O]) String() string {
	if !o.Returned {
		return fmt.Sprintf("%s(%s) pending", o.Turn, format(o.Input))
	}
	return fmt.Sprintf("%s(%s) = %s", o.Turn, format(o.Input), format(o.Output))
}

// precedence says that First was the last operation of its client to have returned when another client called Then.
type precedence struct{ First, Then turn }

// abandoned returns the entry of History.order that marks an operation as abandoned. A field of its own would change
// the encoding of states, and so invalidate checkpoints.
func abandoned(t turn) precedence { return precedence{t, t} }

func (p precedence) String() string {
	if p == abandoned(p.First) {
		return fmt.Sprintf("%s abandoned", p.First)
	}
	return fmt.Sprintf("%s before %s", p.First, p.Then)
}

// latest returns the last operation of a client. Its number is 0 if there is none.
func (h *History[I, O]) latest(client Actor) (last operation[I, O]) {
	for _, o := range h.operations.c.Items {
		if o.Turn.Client == client && o.Turn.Number > last.Turn.Number {
			last = o
		}
	}
	return last
}

// awaited returns the operation that a client waits for. method names the caller, for the panic if there is none.
func (h *History[I, O]) awaited(client Actor, method string) operation[I, O] {
	o := h.latest(client)
	if o.Turn.Number == 0 || o.Returned || h.order.Has(abandoned(o.Turn)) {
		panic(fmt.Sprintf("History.%s: %s has no operation to return from", method, client))
	}
	return o
}

// Call records that a client starts an operation. A retry of an open operation is no new one, and needs no call. If the
// client's previous operation has neither returned nor been abandoned, it stays open, and the check warns.
func (h *History[I, O]) Call(client Actor, input I) {
	called, returned := turn{client, h.latest(client).Turn.Number + 1}, Map[Actor, int]{}
	for _, o := range h.operations.c.Items {
		if o.Returned && o.Turn.Client != client {
			returned.Put(o.Turn.Client, max(returned.Get(o.Turn.Client), o.Turn.Number))
		}
	}
	for _, last := range returned.c.Items {
		h.order.Add(precedence{turn{last.Key, last.Value}, called})
	}
	h.operations.Add(operation[I, O]{Turn: called, Input: input})
}

// Return records that a client's last operation ends.
func (h *History[I, O]) Return(client Actor, output O) {
	o := h.awaited(client, "Return")
	h.operations.Remove(o)
	h.operations.Add(operation[I, O]{o.Turn, o.Input, output, true})
}

// Abandon records that a client gives up its last operation, as after a timeout. The operation stays open: it may take
// effect at any later time, or never.
func (h *History[I, O]) Abandon(client Actor) {
	h.order.Add(abandoned(h.awaited(client, "Abandon").Turn))
}

// Returned returns the number of operations that have returned.
func (h History[I, O]) Returned() int {
	return Count(h.operations.c.Items, func(o operation[I, O]) bool { return o.Returned })
}

// precedes reports whether an operation had returned when another was called.
func (h *History[I, O]) precedes(first operation[I, O], then turn) bool {
	switch {
	case !first.Returned:
		return false
	case first.Turn.Client == then.Client:
		return first.Turn.Number < then.Number
	}
	return slices.ContainsFunc(h.order.c.Items, func(p precedence) bool {
		return p.Then == then && p.First.Client == first.Turn.Client && first.Turn.Number <= p.First.Number
	})
}

// timed gives the operations times that yield their order. A later call has all predecessors of an earlier one, so the
// number of predecessors serves as the time of a call.
func (h *History[I, O]) timed() (t timedHistory) {
	all := h.operations.c.Items
	calls := make([]int64, len(all))
	for i, o := range all {
		calls[i] = 2 * int64(Count(all, func(first operation[I, O]) bool { return h.precedes(first, o.Turn) }))
	}
	for i, o := range all {
		timed := porcupine.Operation{ClientId: int(o.Turn.Client), Input: o.Input, Output: o.Output, Call: calls[i], Return: 2 * int64(len(all))}
		for j, then := range all {
			if h.precedes(o, then.Turn) {
				timed.Return = min(timed.Return, calls[j]-1)
			}
		}
		if o.Returned {
			t.returned = append(t.returned, timed)
			continue
		}
		timed.Output = unanswered{}
		t.open = append(t.open, timed)
		t.superseded = t.superseded || o != h.latest(o.Turn.Client) && !h.order.Has(abandoned(o.Turn))
	}
	return t
}
