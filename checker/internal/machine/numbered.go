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
	allNumbered := len(state) == 2*(1+len(s.nodes)+len(s.messages)) // a part without a number would take more bytes
	if allNumbered && w.searching && !w.checksSteps && !c.verifying {
		c.numbered = numberedState{state, s.key(readsNothing), s.frame.frame.order}
	}
}

// apply emits the successor in which an actor has the effect e, if that is not nil, and one message is removed, unless
// its index is -1.
func (c *cache) apply(e *effect, actor, removed int) {
	from, w := &c.numbered, c.w
	monitors := c.monitorChange
	hasUnnumberedPart := e != nil && !e.numbered || monitors != nil && !monitors.numbered
	if from.encoded == nil || hasUnnumberedPart {
		c.applyToParts(e, actor, removed)
		return
	}

	step := &w.step
	if !w.skipsChecks {
		// The verdict of the bounds must be cached. A state beyond a bound is never stored or checked later, so the cache
		// must also know that it violates no invariant.
		key, messages := c.successorKey(e, removed)
		bounds := c.verdicts.ofBounds.find(key, messages)
		if bounds == nil || bounds.bound > 0 && !c.verdicts.ofProperties.find(key, messages).isSafe() {
			c.applyToParts(e, actor, removed)
			return
		}
		step.Bound, step.Violated, step.Unsafe = bounds.bound, (contract.PropSet{}), false
		if step.Bound > 0 {
			w.emit(step) // A search does not read its state.
			return
		}
	}

	// Edit a copy of the list. The messages begin at head, after the frame and one node for each actor.
	head, b := 2*(1+len(c.actors.groupOf)), step.State[:0]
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
	if monitors != nil { // they change the frame
		binary.LittleEndian.PutUint16(b, monitors.next.number)
	}
	step.State = b
	w.emit(step)
}

// successorKey returns what selects the cached verdicts of apply's successor: the key of its frame and nodes, and its number
// of messages. A key is a sum of the parts' hashes, so it follows from the current one.
func (c *cache) successorKey(e *effect, removed int) (key uint64, messages int) {
	key, messages = c.numbered.key, len(c.current.messages)
	if removed >= 0 {
		messages--
	}
	if c.monitorChange != nil {
		key += c.monitorChange.hashDelta
	}
	if e != nil {
		key += e.hashDelta
		messages += len(e.sent)
		if c.numbered.order == value.Set {
			messages -= c.repeated(e.sent)
		}
	}
	return key, messages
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

// insertNumber adds a message to those from the offset head on. They are sorted by number, so that equal networks have equal
// encodings. In a queue, the message follows all others of its link. A set holds it only once.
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
