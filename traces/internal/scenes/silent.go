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

// A node that has no trace is judged by itself. Its messages are as they were received, so
// the other nodes can be followed without it; and the others are as they were recorded, so
// that all that is left is whether it can have sent what they received, and handled only
// what it can have got: a message to it was sent after all that its sender knew of by then.
// In which order it did so is what is looked for, and no order in which others took their
// events can stand in the way.

// mostOwed is how many messages of a node without a trace there may be for that. If there
// are more, or what they hold is not told, it is followed beside the others (scene.go).
const mostOwed = 4096

// bits is a set of numbers. It is never changed.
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

// all says whether all of o are in b.
func (b bits) all(o bits) bool {
	for i := range o {
		if i >= len(b) && o[i] != 0 || i < len(b) && o[i]&^b[i] != 0 {
			return false
		}
	}
	return true
}

func (b bits) same(o bits) bool { return b.all(o) && o.all(b) }

// silence is what is known of a node without a trace that is judged by itself.
type silence struct {
	owed  []order.Owed
	index map[step.MessageID]int // of owed
	// taken is which event received each, among all; 0: none yet.
	taken []int64
	// knows are the messages of it that each other node knows of.
	knows [kraft.MaxReplicas]bits
	// sent is which events sent each message: an answer to a copy of a request is another
	// message of the same name.
	sent map[step.MessageID][]sending
	// never is more than it ever sent: what was sent after that, was not.
	never bits
	// best is where it came furthest in the last search.
	best *reach
	// path is what it did, once that is known.
	path *reach
}

// sending is an event that sent a message, by its number, and what its node knew of by then.
type sending struct {
	message *event.Message
	event   int64
	knew    bits
}

// hush looks for a node that can be judged by itself: the only one without a trace.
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
			return // what it held is not told
		}
		m.At = i
		s.owed = append(s.owed, m)
		s.index[m.ID] = i
	}
	s.never = bits{}.with(len(s.owed))
	s.taken = make([]int64, len(s.owed))
	ss.Silent, ss.silence = at, &s
}

// believed is a scene in which the message that node n receives next is as it was received.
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

// learn notes what an event that was taken tells its node.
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

// knew is what the sender of a message knew of: at the first time that it sent such a one.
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

// seek looks for what the silent node may have done, so that the first so many events could
// be. It is nil if there is nothing.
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
			k-- // the latest is the first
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
	left := make([][]*reach, len(to.owed)+1) // by how much has been sent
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
		// What can be sent without a change of the node may as well be sent now.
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

// searchesForNode is how many times as many hidden actions are tried for all that a node did
// as for what it did at one place.
const searchesForNode = 10

// JudgeSilent looks whether the silent node can have sent what was received. If not, it returns
// the event that cannot be, by its place among all: the first that receives what the node has
// not sent, where it came furthest.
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

// interleave takes the moves of the nodes with traces, and those of the silent one, in an order
// in which they may have happened.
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
