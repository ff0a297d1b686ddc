package machine

// This file finds the parts of the state that an ordinary action has produced in a model with actors. It is the
// inverse of assemble.go.

import (
	"unsafe"

	"github.com/quorate/quorate/checker/internal/value"
)

// disassemble finds the parts of a successor of the current state. It is equivalent to splitting its encoding, but
// encodes only the nodes and messages that the step has changed.
func (c *cache) disassemble(state State, s *parts) {
	for _, g := range c.actors.groups {
		c.disassembleNodes(unsafe.Add(state, g.offset), g, s)
	}
	network := c.verdicts.assembler.network
	envelopes, n, order := network.codec.Gathered(network.in(state))
	c.disassembleMessages(envelopes, n, order, s)

	// Encode the frame, as parts.go lays it out.
	faults := unsafe.String((*byte)(network.in(state)), faultBytes)
	c.buffer = append(append(c.buffer[:0], faults...), 0)
	if n > 0 && order != impliedOrder(faults) {
		c.buffer[faultBytes] = 1 + byte(order)
	}
	for _, f := range c.verdicts.assembler.ofFrame {
		c.buffer = c.w.scratch.Append(c.buffer, f.codec, f.in(state))
	}
	s.frame = c.current.frame
	if s.frame.plain != string(c.buffer) {
		s.frame = c.intern(&c.store.frames, c.buffer)
	}
}

// disassembleNodes sets the parts of a group's nodes, which are in the field at nodes.
func (c *cache) disassembleNodes(nodes State, g *Group, s *parts) {
	if isSlice := g.length != nil; isSlice {
		list := *(*[]struct{})(nodes)
		if len(list) != g.Count {
			panic(nodesVary)
		}
		nodes = State(unsafe.SliceData(list))
	}
	for i := range g.Count {
		actor, node := g.First+i, unsafe.Add(nodes, uintptr(i)*g.plain.Size())
		p := c.current.nodes[actor]
		if !g.plain.IsCopy(node, p.memory) {
			c.buffer = c.w.scratch.Append(c.buffer[:0], g.plain, node)
			if p.plain != string(c.buffer) {
				p = c.intern(&c.store.nodes[actor], c.buffer)
			}
		}
		s.nodes[actor] = p
	}
}

// disassembleMessages sets the parts of the n messages in the array at envelopes.
func (c *cache) disassembleMessages(envelopes State, n int, order value.Order, s *parts) {
	codec, known, messages := c.actors.plain.message, c.current.messages, s.messages[:0]
	if order != c.current.frame.frame.order {
		known = nil
	}
	kept := 0
	if c.w.scratch.IsGathered(envelopes) {
		kept = min(n, len(known))
		messages, known = append(messages, known[:kept]...), known[kept:]
	}
	// The messages that the step has left are still sorted, and precede those that it has sent.
	for i := uintptr(kept); i < uintptr(n); i++ {
		envelope := unsafe.Add(envelopes, i*codec.Size())
		for len(known) > 0 && !codec.IsCopy(envelope, known[0].envelope) {
			known = known[1:]
		}
		if len(known) > 0 {
			messages, known = append(messages, known[0]), known[1:]
			continue
		}
		c.buffer = c.w.scratch.Append(c.buffer[:0], codec, envelope)
		messages = insert(messages, c.intern(&c.store.messages, c.buffer), order)
	}
	s.messages = messages
}
