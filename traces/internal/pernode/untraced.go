package pernode

import (
	"reflect"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/global"
	"github.com/quorate/quorate/traces/internal/order"
	"github.com/quorate/quorate/traces/internal/step"
)

// An untraced node is validated separately. Its messages are assumed to have been sent as they were received, so
// the other nodes can be validated without it. A search then looks for a behaviour in which the node sends those
// messages, and handles each incoming message only after sending everything that the message causally depends on.
// The search chooses the node's own order of steps, independently of the order in which the other nodes' events
// were taken.

// maxOwed is the maximum number of owed messages for an untraced node to be validated separately. If there are
// more, or if their records are not logged, the node is tracked together with the other nodes (group.go).
const maxOwed = 4096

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

// untracedNode holds the constraints on an untraced node that is validated separately.
type untracedNode struct {
	owed  []order.Owed
	index map[step.MessageID]int // of owed
	// taken holds the number of the event that received each message, or 0.
	taken []int64
	// knows holds, for each other node, the untraced node's messages in its causal past.
	knows [kraft.MaxReplicas]bits
	// sent maps a message id to the events that sent it. Responses to copies of a request share an id.
	sent map[step.MessageID][]sending
	// never is a set of messages that the node cannot send. A message that depends on this set is never available.
	never bits
	// best is the furthest state of the last search.
	best *reach
	// path is the node's behaviour, once found.
	path *reach
}

// sending is the number of an event that sent a message, and that event's causal past.
type sending struct {
	message *event.Message
	event   int64
	pastOf  bits
}

// selectUntraced selects the node to validate separately, if exactly one node has no trace.
func (ss *Engine) selectUntraced() {
	ss.Untraced = -1
	at := -1
	for n := range ss.members.IDs {
		if ss.queue.Lost(n) {
			if at >= 0 {
				return
			}
			at = n
		}
	}
	if at < 0 || !ss.step.Free[at] || !ss.budget.Clean || ss.step.Omitted.Records || len(ss.queue.Missing[at]) > maxOwed {
		return
	}
	s := untracedNode{index: map[step.MessageID]int{}, sent: map[step.MessageID][]sending{}}
	for i, m := range ss.queue.Missing[at] {
		if m.Kind == event.FetchSnapshot && m.Response {
			return // the message's records are not logged
		}
		m.At = i
		s.owed = append(s.owed, m)
		s.index[m.ID] = i
	}
	s.never = bits{}.with(len(s.owed))
	s.taken = make([]int64, len(s.owed))
	ss.Untraced, ss.untracedNode = at, &s
}

// assumeSent returns a group that contains the message which node n receives next, as it was received.
func (ss *Engine) assumeSent(s *group, n int) []*group {
	want := ss.queue.Nodes[n].Event.Recv
	l := ss.global.SentMessageOf(ss.asView(s, n, s.nodes[n].list[0]), n, ss.Untraced, want)
	if l == nil {
		return nil
	}
	l.Assumed, l.Unread = false, false
	if q := s.Bag.Get(step.IDOf(want).Other()); q != nil && want.Response && want.Kind == event.BeginQuorumEpoch {
		l.Read, l.Msg.Read = q.Read, q.Msg.Read
	}
	c := s
	if len(ss.list) > 1 {
		c = s.clone()
	}
	c.Bag.Set(step.IDOf(want), l)
	return []*group{c}
}

// updatePast updates a node's causal past with an event.
func (ss *Engine) updatePast(n int, e *event.Event) {
	if ss.Untraced < 0 {
		return
	}
	s := ss.untracedNode
	if step.Receives(e) {
		id := step.IDOf(e.Recv)
		if i, is := s.index[id]; is {
			s.knows[n] = s.knows[n].with(i)
			if s.taken[i] == 0 {
				s.taken[i] = ss.queue.Stats.Events + 1
			}
		} else {
			s.knows[n] = s.knows[n].or(s.pastOf(e.Recv))
		}
	}
	sends := step.Sends(e)
	for i := range sends {
		id := step.IDOf(&sends[i])
		s.sent[id] = append(s.sent[id], sending{&sends[i], ss.queue.Stats.Events + 1, s.knows[n]})
	}
}

// pastOf returns the causal past of a message's first sending.
func (s *untracedNode) pastOf(m *event.Message) bits {
	sent := s.sent[step.IDOf(m)]
	for _, at := range sent {
		if len(sent) == 1 || reflect.DeepEqual(at.message, m) {
			return at.pastOf
		}
	}
	if len(sent) > 0 {
		return sent[0].pastOf
	}
	return nil
}

// searchUntraced searches for a behaviour of the untraced node that explains a prefix of the run with the given
// number of events. It returns nil if there is none.
func (ss *Engine) searchUntraced(sc *group, events int64) *reach {
	n, all := ss.Untraced, ss.untracedNode
	to := &goal{epoch: noBound, answered: map[step.MessageID]bits{}}
	want := bits{}
	for i := range all.owed {
		if t := all.taken[i]; t > 0 && t <= events {
			to.owed = append(to.owed, all.owed[i])
			want = want.with(i)
			if all.owed[i].ID.Response {
				to.answered[all.owed[i].ID.Other()] = all.never
			}
		}
	}
	for _, p := range ss.inbox(sc, n) {
		sent := all.sent[p.id]
		k := len(sent) - 1
		for l := sc.Bag.Get(p.id); l != p.sentMsg; l = l.Next {
			k-- // prefer the latest state
		}
		if k >= 0 && sent[k].event <= events {
			to.inbox, to.past = append(to.inbox, p), append(to.past, sent[k].pastOf)
			if _, is := to.answered[p.id]; is {
				to.answered[p.id] = sent[k].pastOf
			}
		}
	}
	to.collect()
	l := sc.nodes[n].list[0]
	ss.asView(sc, n, l)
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
		ss.sendOwed(sc, n, s, to, func(from *reach, last *step.Hidden, sent *sentEntry) bool {
			free = from == s && step.SameReplica(s.r, &last.After)
			if free {
				add(s.after(from, last, sent), last)
			}
			return !free
		})
		if free {
			continue
		}
		ss.successors(sc, n, s, to, func(from *reach, step *step.Hidden, sent *sentEntry) {
			if sent != nil || s.gap < ss.budget.Hidden {
				add(s.after(from, step, sent), step)
			}
		})
	}
}

// searchesForNode multiplies the search budget for an untraced node's whole behaviour.
const searchesForNode = 10

// CheckUntraced checks that the untraced node could have sent the messages that other nodes received from it. If
// not, it returns the number of the first event that receives a message which the search could not send.
func (ss *Engine) CheckUntraced() (first int64) {
	if ss.Untraced < 0 {
		return 0
	}
	try := func(events int64) bool {
		for i, sc := range ss.list {
			ss.untracedNode.path = ss.searchUntraced(sc, events)
			if ss.untracedNode.path != nil {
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
	for i := range ss.untracedNode.owed {
		if m := &ss.untracedNode.owed[i]; ss.untracedNode.taken[i] > 0 && !ss.untracedNode.best.has(m) && (first == 0 || ss.untracedNode.taken[i] < first) {
			first = ss.untracedNode.taken[i]
		}
	}
	return first
}

// interleave applies the moves of the traced nodes and of the untraced node in a possible order.
func (ss *Engine) interleave(w *global.State, chains [kraft.MaxReplicas][]*move) contract.PropSet {
	s := ss.untracedNode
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
			if bad := ss.applyMove(w, ss.Untraced, []step.Hidden{at.step}, nil); bad.Any() {
				return bad
			}
			if at.sentEntry != nil {
				sent[*at.sentEntry] = true
			}
			steps, more = steps[1:], true
		}
		for n := range ss.members.IDs {
			for len(chains[n]) > 0 {
				m := chains[n][0]
				if m.recv != nil && !sent[*m.recv] {
					break
				}
				if bad := ss.applyMove(w, n, m.hidden, m.outcome); bad.Any() {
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
			ss.Unordered = true // the nodes wait for each other
		}
	}
	return contract.PropSet{}
}
