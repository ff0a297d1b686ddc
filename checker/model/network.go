package model

import (
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/internal/value"
)

// Actor numbers a process, from 0. A step belongs to the actor that is its argument, or the first
// field of its argument, or that receives a message. Tag the arrays and slices that hold each
// actor's state with `model:"by=Actor"`, and counterexamples will show them by actor.
type Actor int

func (a Actor) String() string { return fmt.Sprint("n", int(a)) }

// actorOf returns the function that finds the actor in an argument, or nil if it has none.
func actorOf[P any]() func(*P) int {
	t, offset := reflect.TypeFor[P](), uintptr(0)
	if t.Implements(reflect.TypeFor[interface{ envelope() }]()) {
		t, offset = t.Field(1).Type, t.Field(1).Offset
	} else if t.Kind() == reflect.Struct && t.NumField() > 0 {
		t = t.Field(0).Type
	}
	if t != reflect.TypeFor[Actor]() {
		return nil
	}
	return func(p *P) int { return int(*(*Actor)(unsafe.Add(unsafe.Pointer(p), offset))) }
}

// Envelope is a message in flight.
type Envelope[M any] struct {
	From, To Actor
	Body     M
}

func (Envelope[M]) envelope() {}

func (e Envelope[M]) String() string {
	return fmt.Sprintf("%s to %s: %s", e.From, e.To, value.Format(reflect.ValueOf(e.Body)))
}

// Network is a state field that holds messages in flight. It has value semantics. The zero value delivers each
// message exactly once, in any order. Set its faults in the initial state.
type Network[M any] struct {
	// Lossy may lose any message, Duplicating may deliver it any number of times, and FIFO keeps
	// the order of the messages from one actor to another.
	Lossy, Duplicating, FIFO bool

	c value.Collection[Envelope[M]]
}

// Send sends a message.
func (n *Network[M]) Send(from, to Actor, body M) {
	n.set(appended(n.c.Items, Envelope[M]{from, to, body}))
}

func (n *Network[M]) set(items []Envelope[M]) {
	n.c.Items, n.c.Order = items, value.Bag
	if n.FIFO {
		n.c.Order = value.Queues
	} else if n.Duplicating {
		n.c.Order = value.Set
	}
}

// Broadcast sends a message to each of the given actors except the sender.
func (n *Network[M]) Broadcast(from Actor, to []Actor, body M) {
	items := append(make([]Envelope[M], 0, n.Len()+len(to)), n.c.Items...)
	for _, a := range to {
		if a != from {
			items = append(items, Envelope[M]{from, a, body})
		}
	}
	n.set(items)
}

// Len returns the number of messages in flight.
func (n Network[M]) Len() int { return len(n.c.Items) }

// All returns the messages in flight.
func (n Network[M]) All() iter.Seq[Envelope[M]] { return slices.Values(n.c.Items) }

// Receive adds an action that delivers a message of a network to handle, which returns false to leave the message
// in flight. A lossy network also gets the action "Lose", or "Lose"+name if that name is taken. A duplicating FIFO
// network gets name+"Again", which leaves a copy at the head of the queue. Call Receive once for each network.
func Receive[S, M any](m *Model[S], name string, network func(s *S) *Network[M], handle func(s *S, e Envelope[M]) bool) *Rule[S] {
	d := m.definition()
	codec, _ := value.Compile(reflect.TypeFor[Envelope[M]]()) // AddRule reports any error from Compile.
	same := func(a, b *Envelope[M]) bool {
		return a.From == b.From && a.To == b.To && codec.Equal(unsafe.Pointer(a), unsafe.Pointer(b))
	}
	// remove takes out the first copy of a message.
	remove := func(s *S, e Envelope[M]) bool {
		c := &network(s).c
		i := 0
		for !same(&e, &c.Items[i]) {
			i++
		}
		c.Items = removed(c.Items, i)
		return true
	}
	// A decoded network is sorted, so equal messages are adjacent, as are the messages of one queue. Under FIFO,
	// only the head of a queue can be delivered or lost: losing a later message is equivalent to losing it when it
	// reaches the head.
	offered := func(s *S) (list []Envelope[M]) {
		n := network(s)
		list = n.c.Items // copied only when a message must be omitted
		for i := len(list) - 1; i > 0; i-- {
			if a, b := &n.c.Items[i-1], &n.c.Items[i]; n.FIFO && a.From == b.From && a.To == b.To || same(a, b) {
				if len(list) == n.Len() {
					list = slices.Clone(list)
				}
				list = slices.Delete(list, i, i+1)
			}
		}
		return list
	}
	faults := *network(d.First())
	receive := Choice(m, name, offered, func(s *S, e Envelope[M]) bool {
		return (faults.Duplicating && !faults.FIFO || remove(s, e)) && handle(s, e)
	})
	if faults.Duplicating && faults.FIFO {
		Choice(m, name+"Again", offered, handle)
	}
	if faults.Lossy {
		lose := "Lose"
		if slices.ContainsFunc(d.Rules(), func(r *machine.Rule[S]) bool { return strings.HasPrefix(r.Name(), lose) }) {
			lose += name
		}
		machine.AddRule(d, lose, machine.Arguments[S, Envelope[M]]{Choose: offered}, remove)
	}
	return receive
}
