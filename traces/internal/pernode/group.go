package pernode

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/global"
	"github.com/quorate/quorate/traces/internal/order"
	"github.com/quorate/quorate/traces/internal/step"
)

// Engine tracks the possible states of each node separately.
type Engine struct {
	members      *step.Members
	step         *step.Verifier
	queue        *order.Queue
	budget       *global.Budget
	global       *global.Engine // holds one global state, chosen from the remaining node states
	list         []*group
	moves        int64
	shown        step.View
	spare        step.Hidden
	Untraced     int // the untraced node that is validated separately, or -1
	untracedNode *untracedNode
	Unordered    bool // the chosen states' moves have no consistent order
	Violates     bool // the chosen behaviour violates a property
}

// group holds the possible states of each node, and their shared data. Every combination of these states agrees
// with the events so far.
type group struct {
	step.Shared
	nodes [kraft.MaxReplicas]locals
}

func (s *group) clone() *group { return &group{s.Copy(), s.nodes} }

func newGroup(w *global.State, nodes int) *group {
	s := &group{Shared: w.Shared}
	for n := range nodes {
		s.restart(w, n)
	}
	return s
}

// restart makes node n's state in a global state its only possible state.
func (s *group) restart(w *global.State, n int) {
	r := w.Replicas[n]
	l := &local{replica: &r, reading: w.Reading[n], omittedSend: w.OmittedSend[n], digestless: w.Digestless[n], steps: global.Sum(w.Hidden[:])}
	s.nodes[n] = locals{}
	s.nodes[n].add(l)
}

// size returns the total number of node states.
func (s *group) size(nodes int) int {
	n := 0
	for i := range nodes {
		n += len(s.nodes[i].list)
	}
	return n
}

// asView returns a view of a group with node n in state l. It is valid until the next call.
func (ss *Engine) asView(s *group, n int, l *local) *step.View {
	w := &ss.shown
	w.Shared = s.Shared
	w.Reading[n], w.OmittedSend[n], w.Digestless[n] = l.reading, l.omittedSend, l.digestless
	return w
}

// sharedEffect is the effect of an event on the shared data.
type sharedEffect struct {
	sent            *step.SentMessage
	parked, handled bool
	note            step.DigestKey
	notes           bool
}

func (a *sharedEffect) same(b *sharedEffect) bool {
	return a.parked == b.parked && a.handled == b.handled && a.notes == b.notes && a.note == b.note && step.SameMessage(a.sent, b.sent)
}

// effectGroup holds the states of a node that have the same effect on the shared data.
type effectGroup struct {
	sharedEffect
	nodes locals
}

type effectGroups []*effectGroup

func (list *effectGroups) add(t sharedEffect, l *local) {
	i := slices.IndexFunc(*list, func(w *effectGroup) bool { return w.same(&t) })
	if i < 0 {
		i, *list = len(*list), append(*list, &effectGroup{sharedEffect: t})
	}
	(*list)[i].nodes.add(l)
}

// New returns an engine that starts from the only global state of ws.
func New(ws *global.Engine) *Engine {
	ss := &Engine{members: ws.Members, step: ws.Step, queue: ws.Queue, budget: ws.Budget, global: ws, list: []*group{newGroup(ws.List[0], len(ws.Members.IDs))}}
	ss.step.AnyDisk = true
	ss.selectUntraced()
	return ss
}

// Take applies node n's next event to all of its possible states.
func (ss *Engine) Take(n int) *global.Failure {
	e := &ss.queue.Nodes[n].Event
	var next []*group
	for _, s := range ss.list {
		list := []*group{s}
		if step.Receives(e) && s.Bag.Get(step.IDOf(e.Recv)) == nil {
			list = ss.withMessage(s, n)
		}
		for _, s := range list {
			next = append(next, ss.stepGroup(s, n, e)...)
		}
		if ss.budget.Exhausted {
			break
		}
	}
	next = ss.merged(next)
	if len(next) == 0 {
		ss.ChooseRepresentative()
		return &global.Failure{}
	}
	ss.list = next
	if list := next[0].nodes[n].list; len(next) == 1 {
		ss.global.Undecided(e, len(list), func(i int) *kraft.Replica { return list[i].replica })
	}
	ss.updatePast(n, e)
	return ss.tooMany()
}

// Settle drops data that is no longer needed.
func (ss *Engine) Settle(int) {
	ss.global.Condense()
	if ss.queue.Pruning() {
		for _, s := range ss.list {
			w := ss.global.List[0]
			w.Shared = s.Shared
			ss.global.Prune(w)
		}
	}
	ss.fold()
}

// tooMany returns a failure if there are more states than the limit allows.
func (ss *Engine) tooMany() *global.Failure {
	size := 0
	for _, s := range ss.list {
		size += s.size(len(ss.members.IDs))
	}
	ss.queue.Stats.MaxWorlds = max(ss.queue.Stats.MaxWorlds, size-len(ss.members.IDs)+1)
	if size <= ss.budget.MaxWorlds*statesPerGlobal && !ss.budget.Exhausted {
		return nil
	}
	ss.budget.Exhausted = true
	ss.ChooseRepresentative()
	return &global.Failure{Ways: size}
}

// statesPerGlobal is the number of node states that count as one global state against the limit.
const statesPerGlobal = 32

// withMessage returns the groups in which hidden steps have sent the message that node n receives next.
func (ss *Engine) withMessage(s *group, n int) []*group {
	id := step.IDOf(ss.queue.Nodes[n].Event.Recv)
	from := ss.members.Index(id.Sender())
	if from < 0 || !ss.queue.Unlogged[id] || !ss.step.Free[from] {
		return nil
	}
	if ss.Untraced == from {
		return ss.assumeSent(s, n)
	}
	var effectGroups effectGroups
	received := func(l *local) {
		at, _ := findSent(l.sent, id)
		gone := *l
		gone.sent = slices.Delete(slices.Clone(l.sent), at, at+1)
		effectGroups.add(sharedEffect{sent: l.sent[at].sentMsg}, &gone)
	}
	to := ss.goalFor(s, from, n)
	for _, l := range s.nodes[from].list {
		if _, is := findSent(l.sent, id); is {
			received(l)
		} else {
			ss.produce(s, from, to, l, received)
		}
	}
	var list []*group
	for _, w := range effectGroups {
		c := s
		if len(effectGroups) > 1 || len(ss.list) > 1 {
			c = s.clone()
		}
		c.nodes[from] = w.nodes
		c.Bag.Set(id, w.sent)
		list = append(list, c)
	}
	return list
}

// goalFor returns the goal of making a node send the message that node n receives next.
func (ss *Engine) goalFor(s *group, from, n int) *goal {
	want := ss.queue.Nodes[n].Event.Recv
	to := &goal{want: want, id: step.IDOf(want), epoch: noBound, inbox: ss.inbox(s, from), owed: ss.queue.Owed(from)}
	to.collect()
	return to
}

// produce yields the states in which a node has sent the wanted message, after hidden steps from l.
func (ss *Engine) produce(s *group, from int, to *goal, l *local, show func(*local)) {
	ss.asView(s, from, l)
	ss.explore(s, from, l, ss.budget.Hidden, to, func(at *reach) {
		steps := at.steps()
		show(&local{
			replica: at.r, reading: l.reading, omittedSend: l.omittedSend, digestless: l.digestless || installs(steps), used: at.used, sent: at.sent,
			inc: at.inc, earlier: at.earlier, steps: l.steps + int32(len(steps)), from: l, by: &move{order: ss.nextMove(), hidden: steps, sent: newIDs(l.sent, at.sent)},
		})
	})
}

// newIDs returns the ids of the messages that are in now but not in old.
func newIDs(old, now []sentEntry) []step.MessageID {
	var list []step.MessageID
	for i := range now {
		if _, is := findSent(old, now[i].id); !is {
			list = append(list, now[i].id)
		}
	}
	return list
}

func installs(steps []step.Hidden) bool {
	return slices.ContainsFunc(steps, func(s step.Hidden) bool { return s.Action == kraft.ActionInstallSnapshot })
}

func (ss *Engine) nextMove() int64 {
	ss.moves++
	return ss.moves
}

// stepGroup applies an event of node n to all of its states in one group. It returns several groups if their
// effects on the shared data differ.
func (ss *Engine) stepGroup(s *group, n int, e *event.Event) []*group {
	var effectGroups effectGroups
	to := &goal{e: e, epoch: ss.epochAt(e), inbox: ss.inbox(s, n), owed: ss.queue.Owed(n)}
	to.collect()
	order := ss.nextMove()
	for _, l := range s.nodes[n].list {
		w := ss.asView(s, n, l)
		ss.explore(s, n, l, ss.budget.Each[n], to, func(at *reach) {
			if step.Receives(e) && hasID(at.used, step.IDOf(e.Recv)) {
				return
			}
			ss.step.Outcomes = ss.step.Outcomes[:0]
			ss.step.Apply(w, n, at.r, ss.queue.NewInc(n), e, &step.Comparison{})
			for i := range ss.step.Outcomes {
				o := ss.step.Outcomes[i]
				o.Hidden = append(at.steps(), o.Hidden...)
				after := afterEvent(l, at, &o, e)
				after.by = &move{order: order, hidden: o.Hidden, outcome: &o, sent: newIDs(l.sent, at.sent)}
				if step.Receives(e) {
					id := step.IDOf(e.Recv)
					after.by.recv = &id
				}
				if o.HasSent {
					after.by.sent = append(after.by.sent, step.IDOf(&step.Sends(e)[0]))
				}
				effectGroups.add(ss.effectOf(s, n, &o, e, after), after)
			}
		})
		if ss.budget.Exhausted {
			return nil
		}
	}
	var list []*group
	for i, k := range effectGroups {
		c := s
		if i < len(effectGroups)-1 {
			c = s.clone()
		}
		list = append(list, c)
		c.nodes[n] = k.nodes
		ss.applyEffect(c, n, e, &k.sharedEffect)
	}
	return list
}

// afterEvent returns a node's state after an event.
func afterEvent(l *local, at *reach, o *step.Outcome, e *event.Event) *local {
	a := &local{
		replica: &o.Replica, reading: o.Read, omittedSend: o.OmittedSend, digestless: l.digestless || installs(o.Hidden), used: at.used, sent: at.sent,
		inc: at.inc, earlier: at.earlier, steps: l.steps + int32(len(o.Hidden)), from: l,
	}
	if o.Forgets {
		o.Replica.HighWatermark = kraft.Unknown
	}
	if o.Action == kraft.ActionInstallSnapshot && e.Log != nil {
		a.digestless = e.Log.NoDigest
	}
	return a
}

// effectOf returns an outcome's effect on the shared data.
func (ss *Engine) effectOf(s *group, n int, o *step.Outcome, e *event.Event, after *local) sharedEffect {
	var t sharedEffect
	if step.Receives(e) && !e.Recv.Response {
		t.parked = o.Action == kraft.ActionHandleFetchRequest && !o.HasSent && !o.OmittedSend
		t.handled = !t.parked
	}
	if o.HasSent {
		_, t.sent = ss.queue.SentMessage(ss.step, s.Bag, n, o)
	}
	if _, given := step.DigestOf(e); given {
		t.note = step.DigestKeyOf(&after.replica.Log)
		_, known := s.Digests.Lookup(t.note)
		t.notes = !known
		if known {
			t.note = step.DigestKey{}
		}
	}
	return t
}

// applyEffect applies an event's effect to the shared data.
func (ss *Engine) applyEffect(s *group, n int, e *event.Event, t *sharedEffect) {
	if step.Receives(e) {
		ss.queue.Handle(s.Bag, n, s.Bag.Get(step.IDOf(e.Recv)), t.parked, true)
	}
	if t.sent != nil {
		m := &step.Sends(e)[0]
		s.Bag.Set(step.IDOf(m), t.sent)
		if m.Kind == event.FetchSnapshot && m.Response && m.Size > 0 && m.Bytes > 0 && m.Error == 0 {
			s.Sizes[step.SizeOf{Node: n, Inc: e.Inc, Name: m.Snapshot}] = m.Size
		}
	}
	if t.notes {
		digest, _ := step.DigestOf(e)
		s.Digests.Set(t.note, step.NotedDigest{Digest: digest, Node: ss.members.IDs[n], Line: ss.queue.Nodes[n].Source.Line()})
	}
}

// merged removes duplicate groups.
func (ss *Engine) merged(list []*group) []*group {
	var kept []*group
	for _, s := range list {
		if !slices.ContainsFunc(kept, func(o *group) bool { return ss.sameGroup(o, s) }) {
			kept = append(kept, s)
		}
	}
	return kept
}

func (ss *Engine) sameGroup(a, b *group) bool {
	for n := range ss.members.IDs {
		if len(a.nodes[n].list) != len(b.nodes[n].list) {
			return false
		}
	}
	if !a.Same(&b.Shared) {
		return false
	}
	for n := range ss.members.IDs {
		for _, l := range a.nodes[n].list {
			if !slices.ContainsFunc(b.nodes[n].byKey[l.key], func(o *local) bool { return o.covers(l) && l.covers(o) }) {
				return false
			}
		}
	}
	return true
}

// fold continues from a single global state, once each node has only one state.
func (ss *Engine) fold() {
	s := ss.list[0]
	if ss.Untraced >= 0 || len(ss.list) > 1 || s.size(len(ss.members.IDs)) > len(ss.members.IDs) {
		return
	}
	for n := range ss.members.IDs {
		if len(s.nodes[n].list[0].sent) > 0 {
			return
		}
	}
	ss.ChooseRepresentative()
	for n := range ss.members.IDs {
		for _, id := range s.nodes[n].list[0].used {
			s.Bag.Delete(id)
		}
		s.restart(ss.global.List[0], n)
	}
}

// ChooseRepresentative builds the global state from the states with the fewest hidden steps, and checks the properties in it.
func (ss *Engine) ChooseRepresentative() {
	s := ss.list[0]
	var choice [kraft.MaxReplicas]*local
	for n := range ss.members.IDs {
		choice[n] = slices.MinFunc(s.nodes[n].list, func(a, b *local) int { return int(a.steps - b.steps) })
	}
	if ss.Untraced >= 0 && ss.untracedNode.path == nil {
		ss.show(ss.global.List[0], s, choice) // the untraced node's steps are not known yet
	} else if ss.replay(ss.global.List[0], choice).Any() {
		ss.Violates = true
	} else {
		ss.show(ss.global.List[0], s, choice)
	}
}

// applyMove applies one event, or some hidden steps, to a global state.
func (ss *Engine) applyMove(w *global.State, n int, hidden []step.Hidden, o *step.Outcome) contract.PropSet {
	if bad := ss.global.Walk(w, n, hidden); bad.Any() {
		return bad
	}
	if o == nil {
		return contract.PropSet{}
	}
	if o.Crashed != nil {
		if bad := ss.global.Move(w, n, kraft.ActionCrash, o.Crashed); bad.Any() {
			return bad
		}
	}
	return ss.global.MoveTo(w, n, o)
}

// Sent reports whether some group has the message that node n receives next.
func (ss *Engine) Sent(n int, _ bool) bool {
	want := ss.queue.Nodes[n].Event.Recv
	id := step.IDOf(want)
	from := ss.members.Index(id.Sender())
	for _, s := range ss.list {
		if ss.step.WasSent(s.Bag, want) {
			return true
		}
		if s.Bag.Get(id) != nil || from < 0 || !ss.queue.Unlogged[id] {
			continue
		}
		if from == ss.Untraced {
			return true
		}
		for _, l := range s.nodes[from].list {
			if _, is := findSent(l.sent, id); is {
				return true
			}
		}
	}
	return false
}

// Send tries hidden steps that send any of the awaited messages, and reports whether it found some.
func (ss *Engine) Send(waiting []int) bool {
	if ss.budget.Exhausted {
		return false
	}
	senders := map[int]bool{}
	for _, n := range waiting {
		senders[ss.members.Index(step.IDOf(ss.queue.Nodes[n].Event.Recv).Sender())] = true
	}
	any := false
	for _, s := range ss.list {
		var found [kraft.MaxReplicas]locals
		for _, n := range waiting {
			id := step.IDOf(ss.queue.Nodes[n].Event.Recv)
			from := ss.members.Index(id.Sender())
			if from < 0 || !ss.queue.Unlogged[id] || !ss.step.Free[from] {
				continue
			}
			to := ss.goalFor(s, from, n)
			for _, l := range s.nodes[from].list {
				if _, is := findSent(l.sent, id); !is {
					ss.produce(s, from, to, l, found[from].add)
				}
			}
		}
		for n := range ss.members.IDs {
			if len(found[n].list) == 0 {
				continue
			}
			any = true
			if len(senders) > 1 {
				for _, l := range s.nodes[n].list {
					found[n].add(l)
				}
			}
			s.nodes[n] = found[n]
		}
	}
	return any && !ss.budget.Exhausted
}
