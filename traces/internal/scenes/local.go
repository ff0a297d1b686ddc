package scenes

import (
	"math"
	"slices"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/order"
	"github.com/quorate/quorate/traces/internal/step"
	"github.com/quorate/quorate/traces/internal/worlds"
)

// This file tracks all choices of hidden steps at once. Global states would multiply, with one for each combination
// of node states. But an action depends only on its own node and one recorded message, so each node's possible
// states can be kept separately. If they do depend on each other, because a node's messages are not fully recorded
// and differ, there are several scenes. Properties are checked on one remaining behaviour (scene.go).

// local is a possible state of one node. It is immutable.
type local struct {
	replica    *kraft.Replica
	reading    int64
	mute       bool
	digestless bool
	// used lists the messages that hidden steps have handled, sorted by id.
	used []step.MessageID
	// sent lists the messages that hidden steps have sent, and that an event will receive.
	sent []post
	// For an untraced node, inc is the incarnation in the last request that it sent since its start, or 0. earlier
	// is the incarnation in a request before that start.
	inc, earlier int32
	// steps is how many hidden steps led here.
	steps int32
	key   uint64
	from  *local // nil: the first
	by    *move
}

// post is a sent message and its id.
type post struct {
	id     step.MessageID
	letter *step.Letter
	at     int // its index if it is owed, as in order.Owed
}

// move is the transition from one local state to the next.
type move struct {
	order   int64 // its position among the moves of all nodes
	hidden  []step.Hidden
	outcome *step.Outcome // the event's outcome, or nil if the move consists of hidden steps that send a message
	// recv is the message that the event receives. sent lists the messages of the event and its hidden steps that
	// other events receive.
	recv *step.MessageID
	sent []step.MessageID
}

// hasID reports whether a sorted list has an id.
func hasID(list []step.MessageID, id step.MessageID) bool {
	_, ok := slices.BinarySearchFunc(list, id, step.CompareID)
	return ok
}

// withID returns a copy of a list with one more id.
func withID(list []step.MessageID, id step.MessageID) []step.MessageID {
	at, _ := slices.BinarySearchFunc(list, id, step.CompareID)
	return slices.Insert(slices.Clip(slices.Clone(list)), at, id)
}

// subset reports whether sorted list a is a subset of sorted list b.
func subset(a, b []step.MessageID) bool {
	if len(a) > len(b) {
		return false
	}
	i := 0
	for k := range b {
		if i < len(a) && a[i] == b[k] {
			i++
		}
	}
	return i == len(a)
}

// replicaKey returns a hash of a replica.
func replicaKey(r *kraft.Replica) uint64 {
	h := uint64(r.Role)
	add := func(x uint64) { h = (h ^ x) * 0x9e3779b97f4a7c15; h ^= h >> 29 }
	add(uint64(r.Granted)<<32 | uint64(r.Confirmed)<<40 | uint64(r.ReadRound))
	add(uint64(r.Election.Epoch)<<32 | uint64(r.Election.Leader)<<16 | uint64(r.Election.Voted))
	add(uint64(r.HighWatermark))
	add(uint64(r.Log.End())<<32 ^ uint64(r.Disk.End()))
	add(uint64(r.Log.LastEpoch())<<32 ^ uint64(r.Disk.LastEpoch()))
	for _, end := range r.End {
		add(uint64(end))
	}
	return h
}

func (l *local) hash() {
	l.key = replicaKey(l.replica) ^ uint64(l.reading)<<7
	for i := range l.sent {
		l.key += uint64(l.sent[i].id.Corr)*0x9e3779b97f4a7c15 + uint64(l.sent[i].id.Conn.N)
	}
}

// covers reports whether every continuation of b is possible from l: they are equal, except that b's hidden steps
// may have handled more messages.
func (l *local) covers(b *local) bool {
	if l.key != b.key || l.reading != b.reading || l.mute != b.mute || l.digestless != b.digestless ||
		l.inc != b.inc || l.earlier != b.earlier || !samePosts(l.sent, b.sent) {
		return false
	}
	return subset(l.used, b.used) && step.SameReplica(l.replica, b.replica)
}

// samePosts reports whether two sorted lists have the same messages.
func samePosts(a, b []post) bool {
	return slices.EqualFunc(a, b, func(x, y post) bool { return x.id == y.id && step.SameLetter(x.letter, y.letter) })
}

// posted returns a message's position in a sorted list, and whether it is there.
func posted(list []post, id step.MessageID) (at int, is bool) {
	return slices.BinarySearchFunc(list, id, func(p post, id step.MessageID) int { return step.CompareID(p.id, id) })
}

// withPost returns a copy of a sorted list with one more message.
func withPost(list []post, p post) []post {
	at, _ := posted(list, p.id)
	return slices.Insert(slices.Clip(slices.Clone(list)), at, p)
}

// locals is a set of one node's states, none of which covers another.
type locals struct {
	list  []*local
	byKey map[uint64][]*local
}

func (s *locals) add(l *local) {
	l.hash()
	if s.byKey == nil {
		s.byKey = map[uint64][]*local{}
	}
	same := s.byKey[l.key]
	for i, o := range same {
		switch {
		case o.covers(l) && (o.steps <= l.steps || len(o.used) < len(l.used)):
			return
		case l.covers(o):
			same[i] = l
			s.list[slices.Index(s.list, o)] = l
			return
		}
	}
	s.byKey[l.key] = append(same, l)
	s.list = append(s.list, l)
}

// reach is a state that hidden steps can reach.
type reach struct {
	up   *reach
	step step.Hidden // the last hidden step, which holds the resulting state
	r    *kraft.Replica
	used []step.MessageID
	sent []post
	// gap is the number of steps since the last event, or since the last sent message that an event receives.
	gap          int
	inc, earlier int32
	// In the search for an untraced node's whole behaviour (silent.go), done replaces sent. post is the last of
	// those messages, if the last step sent it.
	done bits
	post *step.MessageID
}

// has reports whether an owed message has been sent.
func (s *reach) has(m *order.Owed) bool {
	if s.done != nil {
		return s.done.has(m.At)
	}
	_, is := posted(s.sent, m.ID)
	return is
}

// leads reports whether every state reachable from b is reachable from s.
func (s *reach) leads(b *reach) bool {
	return s.gap <= b.gap && s.inc == b.inc && s.earlier == b.earlier && s.done.same(b.done) && subset(s.used, b.used) && samePosts(s.sent, b.sent) && step.SameReplica(s.r, b.r)
}

// steps returns the hidden steps that led to s.
func (s *reach) steps() []step.Hidden {
	n := 0
	for at := s; at.up != nil; at = at.up {
		n++
	}
	if n == 0 {
		return nil
	}
	list := make([]step.Hidden, n)
	for at := s; at.up != nil; at = at.up {
		n--
		list[n] = at.step
	}
	return list
}

// aim is the goal of a search for hidden steps.
type aim struct {
	e *event.Event // the event that they precede, or nil if they must send want
	// owed lists the node's messages that no event sends, and that later events receive.
	owed []order.Owed
	// want is a message that the steps must send.
	want *event.Message
	id   step.MessageID
	// epoch is an upper bound on the node's epoch.
	epoch kraft.Epoch
	// inbox lists the messages that the steps may handle.
	inbox []post
	// asked lists the log end offsets in vote requests to the node.
	asked []int64
	// fetched holds the other nodes' fetch offsets in each epoch. Only silent.go uses it.
	fetched map[fetcher]kraft.Offset
	// past holds, for each message in inbox, the messages that the node must have sent before receiving it.
	// answered is the same for requests whose responses are owed. Only silent.go uses them.
	past     []bits
	answered map[step.MessageID]bits
}

// noBound is an epoch above all real ones.
const noBound = kraft.Epoch(math.MaxInt32)

// epochAt returns the node's epoch after an event. Under the unmodified protocol, epochs decrease only when a disk
// is lost, which also undoes all earlier steps.
func (ss *Engine) epochAt(e *event.Event) kraft.Epoch {
	if !ss.budget.Clean {
		return noBound
	}
	if e.State.Has&event.HasEpoch != 0 {
		return kraft.Epoch(e.State.Epoch)
	}
	for i := range e.Send {
		if !e.Send[i].External {
			return kraft.Epoch(e.Send[i].Epoch)
		}
	}
	return noBound
}

// inbox returns the messages that node n's hidden steps may handle: those addressed to it that no later event
// handles. A request whose response is still to be received is handled when that response is sent, and may be
// parked before.
func (ss *Engine) inbox(sc *scene, n int) []post {
	var list []post
	for id, l := range sc.Bag {
		if id.Receiver() == ss.who.IDs[n] && ss.queue.Awaited[id] == 0 && (id.Response || !l.Handled) {
			for ; l != nil; l = l.Next {
				list = append(list, post{id: id, letter: l})
			}
		}
	}
	slices.SortStableFunc(list, func(a, b post) int { return step.CompareID(a.id, b.id) })
	return list
}

// explore yields all states that node n can reach from l within budget hidden steps.
func (ss *Engine) explore(sc *scene, n int, l *local, budget int, to *aim, show func(s *reach)) {
	ss.budget.Tries = 0
	first := &reach{r: l.replica, used: l.used, sent: l.sent, inc: l.inc, earlier: l.earlier}
	seen := reaches{replicaKey(first.r): {first}}
	for queue := []*reach{first}; len(queue) > 0; queue = queue[1:] {
		s := queue[0]
		if to.e != nil {
			show(s)
		} else if _, is := posted(s.sent, to.id); is {
			show(s)
			continue
		}
		if s.gap == budget {
			continue
		}
		ss.onward(sc, n, s, to, func(from *reach, step *step.Hidden, sent *post) {
			at := s.after(from, step, sent)
			if kept := ss.keep(sc, to, seen, &at, step); kept != nil {
				queue = append(queue, kept)
			}
		})
		if ss.budget.Tries > ss.budget.MaxSearch {
			ss.budget.Exhausted = true
			return
		}
	}
}

// after sets s to the result of a step, and keeps a reference to the step. sent is the step's message if an event
// receives it.
func (s *reach) after(from *reach, step *step.Hidden, sent *post) reach {
	at := reach{up: from, r: &step.After, used: s.used, sent: s.sent, done: s.done, gap: s.gap + 1, inc: s.inc, earlier: s.earlier}
	if step.Action == kraft.ActionCrash && s.inc > 0 {
		at.inc, at.earlier = 0, s.inc
	}
	if step.Recv != nil && !step.Parks {
		at.used = withID(s.used, *step.Recv)
	}
	if sent == nil {
		return at
	}
	if at.gap = 0; !sent.id.Response {
		at.inc = sent.id.Conn.Inc
	}
	if s.done == nil {
		at.sent = withPost(s.sent, *sent)
	} else {
		at.done, at.post = s.done.with(sent.at), &sent.id
	}
	return at
}

// reaches holds the states that a search has visited, by hash.
type reaches map[uint64][]*reach

// keep adds a copy of a state and its step. It returns nil if the state is a dead end or is covered by a visited
// one.
func (ss *Engine) keep(sc *scene, to *aim, seen reaches, at *reach, step *step.Hidden) *reach {
	if ss.deadEnd(sc, at, to) {
		return nil
	}
	key := replicaKey(at.r)
	for _, w := range at.done {
		key = (key ^ w) * 0x9e3779b97f4a7c15
	}
	if slices.ContainsFunc(seen[key], func(o *reach) bool { return o.leads(at) }) {
		return nil
	}
	kept := *at
	kept.step, kept.r = *step, &kept.step.After
	seen[key] = append(seen[key], &kept)
	return &kept
}

// onward yields node n's hidden steps that change its state or send a message that an event receives. Uncounted
// steps before such a step are yielded as a separate reach.
func (ss *Engine) onward(sc *scene, n int, s *reach, to *aim, yield func(*reach, *step.Hidden, *post)) {
	next := &ss.spare
	answers := func(id *step.MessageID) bool {
		if to.answered != nil {
			_, is := to.answered[*id]
			return is
		}
		return !id.Response && ss.queue.Awaited[id.Other()] > 0
	}
	lazy := ss.lazy(n)
	take := func(from *reach, a kraft.ActionID, id *step.MessageID, m *kraft.Msg, args kraft.Args) (enabled bool) {
		ss.budget.Tries++
		next.After = *from.r
		if !ss.step.Act(a, &next.After, m, args) {
			return false
		}
		next.Action, next.Recv, next.Reached = a, id, ss.step.Ctx.Reached
		next.Parks = args.Park && len(ss.step.Sent()) == 0
		if next.After.Election.Epoch > to.epoch || step.SameReplica(s.r, &next.After) || id != nil && !next.Parks && answers(id) {
			return true
		}
		yield(from, next, nil)
		return true
	}
	try := func(a kraft.ActionID, id *step.MessageID, m *kraft.Msg, args kraft.Args) {
		switch {
		case a == kraft.ActionStartRead || a == kraft.ActionServeRead: // they affect nothing recorded, except as in ready
		case !lazy:
			take(s, a, id, m, args)
		case a == kraft.ActionAppend || a == kraft.ActionFlush:
		default:
			ss.lazily(s, a, m, to, func(from *reach) bool { return take(from, a, id, m, args) })
		}
	}
	r := s.r
	ss.step.Unseen(n, r, to.e, to.want, try)
	if r.Role == kraft.Down {
		return
	}
	if ss.queue.Lost(n) && s.mayEnd(to.owed) {
		for k := range kraft.Survivors(r) {
			try(kraft.ActionCrash, nil, nil, kraft.Args{Keep: k})
		}
	}
	for i := range to.inbox {
		id := &to.inbox[i].id
		if hasID(s.used, *id) || to.past != nil && !s.done.all(to.past[i]) {
			continue
		}
		m := &to.inbox[i].letter.Msg
		a := kraft.HandlerOf(m)
		if answers(id) && a != kraft.ActionHandleFetchRequest {
			continue
		}
		if ss.step.Free[n] || ss.step.Unsaid.Actions[a] {
			try(a, id, m, kraft.Args{Park: a == kraft.ActionHandleFetchRequest})
		}
	}
	if !ss.step.Free[n] {
		return
	}
	ss.pay(sc, n, s, to, func(from *reach, step *step.Hidden, sent *post) bool {
		yield(from, step, sent)
		return true
	})
}

// pay tries to send each message that node n owes, until yield returns false.
func (ss *Engine) pay(sc *scene, n int, s *reach, to *aim, yield func(*reach, *step.Hidden, *post) (more bool)) {
	asked := false // only the first unsent request can be next
	for i := range to.owed {
		m := &to.owed[i]
		if s.has(m) || asked && !m.ID.Response && ss.queue.InOrder {
			continue
		}
		asked = asked || !m.ID.Response
		if kraft.Epoch(m.Epoch) > to.epoch || !s.maySend(m.ID, ss.queue, n) || m.ID.Response && hasID(s.used, m.ID.Other()) {
			continue
		}
		if to.answered != nil && m.ID.Response && !s.done.all(to.answered[m.ID.Other()]) {
			continue
		}
		from := s
		if ss.lazy(n) {
			from = ss.ready(sc, s, m.Message)
		}
		ss.budget.Tries++
		if step, sent := ss.worlds.SendOf(&ss.shown, n, from.r, m.Message); sent != nil {
			if ss.spare = step; !yield(from, &ss.spare, &post{m.ID, sent, m.At}) {
				return
			}
		}
	}
}

// mayEnd reports whether an untraced process may stop: it owes no more requests of its current incarnation.
func (s *reach) mayEnd(list []order.Owed) bool {
	for i := range list {
		if m := &list[i]; !s.has(m) && !m.Response && m.Conn.Inc == s.inc {
			return false
		}
	}
	return true
}

// maySend reports whether a request can belong to node n's current incarnation.
func (s *reach) maySend(id step.MessageID, q *order.Queue, n int) bool {
	switch {
	case id.Response:
		return true
	case !q.Lost(n):
		return id.Conn.Inc == q.Nodes[n].Inc
	case s.inc > 0:
		return id.Conn.Inc == s.inc
	}
	return id.Conn.Inc > s.earlier
}

// replay applies the moves that led to one state of each node to a world, and checks the properties.
func (ss *Engine) replay(w *worlds.World, choice [kraft.MaxReplicas]*local) checker.Props {
	var chains [kraft.MaxReplicas][]*move
	for n := range ss.who.IDs {
		for at := choice[n]; at.by != nil; at = at.from {
			chains[n] = append(chains[n], at.by)
		}
		slices.Reverse(chains[n])
	}
	if ss.Silent >= 0 {
		return ss.interleave(w, chains)
	}
	return ss.inTurn(w, chains)
}

// show builds a world from one state of each node.
func (ss *Engine) show(w *worlds.World, sc *scene, choice [kraft.MaxReplicas]*local) {
	w.Shared = sc.Shared
	for n := range ss.who.IDs {
		if n == ss.Silent {
			continue
		}
		c := choice[n]
		w.Reading[n], w.Mute[n], w.Digestless[n] = c.reading, c.mute, c.digestless
		w.Replicas[n] = *c.replica
	}
}

// inTurn applies moves in the order in which they were found.
func (ss *Engine) inTurn(w *worlds.World, chains [kraft.MaxReplicas][]*move) checker.Props {
	for {
		n := -1
		for i := range chains {
			if len(chains[i]) > 0 && (n < 0 || chains[i][0].order < chains[n][0].order) {
				n = i
			}
		}
		if n < 0 {
			return 0
		}
		if bad := ss.stride(w, n, chains[n][0].hidden, chains[n][0].outcome); bad != 0 {
			return bad
		}
		chains[n] = chains[n][1:]
	}
}
