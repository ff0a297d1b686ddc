package scenes

import (
	"reflect"
	"slices"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/order"
	"github.com/quorate/quorate/traces/internal/step"
	"github.com/quorate/quorate/traces/internal/worlds"
)

// An untraced node is validated separately. Its messages are taken as they were received, so the other nodes can be
// validated without it. It then remains to find a behaviour in which it sends those messages, and handles each
// incoming message only after sending all that the message causally depends on. The search is for its own order of
// steps, and does not depend on the order in which the others' events were taken.

// mostOwed is the most messages that an untraced node may owe for that. With more, or if their records are not
// logged, it is tracked together with the other nodes (scene.go).
const mostOwed = 4096

// bits is an immutable set of numbers.
type bits []uint64

func (b bits) has(i int) bool { return i>>6 < len(b) && b[i>>6]>>(i&63)&1 == 1 }

func (b bits) with(i int) bits {
	c := make(bits, max(len(b), i>>6+1))
	copy(c, b)
	c[i>>6] |= 1 << (i & 63)
	return c
}

func (b bits) or(o bits) bits {
	if b.all(o) {
		return b
	}
	c := make(bits, max(len(b), len(o)))
	copy(c, b)
	for i := range o {
		c[i] |= o[i]
	}
	return c
}

// all reports whether o is a subset of b.
func (b bits) all(o bits) bool {
	for i := range o {
		if i >= len(b) && o[i] != 0 || i < len(b) && o[i]&^b[i] != 0 {
			return false
		}
	}
	return true
}

func (b bits) same(o bits) bool { return b.all(o) && o.all(b) }

// silence holds the constraints on an untraced node that is validated separately.
type silence struct {
	owed  []order.Owed
	index map[step.MessageID]int // of owed
	// taken holds the number of the event that received each message, or 0.
	taken []int64
	// knows holds, for each other node, the untraced node's messages in its causal past.
	knows [kraft.MaxReplicas]bits
	// sent maps a message id to the events that sent it. Responses to copies of a request share an id.
	sent map[step.MessageID][]sending
	// never is a set that it can never have sent, so a message that depends on it is never available.
	never bits
	// best is the furthest state of the last search.
	best *reach
	// path is its behaviour, once found.
	path *reach
}

// sending is the number of an event that sent a message, and that event's causal past.
type sending struct {
	message *event.Message
	event   int64
	knew    bits
}

// hush selects the node to validate separately, if exactly one node has no trace.
func (ss *Engine) hush() {
	ss.Silent = -1
	at := -1
	for n := range ss.who.IDs {
		if ss.queue.Lost(n) {
			if at >= 0 {
				return
			}
			at = n
		}
	}
	if at < 0 || !ss.step.Free[at] || !ss.budget.Clean || ss.step.Unsaid.Records || len(ss.queue.Missing[at]) > mostOwed {
		return
	}
	s := silence{index: map[step.MessageID]int{}, sent: map[step.MessageID][]sending{}}
	for i, m := range ss.queue.Missing[at] {
		if m.Kind == event.FetchSnapshot && m.Response {
			return // its records are not logged
		}
		m.At = i
		s.owed = append(s.owed, m)
		s.index[m.ID] = i
	}
	s.never = bits{}.with(len(s.owed))
	s.taken = make([]int64, len(s.owed))
	ss.Silent, ss.silence = at, &s
}

// believed returns a scene that has the message which node n receives next, as it was received.
func (ss *Engine) believed(s *scene, n int) []*scene {
	want := ss.queue.Nodes[n].Event.Recv
	l := ss.worlds.LetterOf(ss.asWorld(s, n, s.nodes[n].list[0]), n, ss.Silent, want)
	if l == nil {
		return nil
	}
	l.Assumed, l.Unread = false, false
	if q := s.Bag[step.IDOf(want).Other()]; q != nil && want.Response && want.Kind == event.BeginQuorumEpoch {
		l.Read, l.Msg.Read = q.Read, q.Msg.Read
	}
	c := s
	if len(ss.list) > 1 {
		c = s.clone()
	}
	c.Bag[step.IDOf(want)] = l
	return []*scene{c}
}

// learn updates a node's causal past with an event.
func (ss *Engine) learn(n int, e *event.Event) {
	if ss.Silent < 0 {
		return
	}
	s := ss.silence
	if step.Receives(e) {
		id := step.IDOf(e.Recv)
		if i, is := s.index[id]; is {
			if s.knows[n] = s.knows[n].with(i); s.taken[i] == 0 {
				s.taken[i] = ss.queue.Stats.Events + 1
			}
		} else {
			s.knows[n] = s.knows[n].or(s.knew(e.Recv))
		}
	}
	sends := step.Sends(e)
	for i := range sends {
		id := step.IDOf(&sends[i])
		s.sent[id] = append(s.sent[id], sending{&sends[i], ss.queue.Stats.Events + 1, s.knows[n]})
	}
}

// knew returns the causal past of a message's first sending.
func (s *silence) knew(m *event.Message) bits {
	sent := s.sent[step.IDOf(m)]
	for _, at := range sent {
		if len(sent) == 1 || reflect.DeepEqual(at.message, m) {
			return at.knew
		}
	}
	if len(sent) > 0 {
		return sent[0].knew
	}
	return nil
}

// seek searches for a behaviour of the untraced node that explains the given number of first events. It returns nil
// if there is none.
func (ss *Engine) seek(sc *scene, events int64) *reach {
	n, all := ss.Silent, ss.silence
	to := &aim{epoch: noBound, answered: map[step.MessageID]bits{}}
	want := bits{}
	for i := range all.owed {
		if t := all.taken[i]; t > 0 && t <= events {
			to.owed = append(to.owed, all.owed[i])
			if want = want.with(i); all.owed[i].ID.Response {
				to.answered[all.owed[i].ID.Other()] = all.never
			}
		}
	}
	for _, p := range ss.inbox(sc, n) {
		sent := all.sent[p.id]
		k := len(sent) - 1
		for l := sc.Bag[p.id]; l != p.letter; l = l.Next {
			k-- // prefer the latest
		}
		if k >= 0 && sent[k].event <= events {
			to.inbox, to.past = append(to.inbox, p), append(to.past, sent[k].knew)
			if _, is := to.answered[p.id]; is {
				to.answered[p.id] = sent[k].knew
			}
		}
	}
	to.ask()
	l := sc.nodes[n].list[0]
	ss.asWorld(sc, n, l)
	ss.budget.Tries = 0
	first := &reach{r: l.replica, done: make(bits, (len(all.owed)+63)/64)}
	seen := reaches{}
	left := make([][]*reach, len(to.owed)+1) // indexed by the number of messages sent
	count := func(s *reach) (k int) {
		for i := range to.owed {
			if s.has(&to.owed[i]) {
				k++
			}
		}
		return k
	}
	add := func(at reach, step *step.Hidden) {
		if kept := ss.keep(sc, to, seen, &at, step); kept != nil {
			k := count(kept)
			left[k] = append(left[k], kept)
		}
	}
	left[0] = []*reach{first}
	furthest := -1
	for most := 0; ; {
		for most = len(to.owed); most >= 0 && len(left[most]) == 0; most-- {
		}
		if most < 0 {
			return nil
		}
		if furthest < most {
			furthest, all.best = most, left[most][len(left[most])-1]
		}
		s := left[most][len(left[most])-1]
		left[most] = left[most][:len(left[most])-1]
		if most == len(to.owed) {
			return s
		}
		if ss.budget.Tries > ss.budget.MaxSearch*searchesForNode {
			ss.budget.Exhausted = true
			return nil
		}
		// A message that needs no change of state can be sent at once, without loss of generality.
		free := false
		ss.pay(sc, n, s, to, func(from *reach, last *step.Hidden, sent *post) bool {
			if free = from == s && step.SameReplica(s.r, &last.After); free {
				add(s.after(from, last, sent), last)
			}
			return !free
		})
		if free {
			continue
		}
		ss.onward(sc, n, s, to, func(from *reach, step *step.Hidden, sent *post) {
			if sent != nil || s.gap < ss.budget.Hidden {
				add(s.after(from, step, sent), step)
			}
		})
	}
}

// searchesForNode multiplies the search budget for an untraced node's whole behaviour.
const searchesForNode = 10

// JudgeSilent checks that the untraced node can have sent the received messages. If not, it returns the number of
// the first event that receives a message which the furthest search could not send.
func (ss *Engine) JudgeSilent() (first int64) {
	if ss.Silent < 0 {
		return 0
	}
	try := func(events int64) bool {
		for i, sc := range ss.list {
			if ss.silence.path = ss.seek(sc, events); ss.silence.path != nil {
				ss.list[0], ss.list[i] = ss.list[i], ss.list[0]
				return true
			}
			if ss.budget.Exhausted {
				return true
			}
		}
		return false
	}
	if try(ss.queue.Stats.Events) {
		return 0
	}
	for i := range ss.silence.owed {
		if m := &ss.silence.owed[i]; ss.silence.taken[i] > 0 && !ss.silence.best.has(m) && (first == 0 || ss.silence.taken[i] < first) {
			first = ss.silence.taken[i]
		}
	}
	return first
}

// interleave applies the moves of the traced nodes and of the untraced one, in a possible order.
func (ss *Engine) interleave(w *worlds.World, chains [kraft.MaxReplicas][]*move) checker.Props {
	s := ss.silence
	var steps []*reach
	for at := s.path; at != nil && at.up != nil; at = at.up {
		steps = append(steps, at)
	}
	slices.Reverse(steps)
	sent := map[step.MessageID]bool{}
	for more := true; more; {
		more = false
		for len(steps) > 0 {
			at := steps[0]
			if id := at.step.Recv; id != nil && !sent[*id] {
				break
			}
			if bad := ss.stride(w, ss.Silent, []step.Hidden{at.step}, nil); bad != 0 {
				return bad
			}
			if at.post != nil {
				sent[*at.post] = true
			}
			steps, more = steps[1:], true
		}
		for n := range ss.who.IDs {
			for len(chains[n]) > 0 {
				m := chains[n][0]
				if m.recv != nil && !sent[*m.recv] {
					break
				}
				if bad := ss.stride(w, n, m.hidden, m.outcome); bad != 0 {
					return bad
				}
				for _, id := range m.sent {
					sent[id] = true
				}
				chains[n], more = chains[n][1:], true
			}
		}
	}
	for _, c := range chains {
		if len(c) > 0 || len(steps) > 0 {
			ss.Tangled = true // they wait for each other
		}
	}
	return 0
}
