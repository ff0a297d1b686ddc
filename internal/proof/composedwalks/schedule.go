package composedwalks

import (
	"math/rand/v2"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	composedsystem "github.com/quorate/quorate/spec/composed/system"
	"github.com/quorate/quorate/spec/kraft"
)

const (
	// turns is the length of a walk. A turn has at most one local step, and the exchange that it begins.
	turns = 700
	// lateRate is the chance that a message is not handled at once, and also that a turn handles such a message.
	lateRate = 0.04
	// pauseRate is the chance that a turn changes which process is paused, and so falls behind.
	pauseRate = 0.015
)

// rate is the chance that a turn tries an action which has a budget in a model.
type rate struct {
	action kraft.ActionID
	chance float64
}

// schedule chooses the events of a walk.
type schedule struct {
	*cluster
	model  *composedsystem.Model
	random *rand.Rand
	rates  []rate
	events []event
	// impatience is the chance that a timer fires although there is a leader.
	impatience float64
	// promptness is the weight of a controller's steps. If it is low, the leader changes between them.
	promptness float64
	paused     int   // a process, or any other number
	late       []int // the events whose messages may still arrive, also repeatedly
}

func newSchedule(c *cluster, m *composedsystem.Model, r *rand.Rand) *schedule {
	s := &schedule{cluster: c, model: m, random: r, paused: -1, impatience: pick(r, 0.002, 0.02), promptness: pick(r, 1, 1, 0.05)}
	s.rates = []rate{
		{kraft.ActionAppend, pick(r, 0.005, 0.02)},
		{kraft.ActionCrash, pick(r, 0.003, 0.015)},
		{kraft.ActionTakeSnapshot, pick(r, 0.01, 0.08)},
	}
	if m.Losses > 0 {
		s.rates = append(s.rates, rate{kraft.ActionLoseRecords, 0.005})
	}
	if m.Reads > 0 {
		s.rates = append(s.rates, rate{kraft.ActionStartRead, 0.01})
	}
	if m.Dynamic() {
		s.rates = append(s.rates, rate{kraft.ActionAddVoter, 0.1}, rate{kraft.ActionRemoveVoter, pick(r, 0.002, 0.01)})
	}
	return s
}

func (s *schedule) chance(p float64) bool { return s.random.Float64() < p }

func (s *schedule) run() {
	for turn := 0; turn < turns && !s.Violated.Any(); turn++ {
		if s.chance(pauseRate) {
			s.paused = s.random.IntN(2 * s.model.Size())
		}
		if len(s.late) > 0 && s.chance(lateRate) {
			s.deliver(pick(s.random, s.late...))
			continue
		}
		process := s.random.IntN(s.model.Size())
		s.try(event{process: process, budget: s.budgetFor(s.Processes[process])})
	}
}

func (s *schedule) budgetFor(p *composed.Process) contract.Budget {
	hasRoom := p.Held[len(p.Held)-1].End == 0
	for _, r := range s.rates {
		if s.chance(r.chance) && (r.action != kraft.ActionTakeSnapshot || hasRoom) {
			counter, _ := s.model.Counter(r.action) // each of these has a counter of its own
			return counter
		}
	}
	return 0
}

func (s *schedule) deliver(cause int) { s.try(event{process: s.receiver(s.Sent[cause]), cause: cause}) }

// try completes an event with one of the offered steps, takes it, and passes its message on.
func (s *schedule) try(e event) {
	if e.process == s.paused || s.Violated.Any() {
		return
	}
	list := s.offered(&e)
	i := s.choose(list, s.Processes[e.process])
	if i < 0 {
		return
	}
	e.id, e.instance, e.variant = len(s.events)+1, list[i].Instance, variantOf(list, i)
	s.events = append(s.events, e)
	s.take(&e, &list[i])
	switch m := s.Sent[e.id]; {
	case m == nil:
	case !s.chance(lateRate):
		s.deliver(e.id)
	case !s.sys.Route(m).Immediate:
		s.late = append(s.late, e.id)
	}
}

// choose returns the index of a step by weight. If the weights add up to less than 1, it may return -1.
func (s *schedule) choose(list []step, p *composed.Process) int {
	chosen, total := -1, 0.0
	for i := range list {
		w := s.weight(&list[i], p)
		total += w
		if w > 0 && s.chance(w/total) {
			chosen = i
		}
	}
	if !s.chance(total) {
		return -1
	}
	return chosen
}

// weight makes the steps rare that undo progress, or that would end the wait for an id too soon.
func (s *schedule) weight(offer *step, p *composed.Process) float64 {
	if offer.Next.Log.End() > maxRecords {
		return 0
	}
	switch composed.Action(offer.Instance.Action) {
	case composed.Action(kraft.ActionBecomeCandidate):
		if p.Role == kraft.Prospective {
			return 1
		}
		return s.timerWeight()
	case composed.Action(kraft.ActionBecomeProspective):
		return s.timerWeight()
	case composed.Action(kraft.ActionAbandonSnapshot), composed.Disconnect, composed.SetAside:
		return 0.1
	case composed.Action(kraft.ActionAbandonPreVote):
		return 0.3
	case composed.StepDown, composed.Activate, composed.AppendChunk:
		return s.promptness
	case composed.UpgradeFeatures:
		return 0.03
	case composed.Format:
		if p.Node.Stage == clusterid.Unknown {
			return 0.01
		}
	}
	return 1
}

// timerWeight returns the weight of an election timer, which fires sooner if the latest epoch has no leader.
func (s *schedule) timerWeight() float64 {
	var latest, led kraft.Epoch
	for i := range s.model.Size() {
		p := s.Processes[i]
		latest = max(latest, p.Election.Epoch)
		if p.Role == kraft.Leader && i != s.paused {
			led = max(led, p.Election.Epoch)
		}
	}
	if led > 0 && led == latest {
		return s.impatience
	}
	return 0.1
}
