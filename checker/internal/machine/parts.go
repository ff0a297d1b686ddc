package machine

// This file converts between the parts of a state and its two encodings.
//
// A search stores a state with actors as a list of parts: a frame, the nodes, and the sorted messages. The frame holds
// the network's faults and all other fields. A part is encoded as its number in a frozen dictionary, or else as
// unnumbered, its length and its plain encoding. Thus a state has the same encoding in every worker, process and run,
// and a worker may forget whatever it has cached.

import (
	"encoding/binary"
	"reflect"
	"slices"
	"sort"
	"strings"

	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/internal/value"
)

const (
	unnumbered = 1<<16 - 1
	// partBytes estimates the memory of a part without its encoding.
	partBytes = 320
	// A frame begins with the faults of the network, and 1 more than its order if the faults imply another one.
	faultBytes = 3
	frameHead  = faultBytes + 1
)

// part is a frame, a message, or the node of one actor. A cache has one part for each distinct value, so parts are
// compared as pointers.
type part struct {
	number uint16 // in the dictionary, or unnumbered
	hash   uint64 // a random number that identifies the part in one cache
	plain  string // its encoding
	// decoded is a node, or for a frame some state that has it. It is set when it is first needed.
	decoded reflect.Value
	memory  State // of decoded

	// Only the fields of the part's kind are set.
	nodePart
	messagePart
	frame *frame

	signatures []uint64 // one for each symmetric value, for symmetry.go; set when first needed
}

// nodePart holds the cached steps of a node.
type nodePart struct {
	local      []*effect   // the steps without a message, by Rule.firstEffect and argument; nil until computed
	deliveries effectTable // by message
}

// messagePart holds what a search needs to know of a message without decoding it.
type messagePart struct {
	// link and rank order messages like their plain encodings. link stands for the sender and the receiver.
	link       uint64
	rank       int
	lastOfLink uint16 // the highest number of a message on this link or an earlier one
	to         int
	envelope   State // set by envelopeOf
	receiver   *Rule // the action that receives it, or nil
	// argumentNumbers has, for each Role, 1 more than the message's number as an argument, or 0 until that is needed.
	argumentNumbers [Loses + 1]uint32
}

// frame is a decoded frame.
type frame struct {
	lossy, duplicating, fifo bool
	order                    value.Order
	// regular reports whether the order is the one that the faults imply.
	regular bool
	others  []string // the encoded fields, as partCodecs.others divides them
}

// impliedOrder returns the order of a network with the given encoded faults: Lossy, Duplicating and FIFO.
func impliedOrder(faults string) value.Order {
	switch {
	case faults[2] != 0:
		return value.Queues
	case faults[1] != 0:
		return value.Set
	}
	return value.Bag
}

// parts is a state.
type parts struct {
	frame           *part
	nodes, messages []*part
}

// partTable holds the parts of one kind that a cache has met.
type partTable struct {
	dictionary []string // sorted; the numbers begin at 1
	byNumber   []*part  // nil for those not met yet
	byPlain    map[string]*part
	prepare    func(*part) // completes a new part
}

func newPartTable(dictionary []string, prepare func(*part)) partTable {
	return partTable{dictionary, make([]*part, len(dictionary)+1), map[string]*part{}, prepare}
}

// intern returns the part with a plain encoding, and adds it if it is new.
func (c *cache) intern(t *partTable, plain []byte) *part {
	if p := t.byPlain[string(plain)]; p != nil {
		return p
	}
	c.store.partsMade++
	p := &part{number: unnumbered, plain: string(plain), hash: store.HashWords([]uint64{c.store.partsMade})}
	below, found := slices.BinarySearch(t.dictionary, p.plain)
	p.rank = 2*below + 1 // odd between two entries of the dictionary, and even for an entry
	if found {
		p.rank, p.number = p.rank+1, uint16(below+1)
		t.byNumber[p.number] = p
	}
	t.prepare(p)
	t.byPlain[p.plain] = p
	c.store.bytes += partBytes + len(plain)
	return p
}

func (c *cache) prepareNode(p *part, g *Group) {
	p.local = make([]*effect, g.locals)
	c.store.bytes += 8 * g.locals
}

func (c *cache) prepareMessage(p *part) {
	b := stringBytes(p.plain)
	_, n := binary.Varint(b)
	to, m := binary.Varint(b[n:])
	var link [8]byte
	if copy(link[:], b[:n+m]) < n+m {
		panic("the sender or receiver of a message is far beyond the number of actors")
	}
	p.to, p.link = int(to), binary.BigEndian.Uint64(link[:])
	if uint(p.to) < uint(len(c.actors.groupOf)) {
		g := c.actors.groupOf[p.to]
		p.receiver = g.receiver
		if g.HasKinds() {
			p.receiver = g.ReceiverOf(c.actors.Kind(c.envelopeOf(p)))
		}
		if p.receiver == nil && c.w.mayWarn {
			c.noteUnhandled(p, g)
		}
	}
	c.noteMessage(p)
	all := c.store.dictionaries.messages
	p.lastOfLink = uint16(sort.Search(len(all), func(i int) bool { return all[i] > p.plain && !strings.HasPrefix(all[i], p.plain[:n+m]) }))
}

func (c *cache) prepareFrame(p *part) {
	f := &frame{lossy: p.plain[0] != 0, duplicating: p.plain[1] != 0, fifo: p.plain[2] != 0, order: impliedOrder(p.plain)}
	f.regular = p.plain[faultBytes] == 0
	if !f.regular {
		f.order = value.Order(p.plain[faultBytes] - 1)
	}
	rest := p.plain[frameHead:]
	for _, codec := range c.actors.plain.others {
		n := len(rest) - len(codec.Skip(stringBytes(rest)))
		f.others, rest = append(f.others, rest[:n]), rest[n:]
	}
	p.frame = f
}

// compareMessages returns 0 for equal messages, and for those in one queue.
func compareMessages(a, b *part, order value.Order) int {
	switch {
	case order == value.Queues && a.link < b.link:
		return -1
	case order == value.Queues && a.link > b.link:
		return 1
	case order == value.Queues || a == b:
		return 0
	case a.rank != b.rank:
		return a.rank - b.rank
	}
	return strings.Compare(a.plain, b.plain)
}

// insert adds a message to a sorted list.
func insert(messages []*part, m *part, order value.Order) []*part {
	if order == value.Set && slices.Contains(messages, m) {
		return messages
	}
	i := len(messages)
	for messages = append(messages, m); i > 0 && compareMessages(messages[i-1], m, order) > 0; i-- {
		messages[i] = messages[i-1]
	}
	messages[i] = m
	return messages
}

func (p *part) appendTo(b []byte) []byte {
	b = append(b, byte(p.number), byte(p.number>>8))
	if p.number == unnumbered {
		return p.appendPlain(b)
	}
	return b
}

func (p *part) appendPlain(b []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(p.plain))), p.plain...)
}

// appendTo appends the encoding of a state.
func (s *parts) appendTo(b []byte) []byte {
	b = s.frame.appendTo(b)
	for _, p := range s.nodes {
		b = p.appendTo(b)
	}
	for _, p := range s.messages {
		b = p.appendTo(b)
	}
	return b
}

// parse is the inverse of appendTo. It returns the encoding without the zeros that may follow it.
func (c *cache) parse(state []byte, s *parts) []byte {
	if c.store.bytes > c.limit() {
		c.forget()
	}
	var b []byte
	s.frame, b = c.parsePart(&c.store.frames, state)
	for i := range s.nodes {
		if p := c.store.nodes[i].known(b); p != nil {
			s.nodes[i], b = p, b[2:]
		} else {
			s.nodes[i], b = c.parsePart(&c.store.nodes[i], b)
		}
	}
	messages := s.messages[:0]
	for len(b) >= 2 && b[0]|b[1] != 0 {
		m := c.store.messages.known(b)
		if m != nil {
			b = b[2:]
		} else {
			m, b = c.parsePart(&c.store.messages, b)
		}
		messages = append(messages, m)
	}
	s.messages = messages
	return state[:len(state)-len(b)]
}

// known returns the first part in b if it has a number and was met before, and otherwise nil.
func (t *partTable) known(b []byte) *part {
	if number := int(binary.LittleEndian.Uint16(b)); number < len(t.byNumber) {
		return t.byNumber[number]
	}
	return nil
}

// parsePart returns the first part in b, and the rest of b.
func (c *cache) parsePart(t *partTable, b []byte) (*part, []byte) {
	number := binary.LittleEndian.Uint16(b)
	if number == unnumbered {
		n, head := binary.Uvarint(b[2:])
		b = b[2+head:]
		return c.intern(t, b[:n]), b[n:]
	}
	if p := t.byNumber[number]; p != nil {
		return p, b[2:]
	}
	return c.intern(t, stringBytes(t.dictionary[number-1])), b[2:]
}

// join appends the plain encoding of a state.
func (c *cache) join(b []byte, s *parts) []byte {
	f := s.frame.frame
	b = append(b, f.others[0]...)
	for i, others := range f.others[1:] {
		if g := c.actors.layout[i]; g != nil {
			b = append(b, g.length...)
			for _, p := range s.nodes[g.First:][:g.Count] {
				b = append(b, p.plain...)
			}
		} else if b = append(b, s.frame.plain[:faultBytes]...); len(s.messages) == 0 {
			b = append(b, 0)
		} else {
			b = binary.AppendUvarint(append(b, 1+byte(f.order)), uint64(len(s.messages)))
			for _, p := range s.messages {
				b = append(b, p.plain...)
			}
		}
		b = append(b, others...)
	}
	return b
}

// split is the inverse of join. It is faster for the parts that are also in the current state.
func (c *cache) split(b []byte, s *parts) {
	c.buffer = append(c.buffer[:0], make([]byte, frameHead)...)
	for i, codec := range c.actors.plain.others {
		rest := codec.Skip(b)
		c.buffer, b = append(c.buffer, b[:len(b)-len(rest)]...), rest
		if i == len(c.actors.plain.others)-1 {
			break
		}
		if g := c.actors.layout[i]; g != nil {
			b = c.splitNodes(b, g, s)
		} else {
			b = c.splitNetwork(b, s)
		}
	}
	s.frame = c.current.frame
	if s.frame == nil || s.frame.plain != string(c.buffer) {
		s.frame = c.intern(&c.store.frames, c.buffer)
	}
}

// startsWith reports whether p is the first value in b, since no encoding is a prefix of another.
func startsWith(b []byte, p *part) bool {
	return p != nil && len(b) >= len(p.plain) && string(b[:len(p.plain)]) == p.plain
}

const nodesVary = "the number of nodes must be the same in all states: mark a node as absent with a field"

// splitNodes sets the parts of a group from the start of b, and returns the rest.
func (c *cache) splitNodes(b []byte, g *Group, s *parts) []byte {
	if len(b) < len(g.length) || string(b[:len(g.length)]) != string(g.length) {
		panic(nodesVary)
	}
	b = b[len(g.length):]
	for i := g.First; i < g.First+g.Count; i++ {
		p := c.current.nodes[i]
		if !startsWith(b, p) {
			p = c.intern(&c.store.nodes[i], b[:len(b)-len(g.plain.Skip(b))])
		}
		s.nodes[i], b = p, b[len(p.plain):]
	}
	return b
}

// splitNetwork also fills in the head of the frame in c.buffer.
func (c *cache) splitNetwork(b []byte, s *parts) []byte {
	b = b[copy(c.buffer, b[:faultBytes]):]
	s.messages = s.messages[:0]
	if b[0] == 0 {
		return b[1:]
	}
	if value.Order(b[0]-1) != impliedOrder(string(c.buffer[:faultBytes])) {
		c.buffer[faultBytes] = b[0]
	}
	n, head := binary.Uvarint(b[1:])
	b = b[1+head:]
	known := c.current.messages
	for range n {
		var p *part
		if len(known) > 0 && startsWith(b, known[0]) {
			p, known = known[0], known[1:]
		} else if p = c.intern(&c.store.messages, b[:len(b)-len(c.actors.plain.message.Skip(b))]); len(known) > 1 && known[1] == p {
			known = known[2:]
		}
		s.messages, b = append(s.messages, p), b[len(p.plain):]
	}
	return b
}
