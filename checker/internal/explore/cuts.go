package explore

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// cutting is an action that a limit keeps from being taken.
type cutting struct {
	limit  uint8
	action contract.ActionID
}

// cutTally counts, for each limit and action, in how many states it is cut. Each worker
// has one.
type cutTally[S any] struct {
	of     Attempter[S]
	states map[cutting]uint64
	now    []cutting // of the state that is looked at
}

func newCutTally[S any](spec Spec[S]) *cutTally[S] {
	of, ok := spec.(Attempter[S])
	if !ok || !of.CanExplain() {
		return nil
	}
	return &cutTally[S]{of: of, states: map[cutting]uint64{}}
}

func (t *cutTally[S]) add(s *S) {
	t.now = t.now[:0]
	t.of.cuts(s, func(limit int, a contract.ActionID) {
		if c := (cutting{uint8(limit), a}); !slices.Contains(t.now, c) {
			t.now = append(t.now, c)
			t.states[c]++
		}
	})
}

// cuttable is a step of one process, or of the network, that is enabled but for at most
// one bound, and so may be cut.
type cuttable struct {
	action contract.ActionID
	bound  int // that refuses it; -1: none does
	budget contract.Budget
	sending
}

// cutKey is the cache key for cuttable steps: a process and a message, or only the message for the network.
type cutKey struct{ process, message uint32 }

func (s *interned) cuts(t *Tuple, yield func(limit int, a contract.ActionID)) {
	s.offers(t, func(process int, message uint32) {
		s.cutSome(t, s.cuttableBy(t[process], message), message, yield)
		if message != 0 {
			s.cutSome(t, s.cuttableFates(message), message, yield)
		}
	})
}

// cutSome reports the steps of a list that a limit cuts in t. message is the received message, or 0.
func (s *interned) cutSome(t *Tuple, list []cuttable, message uint32, yield func(limit int, a contract.ActionID)) {
	for k := range list {
		c := &list[k]
		switch spent := c.budget != 0 && t.budget(c.budget) >= s.limits[c.budget]; {
		case spent && c.bound >= 0: // two limits refuse it
		case spent:
			yield(BudgetBit+int(c.budget), c.action)
		case c.bound >= 0:
			yield(c.bound, c.action)
		default:
			if _, full := s.hinders(t, message, &c.sending); full {
				yield(InFlightBit, c.action)
			}
		}
	}
}

// cuttableBy asks the System once for each process and message.
func (s *interned) cuttableBy(process, message uint32) []cuttable {
	key := cutKey{process, message}
	if list, ok := s.cut.Load(key); ok {
		return list.([]cuttable)
	}
	list := []cuttable{}
	for a := range s.info.Actions {
		for _, at := range s.attemptsOf(contract.ActionID(a), process, message) {
			c := cuttable{action: contract.ActionID(a), bound: -1, budget: at.Budget, sending: at.sending}
			if len(at.Refused) > 0 {
				if c.bound = slices.Index(s.info.Bounds, at.Refused[0].Name); c.bound < 0 || len(at.Refused) > 1 {
					continue
				}
			}
			list = s.addCuttable(list, c)
		}
	}
	s.cut.Store(key, list)
	return list
}

// cuttableFates does the same for the environment's steps on a message.
func (s *interned) cuttableFates(message uint32) []cuttable {
	key := cutKey{message: message}
	if list, ok := s.cut.Load(key); ok {
		return list.([]cuttable)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	list := []cuttable{}
	s.sys.fates(s.messages.At(message), func(i contract.Instance, b contract.Budget, becomes []value) {
		c := cuttable{action: i.Action, bound: -1, budget: b}
		for _, m := range becomes {
			route := s.sys.route(m)
			route.Immediate = false // a message that the environment creates is in flight
			c.sends = append(c.sends, route)
		}
		list = s.addCuttable(list, c)
	})
	s.cut.Store(key, list)
	return list
}

// addCuttable skips steps that no limit can cut, and steps for which the model has no budget.
func (s *interned) addCuttable(list []cuttable, c cuttable) []cuttable {
	if c.budget != 0 && s.limits[c.budget] == 0 || c.budget == 0 && c.bound < 0 && len(c.sends) == 0 {
		return list
	}
	return append(list, c)
}
