package machine

import (
	"reflect"
	"slices"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/value"
)

// effect is the result of a handler. next is nil if the step is disabled.
type effect struct {
	next     *part
	sent     []*part
	change   uint64 // of the sum of the nodes' hashes
	numbered bool   // next and sent have numbers
}

// delivery is an entry of a node's hash table.
type delivery struct {
	message *part
	effect  *effect
}

// handlers is the working memory for calling handlers.
type handlers struct {
	computed         int
	decoder, encoder value.Scratch
}

var disabled = new(effect)

// slot returns the entry of a message, or the free one that it would take.
func slot(table []delivery, m *part) *delivery {
	for i := m.hash; ; i++ {
		if d := &table[i&uint64(len(table)-1)]; d.message == m || d.message == nil {
			return d
		}
	}
}

// delivery returns the effect of a message on its receiver in the current state.
func (c *cache) delivery(r *Rule, m *part) *effect {
	node := c.current.nodes[m.to]
	if 2*node.delivered >= len(node.deliveries) {
		larger := make([]delivery, max(4, 2*len(node.deliveries)))
		for _, d := range node.deliveries {
			if d.message != nil {
				*slot(larger, d.message) = d
			}
		}
		c.bytes += 16 * (len(larger) - len(node.deliveries))
		node.deliveries = larger
	}
	d := slot(node.deliveries, m)
	if d.message == nil {
		*d = delivery{m, c.compute(r, m.to, c.envelopeOf(m), nil)}
		node.delivered++
	} else if c.verifying {
		c.compute(r, m.to, c.envelopeOf(m), d.effect)
	}
	return d.effect
}

// compute calls a handler several times, and panics unless the results agree with each other and with the earlier
// one, which may be nil.
func (c *cache) compute(r *Rule, actor int, argument State, earlier *effect) *effect {
	// The first steps are repeated more often, to notice a dependence on chance early.
	const firstSteps, firstCalls, laterCalls, mapCalls = 256, 4, 2, 16
	calls := laterCalls
	if c.computed++; c.computed <= firstSteps {
		calls = firstCalls
	}
	c.decoder.Strict, c.decoder.Shuffled = true, false
	for i := 0; i < calls; i++ {
		e := c.call(r, actor, argument)
		if earlier == nil {
			earlier = e
			c.bytes += 48 + 8*len(e.sent)
		} else if !e.equals(earlier, c.current.frame.frame.order) {
			panic(explore.ModelErrorf("%s: two calls of action %s give different results for the same node and argument: a handler must be a function of its "+
				"arguments, so do not depend on the order of a map, use random numbers or the clock, or use a captured variable that changes",
				c.w.d.name, r.label(r.copyOf(argument).Elem())))
		}
		if c.decoder.Shuffled {
			calls = mapCalls
		}
	}
	return earlier
}

func (c *cache) call(r *Rule, actor int, argument State) *effect {
	node, arg := reflect.New(c.nodeType), reflect.New(r.typ)
	c.decoder.Reset()
	c.decoder.Decode(stringBytes(c.current.nodes[actor].plain), c.plain.node, node.UnsafePointer())
	arg.Elem().Set(reflect.NewAt(r.typ, argument).Elem())
	c.decoder.Detach(c.plain.node, node.UnsafePointer()) // to shuffle its maps
	c.decoder.Detach(r.codec, arg.UnsafePointer())
	sent, ok := r.handle(node.Interface(), arg.Interface())
	if !ok {
		return disabled
	}
	c.buffer = c.encoder.Append(c.buffer[:0], c.plain.node, node.UnsafePointer())
	e := &effect{next: c.intern(&c.nodes[actor], c.buffer)}
	e.change, e.numbered = e.next.hash-c.current.nodes[actor].hash, e.next.number != unnumbered
	for _, envelope := range reflect.ValueOf(sent).Seq2() {
		c.buffer = c.encoder.Append(c.buffer[:0], c.plain.message, envelope.Addr().UnsafePointer())
		m := c.intern(&c.messages, c.buffer)
		e.sent, e.numbered = append(e.sent, m), e.numbered && m.number != unnumbered
	}
	return e
}

// equals reports whether two effects lead to the same state, on a network with the given order.
func (e *effect) equals(other *effect, order value.Order) bool {
	if e.next != other.next {
		return false
	}
	sorted := func(sent []*part) (list []*part) {
		for _, m := range sent {
			list = insert(list, m, order)
		}
		return list
	}
	return slices.Equal(e.sent, other.sent) || slices.Equal(sorted(e.sent), sorted(other.sent))
}
