package machine

// This file builds a Go value of the state from its parts, for the functions that need a whole state. disassemble.go
// is the inverse.

import (
	"reflect"
	"unsafe"

	"github.com/quorate/quorate/checker/internal/value"
)

// assembler builds a state without messages from parts that are decoded only once. Most such states differ from the
// previous one in a single node.
type assembler struct {
	state State // shares memory with the parts, so functions get only copies of it
	// frame and nodes are the parts that state has now.
	frame *part
	nodes []*part

	places  []State         // of the nodes in state, by actor
	others  []reflect.Value // the fields of state that hold no nodes
	fields  []int           // their indexes
	network stateField
	ofFrame []stateField // the fields that hold neither nodes nor the network

	decoder   value.Scratch // is replaced when the cache forgets the parts, and never reset
	envelopes []State       // a buffer of assembleFor
}

// stateField locates and encodes one field of a state.
type stateField struct {
	offset uintptr
	codec  *value.Codec
}

func (f stateField) in(s State) State { return unsafe.Add(s, f.offset) }

// prepareAssembler finds the fields of the state for a new cache.
func (c *cache) prepareAssembler() {
	d := c.w.d
	a := &assembler{state: d.Decode(stringBytes(d.starts[0])), nodes: make([]*part, len(c.actors.groupOf))}
	holdsNodes := map[int]bool{}
	for actor, g := range c.actors.groupOf {
		node := value.Field(d.value(a.state), g.field).Index(actor - g.First)
		a.places = append(a.places, node.Addr().UnsafePointer())
		holdsNodes[g.field] = true
	}
	for f, field := range value.Fields(d.value(a.state)) {
		if !holdsNodes[f.Index[0]] {
			a.others, a.fields = append(a.others, field), append(a.fields, f.Index[0])
		}
		codec, _ := value.Compile(f.Type)
		if f.Index[0] == c.actors.networkField {
			a.network = stateField{f.Offset, codec}
		} else if !holdsNodes[f.Index[0]] {
			a.ofFrame = append(a.ofFrame, stateField{f.Offset, codec})
		}
	}
	c.verdicts.assembler = a
}

// assemble gives the assembler's state the frame and the nodes of s.
func (c *cache) assemble(s *parts) {
	a, d := c.verdicts.assembler, c.w.d
	if a.frame != s.frame {
		a.frame = s.frame
		if !a.frame.decoded.IsValid() {
			c.verdicts.encoded = c.join(c.verdicts.encoded[:0], &parts{frame: s.frame, nodes: s.nodes})
			c.decode(a.frame, c.verdicts.encoded, d.typ, d.codec)
		}
		for i, field := range a.others {
			field.Set(value.Field(a.frame.decoded, a.fields[i]))
		}
	}
	for actor, node := range s.nodes {
		if a.nodes[actor] == node {
			continue
		}
		g := c.actors.groupOf[actor]
		if !node.decoded.IsValid() {
			c.decode(node, stringBytes(node.plain), g.typ, g.plain)
		}
		a.nodes[actor] = node
		g.Assign(a.places[actor], node.memory)
	}
}

// assembleFor gives a worker a whole state. It is equivalent to decoding the result of join.
func (c *cache) assembleFor(w *Worker, s *parts) {
	a := c.verdicts.assembler
	c.assemble(s)
	a.envelopes = a.envelopes[:0]
	for _, m := range s.messages {
		a.envelopes = append(a.envelopes, c.envelopeOf(m))
	}
	w.scratch.Reset()
	w.assign(w.parent, a.state)
	w.scratch.Gather(a.network.codec, a.network.in(w.parent), s.frame.frame.order, a.envelopes)
	if w.deep {
		w.scratch.Detach(w.codec, w.parent)
	}
	w.prepareCopies()
}

// decode sets p.decoded to a value of type t.
func (c *cache) decode(p *part, encoded []byte, t reflect.Type, codec *value.Codec) {
	v := reflect.New(t)
	c.verdicts.assembler.decoder.Decode(encoded, codec, v.UnsafePointer())
	p.decoded, p.memory = v.Elem(), v.UnsafePointer()
	c.store.bytes += int(t.Size()) + 8*len(encoded)
}
