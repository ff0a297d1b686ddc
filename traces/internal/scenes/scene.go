package scenes

import (
	"slices"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/order"
	"github.com/quorate/quorate/traces/internal/step"
	"github.com/quorate/quorate/traces/internal/worlds"
)

// Engine tracks the possible states of each node separately.
type Engine struct {
	who      *step.Members
	step     *step.Verifier
	queue    *order.Queue
	budget   *worlds.Budget
	worlds   *worlds.Engine // holds one world, chosen from the remaining states
	list     []*scene
	moves    int64
	shown    step.View
	spare    step.Hidden
	Silent   int // the untraced node that is validated separately, or -1
	silence  *silence
	Tangled  bool // the chosen states' moves have no consistent order
	Violates bool // the chosen behaviour violates a property
}

// scene holds the possible states of each node, and their shared data. Every combination of them agrees with the
// events so far.
type scene struct {
	step.Shared
	nodes [kraft.MaxReplicas]locals
}

func (s *scene) clone() *scene { return &scene{s.Copy(), s.nodes} }

func newScene(w *worlds.World, nodes int) *scene {
	s := &scene{Shared: w.Shared}
	for n := range nodes {
		s.restart(w, n)
	}
	return s
}

// restart makes node n's state in a world its only possible state.
func (s *scene) restart(w *worlds.World, n int) {
	r := w.Replicas[n]
	l := &local{replica: &r, reading: w.Reading[n], mute: w.Mute[n], digestless: w.Digestless[n], steps: worlds.Sum(w.Hidden[:])}
	s.nodes[n] = locals{}
	s.nodes[n].add(l)
}

// size returns the total number of node states.
func (s *scene) size(nodes int) int {
	n := 0
	for i := range nodes {
		n += len(s.nodes[i].list)
	}
	return n
}

// asWorld returns a view of a scene with node n in state l. It is valid until the next call.
func (ss *Engine) asWorld(s *scene, n int, l *local) *step.View {
	w := &ss.shown
	w.Shared = s.Shared
	w.Reading[n], w.Mute[n], w.Digestless[n] = l.reading, l.mute, l.digestless
	return w
}

// trail is the effect of an event on the shared data.
type trail struct {
	sent            *step.Letter
	parked, handled bool
	note            step.DigestKey
	notes           bool
}

func (a *trail) same(b *trail) bool {
	return a.parked == b.parked && a.handled == b.handled && a.notes == b.notes && a.note == b.note && step.SameLetter(a.sent, b.sent)
}

// way groups the states of a node whose trails are equal.
type way struct {
	trail
	nodes locals
}

type ways []*way

func (list *ways) add(t trail, l *local) {
	i := slices.IndexFunc(*list, func(w *way) bool { return w.same(&t) })
	if i < 0 {
		i, *list = len(*list), append(*list, &way{trail: t})
	}
	(*list)[i].nodes.add(l)
}

// New returns an engine that starts from the only world of ws.
func New(ws *worlds.Engine) *Engine {
	ss := &Engine{who: ws.Who, step: ws.Step, queue: ws.Queue, budget: ws.Budget, worlds: ws, list: []*scene{newScene(ws.List[0], len(ws.Who.IDs))}}
	ss.step.AnyDisk = true
	ss.hush()
	return ss
}

// Take applies node n's next event to all of its possible states.
func (ss *Engine) Take(n int) *worlds.Failure {
	e := &ss.queue.Nodes[n].Event
	var next []*scene
	for _, s := range ss.list {
		list := []*scene{s}
		if step.Receives(e) && s.Bag[step.IDOf(e.Recv)] == nil {
			list = ss.withLetter(s, n)
		}
		for _, s := range list {
			next = append(next, ss.stepApart(s, n, e)...)
		}
		if ss.budget.Exhausted {
			break
		}
	}
	next = ss.merged(next)
	if len(next) == 0 {
		ss.Represent()
		return &worlds.Failure{}
	}
	ss.list = next
	if list := next[0].nodes[n].list; len(next) == 1 {
		ss.worlds.Undecided(e, len(list), func(i int) *kraft.Replica { return list[i].replica })
	}
	ss.learn(n, e)
	return ss.tooMany()
}

// Settle drops data that is no longer needed.
func (ss *Engine) Settle(int) {
	ss.worlds.Condense()
	if ss.queue.Pruning() {
		for _, s := range ss.list {
			w := ss.worlds.List[0]
			w.Shared = s.Shared
			ss.worlds.Prune(w)
		}
	}
	ss.fold()
}

// tooMany returns a failure if there are more states than the limit allows.
func (ss *Engine) tooMany() *worlds.Failure {
	size := 0
	for _, s := range ss.list {
		size += s.size(len(ss.who.IDs))
	}
	ss.queue.Stats.MaxWorlds = max(ss.queue.Stats.MaxWorlds, size-len(ss.who.IDs)+1)
	if size <= ss.budget.MaxWorlds*statesForWorld && !ss.budget.Exhausted {
		return nil
	}
	ss.budget.Exhausted = true
	ss.Represent()
	return &worlds.Failure{Ways: size}
}

// statesForWorld is the number of node states that count as one world against the limit.
const statesForWorld = 32

// withLetter returns the scenes in which hidden steps have sent the message that node n receives next.
func (ss *Engine) withLetter(s *scene, n int) []*scene {
	id := step.IDOf(ss.queue.Nodes[n].Event.Recv)
	from := ss.who.Index(id.Sender())
	if from < 0 || !ss.queue.Unlogged[id] || !ss.step.Free[from] {
		return nil
	}
	if ss.Silent == from {
		return ss.believed(s, n)
	}
	var ways ways
	received := func(l *local) {
		at, _ := posted(l.sent, id)
		gone := *l
		gone.sent = slices.Delete(slices.Clone(l.sent), at, at+1)
		ways.add(trail{sent: l.sent[at].letter}, &gone)
	}
	to := ss.aimAt(s, from, n)
	for _, l := range s.nodes[from].list {
		if _, is := posted(l.sent, id); is {
			received(l)
		} else {
			ss.produceApart(s, from, to, l, received)
		}
	}
	var list []*scene
	for _, w := range ways {
		c := s
		if len(ways) > 1 || len(ss.list) > 1 {
			c = s.clone()
		}
		c.nodes[from], c.Bag[id] = w.nodes, w.sent
		list = append(list, c)
	}
	return list
}

// aimAt returns the goal of making a node send the message that node n receives next.
func (ss *Engine) aimAt(s *scene, from, n int) *aim {
	want := ss.queue.Nodes[n].Event.Recv
	to := &aim{want: want, id: step.IDOf(want), epoch: noBound, inbox: ss.inbox(s, from), owed: ss.queue.Owed(from)}
	to.ask()
	return to
}

// produceApart yields the states in which a node has sent the wanted message, after hidden steps from l.
func (ss *Engine) produceApart(s *scene, from int, to *aim, l *local, show func(*local)) {
	ss.asWorld(s, from, l)
	ss.explore(s, from, l, ss.budget.Hidden, to, func(at *reach) {
		steps := at.steps()
		show(&local{
			replica: at.r, reading: l.reading, mute: l.mute, digestless: l.digestless || installs(steps), used: at.used, sent: at.sent,
			inc: at.inc, earlier: at.earlier, steps: l.steps + int32(len(steps)), from: l, by: &move{order: ss.nextMove(), hidden: steps, sent: news(l.sent, at.sent)},
		})
	})
}

// news returns the ids of the messages that are in now but not in old.
func news(old, now []post) []step.MessageID {
	var list []step.MessageID
	for i := range now {
		if _, is := posted(old, now[i].id); !is {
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

// stepApart applies an event of node n to all of its states in one scene. It returns several scenes if their
// effects on the shared data differ.
func (ss *Engine) stepApart(s *scene, n int, e *event.Event) []*scene {
	var ways ways
	to := &aim{e: e, epoch: ss.epochAt(e), inbox: ss.inbox(s, n), owed: ss.queue.Owed(n)}
	to.ask()
	order := ss.nextMove()
	for _, l := range s.nodes[n].list {
		w := ss.asWorld(s, n, l)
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
				after.by = &move{order: order, hidden: o.Hidden, outcome: &o, sent: news(l.sent, at.sent)}
				if step.Receives(e) {
					id := step.IDOf(e.Recv)
					after.by.recv = &id
				}
				if o.HasSent {
					after.by.sent = append(after.by.sent, step.IDOf(&step.Sends(e)[0]))
				}
				ways.add(ss.trailOf(s, n, &o, e, after), after)
			}
		})
		if ss.budget.Exhausted {
			return nil
		}
	}
	var list []*scene
	for i, k := range ways {
		c := s
		if i < len(ways)-1 {
			c = s.clone()
		}
		list = append(list, c)
		c.nodes[n] = k.nodes
		ss.leave(c, n, e, &k.trail)
	}
	return list
}

// afterEvent returns a node's state after an event.
func afterEvent(l *local, at *reach, o *step.Outcome, e *event.Event) *local {
	a := &local{
		replica: &o.Replica, reading: o.Read, mute: o.Mute, digestless: l.digestless || installs(o.Hidden), used: at.used, sent: at.sent,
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

// trailOf returns an outcome's effect on the shared data.
func (ss *Engine) trailOf(s *scene, n int, o *step.Outcome, e *event.Event, after *local) trail {
	var t trail
	if step.Receives(e) && !e.Recv.Response {
		t.parked = o.Action == kraft.ActionHandleFetchRequest && !o.HasSent && !o.Mute
		t.handled = !t.parked
	}
	if o.HasSent {
		_, t.sent = ss.queue.Letter(ss.step, s.Bag, n, o)
	}
	if _, given := step.DigestOf(e); given {
		t.note = step.DigestKeyOf(&after.replica.Log)
		_, known := s.Digests[t.note]
		if t.notes = !known; known {
			t.note = step.DigestKey{}
		}
	}
	return t
}

// leave applies an event's trail to the shared data.
func (ss *Engine) leave(s *scene, n int, e *event.Event, t *trail) {
	if step.Receives(e) {
		ss.queue.Handle(s.Bag, n, t.parked)
	}
	if t.sent != nil {
		m := &step.Sends(e)[0]
		s.Bag[step.IDOf(m)] = t.sent
		if m.Kind == event.FetchSnapshot && m.Response && m.Size > 0 && m.Error == 0 {
			s.Sizes[step.SizeOf{Node: n, Inc: e.Inc, Name: m.Snapshot}] = m.Size
		}
	}
	if t.notes {
		digest, _ := step.DigestOf(e)
		s.Digests[t.note] = step.Noted{Digest: digest, Node: ss.who.IDs[n], Line: ss.queue.Nodes[n].Source.Line()}
	}
}

// merged removes duplicate scenes.
func (ss *Engine) merged(list []*scene) []*scene {
	var kept []*scene
	for _, s := range list {
		if !slices.ContainsFunc(kept, func(o *scene) bool { return ss.sameScene(o, s) }) {
			kept = append(kept, s)
		}
	}
	return kept
}

func (ss *Engine) sameScene(a, b *scene) bool {
	for n := range ss.who.IDs {
		if len(a.nodes[n].list) != len(b.nodes[n].list) {
			return false
		}
	}
	if !a.Same(&b.Shared) {
		return false
	}
	for n := range ss.who.IDs {
		for _, l := range a.nodes[n].list {
			if !slices.ContainsFunc(b.nodes[n].byKey[l.key], func(o *local) bool { return o.covers(l) && l.covers(o) }) {
				return false
			}
		}
	}
	return true
}

// fold continues from a single world, once each node has only one state.
func (ss *Engine) fold() {
	s := ss.list[0]
	if ss.Silent >= 0 || len(ss.list) > 1 || s.size(len(ss.who.IDs)) > len(ss.who.IDs) {
		return
	}
	for n := range ss.who.IDs {
		if len(s.nodes[n].list[0].sent) > 0 {
			return
		}
	}
	ss.Represent()
	for n := range ss.who.IDs {
		for _, id := range s.nodes[n].list[0].used {
			delete(s.Bag, id)
		}
		s.restart(ss.worlds.List[0], n)
	}
}

// Represent builds the world from the states with the fewest hidden steps, and checks the properties in it.
func (ss *Engine) Represent() {
	s := ss.list[0]
	var choice [kraft.MaxReplicas]*local
	for n := range ss.who.IDs {
		choice[n] = slices.MinFunc(s.nodes[n].list, func(a, b *local) int { return int(a.steps - b.steps) })
	}
	if ss.Silent >= 0 && ss.silence.path == nil {
		ss.show(ss.worlds.List[0], s, choice) // the untraced node's steps are not known yet
	} else if ss.replay(ss.worlds.List[0], choice) != 0 {
		ss.Violates = true
	} else {
		ss.show(ss.worlds.List[0], s, choice)
	}
}

// stride applies one event, or some hidden steps, to a world.
func (ss *Engine) stride(w *worlds.World, n int, hidden []step.Hidden, o *step.Outcome) checker.Props {
	if bad := ss.worlds.Walk(w, n, hidden); bad != 0 {
		return bad
	}
	if o == nil {
		return 0
	}
	if o.Crashed != nil {
		if bad := ss.worlds.Move(w, n, kraft.ActionCrash, o.Crashed); bad != 0 {
			return bad
		}
	}
	w.Reached |= o.Reached
	if o.Stutter || worlds.SendsOnly(o.Action) {
		return 0
	}
	return ss.worlds.Move(w, n, o.Action, &o.Replica)
}

// Sent reports whether some scene has the message that node n receives next.
func (ss *Engine) Sent(n int, _ bool) bool {
	want := ss.queue.Nodes[n].Event.Recv
	id := step.IDOf(want)
	from := ss.who.Index(id.Sender())
	for _, s := range ss.list {
		if ss.step.WasSent(s.Bag, want) {
			return true
		}
		if s.Bag[id] != nil || from < 0 || !ss.queue.Unlogged[id] {
			continue
		}
		if from == ss.Silent {
			return true
		}
		for _, l := range s.nodes[from].list {
			if _, is := posted(l.sent, id); is {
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
		senders[ss.who.Index(step.IDOf(ss.queue.Nodes[n].Event.Recv).Sender())] = true
	}
	any := false
	for _, s := range ss.list {
		var found [kraft.MaxReplicas]locals
		for _, n := range waiting {
			id := step.IDOf(ss.queue.Nodes[n].Event.Recv)
			from := ss.who.Index(id.Sender())
			if from < 0 || !ss.queue.Unlogged[id] || !ss.step.Free[from] {
				continue
			}
			to := ss.aimAt(s, from, n)
			for _, l := range s.nodes[from].list {
				if _, is := posted(l.sent, id); !is {
					ss.produceApart(s, from, to, l, found[from].add)
				}
			}
		}
		for n := range ss.who.IDs {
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
