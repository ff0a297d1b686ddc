package model

import (
	"fmt"
	"reflect"

	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/internal/value"
)

// Actors adds the actions of nodes of type N that exchange messages of type M. The handler of such an action sees only
// its own node, so a search calls it a few times for each node and argument, and then reuses the result.
//
// A handler changes the node and returns true, or returns false if the step is not enabled. It must be a function of
// its arguments. Properties see the whole state, and so do ordinary actions and the guards of [Rule.When], whose steps
// are not cached.
type Actors[S, N, M any] struct {
	m       *Model[S]
	all     []Actor
	nodes   func(*S) []N
	network func(*S) *Network[M]
}

// NewActors declares the nodes of a model and their network. Both must be fields of the state, and the nodes need the
// tag `model:"by=Actor"`. Their number is the same in all states. Call NewActors once for a model.
func NewActors[S, N, M any](m *Model[S], nodes func(s *S) []N, network func(s *S) *Network[M]) *Actors[S, N, M] {
	d, a := m.definition(), &Actors[S, N, M]{m: m, nodes: nodes, network: network}
	blank := make([]Envelope[M], 64)
	group := &machine.Actors{Envelope: reflect.TypeFor[Envelope[M]](), Withhold: func(s any, n int, mark value.Order) {
		items := blank
		if n > len(items) {
			items = make([]Envelope[M], n)
		}
		network(s.(*S)).c = value.Collection[Envelope[M]]{Items: items[:n:n], Order: mark}
	}}
	for i, s := range d.Declared() {
		if err := group.Locate((*S)(s), nodes((*S)(s)), network((*S)(s))); err != nil {
			d.Fail("NewActors: %w", err)
			return a
		}
		if i == 0 {
			a.all = Range[Actor](group.Count)
			d.SetActors(group)
		}
	}
	return a
}

// Outbox sends the messages of one step.
type Outbox[M any] struct {
	// Self is the actor that takes the step.
	Self    Actor
	all     []Actor
	network *Network[M]
}

// Send sends a copy of a message to a node.
func (o *Outbox[M]) Send(to Actor, body M) { o.send(o.Self, to, body) }

// SendAnonymously is like Send, but the sender is [Nobody], so that states do not differ in who sent the message.
func (o *Outbox[M]) SendAnonymously(to Actor, body M) { o.send(Nobody, to, body) }

func (o *Outbox[M]) send(from, to Actor, body M) {
	if to < 0 || int(to) >= len(o.all) {
		panic(fmt.Sprintf("%s sends a message to %s, but there are %d nodes", o.Self, to, len(o.all)))
	}
	o.network.Send(from, to, body)
}

// Broadcast sends a message to all other nodes.
func (o *Outbox[M]) Broadcast(body M) { o.network.Broadcast(o.Self, o.all, body) }

// Input is the argument of a step of [ActorAction].
type Input[P any] struct {
	Actor Actor
	Arg   P
}

func (i Input[P]) String() string { return Pair[Actor, P]{i.Actor, i.Arg}.String() }

// Action adds an action that each node may take on its own, such as a timeout. Its argument is the [Actor].
func (a *Actors[S, N, M]) Action(name string, handle func(n *N, out *Outbox[M]) bool) *Rule[S] {
	return local(a, name, a.all, func(self Actor) Actor { return self }, func(n *N, _ Actor, out *Outbox[M]) bool { return handle(n, out) })
}

// ActorAction adds an action that each node may take with any of the given arguments.
func ActorAction[S, N, M, P any](a *Actors[S, N, M], name string, args []P, handle func(n *N, arg P, out *Outbox[M]) bool) *Rule[S] {
	var inputs []Input[P]
	for _, self := range a.all {
		for _, arg := range args {
			inputs = append(inputs, Input[P]{self, arg})
		}
	}
	return local(a, name, inputs, func(i Input[P]) Actor { return i.Actor }, func(n *N, i Input[P], out *Outbox[M]) bool { return handle(n, i.Arg, out) })
}

func local[S, N, M, P any](a *Actors[S, N, M], name string, args []P, self func(P) Actor, handle func(*N, P, *Outbox[M]) bool) *Rule[S] {
	r := Action(a.m, name, args, func(s *S, arg P) bool {
		return handle(&a.nodes(s)[self(arg)], arg, &Outbox[M]{self(arg), a.all, a.network(s)})
	})
	(*machine.Rule)(r).SetRole(machine.Local, alone(a.all, self, handle))
	return r
}

// Receive adds the action that delivers a message to its node, and the faults of the network, like the function
// [Receive]. handle returns false to leave the message in flight.
func (a *Actors[S, N, M]) Receive(name string, handle func(n *N, e Envelope[M], out *Outbox[M]) bool) *Rule[S] {
	receive, again, lose := addReceive(a.m, name, a.network, func(s *S, e Envelope[M]) bool {
		hasNode := e.To >= 0 && int(e.To) < len(a.all)
		return hasNode && handle(&a.nodes(s)[e.To], e, &Outbox[M]{e.To, a.all, a.network(s)})
	})
	handler := alone(a.all, func(e Envelope[M]) Actor { return e.To }, handle)
	receive.SetRole(machine.Receives, handler)
	if again != nil {
		again.SetRole(machine.ReceivesAgain, handler)
	}
	if lose != nil {
		lose.SetRole(machine.Loses, nil)
	}
	return (*Rule[S])(receive)
}

// alone adapts a handler to run outside any state.
func alone[N, M, P any](all []Actor, self func(P) Actor, handle func(*N, P, *Outbox[M]) bool) machine.Handler {
	return func(node, argument any) (sent any, ok bool) {
		arg := *argument.(*P)
		out := &Outbox[M]{self(arg), all, new(Network[M])}
		ok = handle(node.(*N), arg, out)
		return out.network.c.Items, ok
	}
}
