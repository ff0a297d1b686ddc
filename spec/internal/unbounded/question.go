package unbounded

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/walks"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/catalogue"
	"github.com/quorate/quorate/spec/kraft/system"
	"github.com/quorate/quorate/spec/kraft/wording"
)

// This file matches the events of a walk with a question of quorate find.

// namesOfWalks returns a model with the most replicas that a walk has. Its first steps show most fields of a replica.
func namesOfWalks() checker.Runnable {
	m := &system.Model{
		Name: "unbounded", Voters: maxVoters, Observers: maxObservers, Epochs: 2, InFlight: 1, Formed: true, Immediate: system.AllKinds,
		Queue: true, Records: 1, Reads: 1, Snapshots: 1, Removes: 1, Losses: 1,
	}
	m.EnableKIPs(1, func() kraft.Set { return kraft.All(m.Size()) })
	return catalogue.Subject(system.NewSystem(m, system.Variant{})).Runnable
}

// omitExtensions turns off the extensions that the words of a question do not mention.
func (s *schedule) omitExtensions(words []string) {
	s.model.OmitExtensions(words)
	if s.model.Reads == 0 {
		s.read = 0
	}
	if s.model.Losses == 0 {
		s.damage = 0
	}
}

// answer notes in a walk whether its events match the question, and describes them if the options ask for that.
func answer(walk *module.Walk, sys *system.System, events []event, o module.WalkOptions) {
	matching, err := match(sys, events, o.Question)
	if walk.Found, walk.Unasked = matching != nil, err; !walk.Found {
		return
	}
	walk.Steps = len(matching)
	if !o.Describe {
		return
	}
	matching = walks.Shorten(matching, func(fewer []event) []event {
		still, _ := match(sys, fewer, o.Question) // an error is no match
		return still
	})
	describe(walk, sys, matching, false)
}

// match returns the enabled events up to the first state in which they match a question, or nil. The messages in flight depend on
// later events, so it repeats that until the result matches by itself.
func match(sys *system.System, events []event, q *ask.Question) (taken []event, err error) {
	for {
		if panicked := walks.Guarded(func() { taken, err = matchOnce(sys, events, q) }); panicked != nil {
			return nil, panicked
		}
		if taken == nil || len(taken) == len(events) {
			return taken, err
		}
		events = taken
	}
}

func matchOnce(sys *system.System, events []event, q *ask.Question) ([]event, error) {
	c, m := newCluster(sys, contract.PropSet{}), q.Begin()
	var net *network
	if slices.Contains(q.Words, "messages") {
		net = newNetwork(events)
	}
	err := m.Next(ask.Moment{Env: sys.Env(c.cut.Replicas, nil, &c.monitor.Ghost)})
	taken := []event{}
	for i := 0; i < len(events) && err == nil && m.Possible() && !m.Found(); i++ {
		e, history := &events[i], c.monitor.Ghost
		if !c.Apply(e) {
			continue
		}
		taken = append(taken, *e)
		err = m.Next(ask.Moment{
			Env: sys.Env(c.cut.Replicas, net.after(c, e), &c.monitor.Ghost), Action: e.action.String(), Process: e.who.String(),
			Changes: func() []report.Change {
				return report.Changes(c.fieldsOf(c.last.Old, &history), c.fieldsOf(c.last.Now, &c.monitor.Ghost))
			},
		})
	}
	if err != nil || !m.Found() {
		return nil, err
	}
	return taken, nil
}

// fieldsOf describes one replica and a history.
func (c *cluster) fieldsOf(r *kraft.Replica, g *kraft.Ghost) (list []contract.Field) {
	for _, f := range wording.Describe(r) {
		list = append(list, contract.Field{Path: r.ID.String() + "." + f.Path, Value: f.Value})
	}
	for _, f := range c.sys.DescribeGhost(g) {
		list = append(list, contract.Field{Path: "ghost." + f.Path, Value: f.Value})
	}
	return list
}

// network has the messages in flight during a list of events. One that is handled is in flight until its last handling. Any other is
// lost when its sender next sends to the same replica.
type network struct {
	// lastHandling has the id of that event, and inFlight the message, by the id of the event that has sent it.
	lastHandling map[int]int
	inFlight     map[int]*kraft.Msg
}

func newNetwork(events []event) *network {
	return &network{lastHandling: walks.LastHandlings(events), inFlight: map[int]*kraft.Msg{}}
}

// after returns the messages after an event that a cluster has just applied. A nil network has none.
func (n *network) after(c *cluster, e *event) (messages []*kraft.Msg) {
	if n == nil {
		return nil
	}
	if n.lastHandling[e.cause] == e.id {
		delete(n.inFlight, e.cause)
	}
	if sent := c.Sent[e.id]; sent != nil {
		maps.DeleteFunc(n.inFlight, func(id int, m *kraft.Msg) bool {
			return m.Src == sent.Src && m.Dst == sent.Dst && n.lastHandling[id] < e.id
		})
		n.inFlight[e.id] = sent
	}
	for _, id := range slices.Sorted(maps.Keys(n.inFlight)) {
		messages = append(messages, n.inFlight[id])
	}
	return messages
}
