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

// How all ways to take hidden steps are followed at once. Worlds would multiply: a state of
// the whole for every choice of a state of each node. But an action sees its own node and a
// message, and a message is as it was recorded; so which states a node may be in does not
// depend on which the others are in, and the states of each are kept for themselves.
// Where they do depend on each other (what one sends is not all recorded, and differs),
// there are several scenes. Properties are judged on one behaviour that is left (scene.go).

// local is a state that one node may be in. It is never changed.
type local struct {
	replica    *kraft.Replica
	reading    int64
	mute       bool
	digestless bool
	// used are messages that hidden steps have handled, in order of their ids.
	used []step.MessageID
	// sent are messages that hidden steps have sent, and that an event is to receive.
	sent []post
	// inc is the incarnation of the last request of those, or of any before it, that a node
	// without a trace sent since it started; 0: none. earlier is that of one it sent before.
	inc, earlier int32
	// steps is how many hidden steps led here.
	steps int32
	key   uint64
	from  *local // nil: the first
	by    *move
}

// post is a letter with its name.
type post struct {
	id     step.MessageID
	letter *step.Letter
	at     int // of one that is owed, as in order.Owed
}

// move is how a node came from one local to the next.
type move struct {
	order   int64 // among those of all nodes
	hidden  []step.Hidden
	outcome *step.Outcome // of an event; nil if hidden steps sent what another is to receive
	// recv is what the event receives, sent what it and the hidden steps before it send that
	// another receives.
	recv *step.MessageID
	sent []step.MessageID
}

// hasID says whether a list in order of ids has one.
func hasID(list []step.MessageID, id step.MessageID) bool {
	_, ok := slices.BinarySearchFunc(list, id, step.CompareID)
	return ok
}

// withID is a list with one id more; the list given is not changed.
func withID(list []step.MessageID, id step.MessageID) []step.MessageID {
	at, _ := slices.BinarySearchFunc(list, id, step.CompareID)
	return slices.Insert(slices.Clip(slices.Clone(list)), at, id)
}

// subset says whether all of a are in b; both are in order.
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

// replicaKey is equal for equal replicas.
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

// covers says whether whatever may follow b may follow a: they differ at most in that b
// has handled more messages unseen.
func (l *local) covers(b *local) bool {
	if l.key != b.key || l.reading != b.reading || l.mute != b.mute || l.digestless != b.digestless ||
		l.inc != b.inc || l.earlier != b.earlier || !samePosts(l.sent, b.sent) {
		return false
	}
	return subset(l.used, b.used) && step.SameReplica(l.replica, b.replica)
}

// samePosts says whether two lists in order of their ids have the same messages.
func samePosts(a, b []post) bool {
	return slices.EqualFunc(a, b, func(x, y post) bool { return x.id == y.id && step.SameLetter(x.letter, y.letter) })
}

// posted says whether a message is in such a list, and where it is or would be.
func posted(list []post, id step.MessageID) (at int, is bool) {
	return slices.BinarySearchFunc(list, id, func(p post, id step.MessageID) int { return step.CompareID(p.id, id) })
}

// withPost is a list in order of ids with one more; the list given is not changed.
func withPost(list []post, p post) []post {
	at, _ := posted(list, p.id)
	return slices.Insert(slices.Clip(slices.Clone(list)), at, p)
}

// locals are states of one node, none covered by another.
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

// reach is a state that hidden steps may lead to.
type reach struct {
	up   *reach
	step step.Hidden // the last; after is the state
	r    *kraft.Replica
	used []step.MessageID
	sent []post
	// gap is how many steps there were since an event, or since the last message sent that
	// an event receives.
	gap          int
	inc, earlier int32
	// In a search for all that a node without a trace did (silent.go), done are the messages
	// that it has sent, in place of sent, and post is the last of them, if the last step
	// sent it.
	done bits
	post *step.MessageID
}

// has says whether a message that is owed has been sent.
func (s *reach) has(m *order.Owed) bool {
	if s.done != nil {
		return s.done.has(m.At)
	}
	_, is := posted(s.sent, m.ID)
	return is
}

// leads says whether whatever b leads to s leads to.
func (s *reach) leads(b *reach) bool {
	return s.gap <= b.gap && s.inc == b.inc && s.earlier == b.earlier && s.done.same(b.done) && subset(s.used, b.used) && samePosts(s.sent, b.sent) && step.SameReplica(s.r, b.r)
}

// steps are the hidden steps that led there.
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

// aim is what hidden steps are looked for.
type aim struct {
	e *event.Event // before which they lie; nil: they are to send want
	// owed are the messages of the node that no event sends, and that events are still to
	// receive.
	owed []order.Owed
	// want is a message that they are to send.
	want *event.Message
	id   step.MessageID
	// epoch is the highest that the node can be in before.
	epoch kraft.Epoch
	// inbox are the messages that they may handle.
	inbox []post
	// asked are the log end offsets of those who ask the node for its vote.
	asked []int64
	// fetched is, in silent.go, how far other nodes say in an epoch that they have fetched.
	fetched map[fetcher]kraft.Offset
	// past is, in silent.go, which messages a node must have sent before it can have received
	// each of inbox, and answered is that for the requests whose answers are owed.
	past     []bits
	answered map[step.MessageID]bits
}

// noBound is an epoch that no node is beyond.
const noBound = kraft.Epoch(math.MaxInt32)

// epochAt is the epoch that an event shows its node to be in after it. Epochs never go back
// under the rules of the protocol, but for a disk that is lost, and what was done before
// that is lost with it.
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

// inbox are the messages that hidden steps of node n may handle: those to it, but not what
// an event handles that is still to come. A request whose answer is still to be received is
// handled where that is sent; before that it may be parked.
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

// explore shows all states that at most so many hidden steps of node n lead to from l.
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

// after is what a step leads to, as long as the step is not changed. sent is what it sends
// that an event receives, if it does.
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

// reaches are the states that a search has come to, by their keys.
type reaches map[uint64][]*reach

// keep adds a copy of a state, with a step of its own; nil if it leads to nothing, or to nothing new.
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

// onward lists what node n may do unseen, if it changes the node, or sends what an event
// receives. It shows the steps before the last, which count as none, as another reach.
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
		case a == kraft.ActionStartRead || a == kraft.ActionServeRead: // nothing that is recorded can come of them, but see ready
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

// pay tries to send what node n owes, until it is told that it is enough.
func (ss *Engine) pay(sc *scene, n int, s *reach, to *aim, yield func(*reach, *step.Hidden, *post) (more bool)) {
	asked := false // the first request that has not been sent is the next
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

// mayEnd says whether a process without a trace may end: no request that it is still to
// send is of the incarnation of one that it has sent.
func (s *reach) mayEnd(list []order.Owed) bool {
	for i := range list {
		if m := &list[i]; !s.has(m) && !m.Response && m.Conn.Inc == s.inc {
			return false
		}
	}
	return true
}

// maySend says whether a request may be of the present incarnation of node n.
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

// replay takes the moves that led to a choice of a local for each node in one world, and
// judges the properties.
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

// show makes a world of a choice of locals.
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

// inTurn takes moves in the order in which they were found.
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
