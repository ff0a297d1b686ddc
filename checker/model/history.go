package model

import (
	"fmt"
	"slices"
	"sync"

	"github.com/anishathalye/porcupine"

	"github.com/quorate/quorate/checker/internal/value"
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

func (p precedence) String() string { return fmt.Sprintf("%s before %s", p.First, p.Then) }

// Call records that a client starts an operation. Its previous one must have returned.
func (h *History[I, O]) Call(client Actor, input I) {
	called, returned := turn{client, 1}, Map[Actor, int]{}
	for o := range h.operations.All() {
		switch {
		case o.Turn.Client == client && !o.Returned:
			panic(fmt.Sprintf("History.Call: %s has an operation that has not returned", client))
		case o.Turn.Client == client:
			called.Number++
		case o.Returned:
			returned.Put(o.Turn.Client, max(returned.Get(o.Turn.Client), o.Turn.Number))
		}
	}
	for other, number := range returned.All() {
		h.order.Add(precedence{turn{other, number}, called})
	}
	h.operations.Add(operation[I, O]{Turn: called, Input: input})
}

// Return records that a client's operation ends.
func (h *History[I, O]) Return(client Actor, output O) {
	for o := range h.operations.All() {
		if o.Turn.Client == client && !o.Returned {
			h.operations.Remove(o)
			h.operations.Add(operation[I, O]{o.Turn, o.Input, output, true})
			return
		}
	}
	panic(fmt.Sprintf("History.Return: %s has no operation to return from", client))
}

// Returned returns the number of operations that have returned.
func (h History[I, O]) Returned() int {
	return Count(h.operations.c.Items, func(o operation[I, O]) bool { return o.Returned })
}

// Linearizable claims that a history is linearizable in every reachable state. The Step function of object gets inputs
// of type I and outputs of type O. It also adds the goal that an operation returns, without which the claim is empty.
//
// An operation that has not returned may have taken effect or not. It is tried with the zero output, and with each of
// pending: list there the other outputs with which an operation changes the object, such as that of a successful swap.
func Linearizable[S any, I, O comparable](m *Model[S], name string, history func(s *S) *History[I, O], object porcupine.Model, pending ...O) {
	const mostRemembered = 1 << 16
	var (
		mu    sync.RWMutex
		known = map[string]bool{} // Many states have the same history.
	)
	codec, outputs := codecOf[History[I, O]](), append(make([]O, 1), pending...)
	m.Invariant(name, func(s *S) bool {
		key := value.Encode(codec, history(s))
		mu.RLock()
		holds, found := known[string(key)]
		mu.RUnlock()
		if found {
			return holds
		}
		returned, open := history(s).timed()
		holds = linearizable(object, returned, open, outputs)
		mu.Lock()
		defer mu.Unlock()
		if len(known) == mostRemembered {
			clear(known)
		}
		known[string(key)] = holds
		return holds
	})
	m.Describe(name, "each operation must seem to take effect at one moment between its call and its return")
	m.Reachable(name+" has a result", func(s *S) bool { return history(s).Returned() > 0 })
}

// linearizable tries to complete the returned operations with some of the open ones.
func linearizable[O any](object porcupine.Model, returned, open []porcupine.Operation, outputs []O) bool {
	if len(open) == 0 {
		return len(returned) == 0 || porcupine.CheckOperations(object, returned)
	}
	return linearizable(object, returned, open[1:], outputs) || slices.ContainsFunc(outputs, func(output O) bool {
		completed := open[0]
		completed.Output = output
		return linearizable(object, append(slices.Clip(returned), completed), open[1:], outputs)
	})
}

func (h *History[I, O]) precedes(first, then turn) bool {
	if first.Client == then.Client {
		return first.Number < then.Number
	}
	return h.order.Any(func(p precedence) bool {
		return p.Then == then && p.First.Client == first.Client && first.Number <= p.First.Number
	})
}

// timed gives the operations times that yield their order. A later call has all predecessors of an earlier one, so the
// number of predecessors serves as the time of a call.
func (h *History[I, O]) timed() (returned, open []porcupine.Operation) {
	all := h.operations.c.Items
	calls := make([]int64, len(all))
	for i, o := range all {
		calls[i] = 2 * int64(Count(all, func(first operation[I, O]) bool { return h.precedes(first.Turn, o.Turn) }))
	}
	for i, o := range all {
		timed := porcupine.Operation{ClientId: int(o.Turn.Client), Input: o.Input, Output: o.Output, Call: calls[i], Return: 2 * int64(len(all))}
		for j, then := range all {
			if h.precedes(o.Turn, then.Turn) {
				timed.Return = min(timed.Return, calls[j]-1)
			}
		}
		if o.Returned {
			returned = append(returned, timed)
		} else {
			open = append(open, timed)
		}
	}
	return returned, open
}
