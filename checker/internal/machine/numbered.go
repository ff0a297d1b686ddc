package machine

// This file is the fast path of a search with actors. If all parts of a state are in the dictionaries, its encoding
// is a list of 16-bit numbers:
//
//	frame, node 0, node 1, …, message, message, …
//
// A successor is then made by editing a copy of that list. cache.applyToParts handles every other case.

import (
	"encoding/binary"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
)

// numberedState is the current state if all of its parts have numbers, as they usually do. A search then makes a
// successor by editing the encoding.
type numberedState struct {
	encoded []byte      // nil if the state is of another kind, or its steps need more than cached verdicts
	key     uint64      // of the frame and the nodes
	order   value.Order // of the network
}

// prepareNumbered enables the fast path for the current state, if it applies.
func (c *cache) prepareNumbered(state []byte) {
	s, w := &c.current, c.w
	c.numbered.encoded = nil
	allNumbered := len(state) == 2*(1+len(s.nodes)+len(s.messages))
	if allNumbered && w.searching && !w.checksSteps && !c.verifying {
		c.numbered = numberedState{state, s.key(readsNothing), s.frame.frame.order}
	}
}

// apply emits the successor in which an actor has the effect e, if that is not nil, and one message is removed, unless
// its index is -1.
func (c *cache) apply(e *effect, actor, removed int) {
	from, w := &c.numbered, c.w
	record := c.monitorChange
	if from.encoded == nil || e != nil && !e.numbered || record != nil && !record.numbered {
		c.applyToParts(e, actor, removed)
		return
	}
	s := &w.step
	if !w.skipsChecks { // The bounds need a cached verdict, whose key follows from the current one.
		key, length := from.key, len(c.current.messages)
		if removed >= 0 {
			length--
		}
		if record != nil {
			key += record.hashDelta
		}
		if e != nil {
			key, length = key+e.hashDelta, length+len(e.sent)
			if from.order == value.Set {
				length -= c.repeated(e.sent)
			}
		}
		v := c.ofBounds.find(key, length)
		if v == nil || v.bound > 0 && !c.ofProperties.find(key, length).isSafe() {
			c.applyToParts(e, actor, removed)
			return
		}
		s.Bound, s.Violated, s.Unsafe = v.bound, (contract.PropSet{}), false
		if s.Bound > 0 {
			w.emit(s) // A search does not read its state.
			return
		}
	}
	head, b := 2*(1+len(c.groupOf)), s.State[:0]
	if removed < 0 {
		b = append(b, from.encoded...)
	} else {
		b = append(append(b, from.encoded[:head+2*removed]...), from.encoded[head+2*removed+2:]...)
	}
	if e != nil {
		binary.LittleEndian.PutUint16(b[2+2*actor:], e.next.number)
		for _, m := range e.sent {
			b = c.insertNumber(b, head, m)
		}
	}
	if record != nil {
		binary.LittleEndian.PutUint16(b, record.next.number)
	}
	s.State = b
	w.emit(s)
}

// repeated returns the number of sent messages that a duplicating network already holds. Such a network removes no
// message that it delivers.
func (c *cache) repeated(sent []*part) (n int) {
	for i, m := range sent {
		if slices.Contains(c.current.messages, m) || slices.Contains(sent[:i], m) {
			n++
		}
	}
	return n
}

// insertNumber is like insert, for the numbers of messages from the offset head on.
func (c *cache) insertNumber(b []byte, head int, m *part) []byte {
	after := m.number // the highest number that precedes the message
	if c.numbered.order == value.Queues {
		after = m.lastOfLink
	}
	i := len(b)
	for i > head && binary.LittleEndian.Uint16(b[i-2:]) > after {
		i -= 2
	}
	if c.numbered.order == value.Set && i > head && binary.LittleEndian.Uint16(b[i-2:]) == m.number {
		return b
	}
	b = append(b, 0, 0)
	for j := len(b) - 2; j > i; j -= 2 {
		b[j], b[j+1] = b[j-2], b[j-1]
	}
	binary.LittleEndian.PutUint16(b[i:], m.number)
	return b
}
