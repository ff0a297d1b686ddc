package explore

// This file counts the states in which a limit of the model blocks each action, for the report of a verdict's scope.

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// blockedAction is an action and the limit that blocks it.
type blockedAction struct {
	limit  uint8
	action contract.ActionID
}

// blockedTally counts the states in which each limit blocks each action. Each worker has its own tally.
type blockedTally struct {
	of     Attempter
	states map[blockedAction]uint64
	now    []blockedAction // the blocked actions of the current state
}

func newBlockedTally(spec *Erased) *blockedTally {
	of, ok := spec.Original.(Attempter)
	if !ok || !of.CanExplain() {
		return nil
	}
	return &blockedTally{of: of, states: map[blockedAction]uint64{}}
}

func (t *blockedTally) add(s State) {
	t.now = t.now[:0]
	t.of.blocked(s, func(limit int, a contract.ActionID) {
		if c := (blockedAction{uint8(limit), a}); !slices.Contains(t.now, c) {
			t.now = append(t.now, c)
			t.states[c]++
		}
	})
}

// blockable is a step of a process or of the network that a limit may block. All its guards hold, and at most one
// bound disables it.
type blockable struct {
	action contract.ActionID
	bound  int // the bound that disables the step, or -1
	budget contract.Budget
	stepSends
}

// blockableKey is the cache key for blockable steps: a process and a message, or only a message for network steps.
type blockableKey struct{ process, message uint32 }

func (s *interned) blocked(state State, yield func(limit int, a contract.ActionID)) {
	t := store.As[Tuple](state)
	s.eachInput(t, func(process int, message uint32) {
		s.reportBlocked(t, s.blockableSteps(t[process], message), message, yield)
		if message != 0 {
			s.reportBlocked(t, s.blockableNetworkSteps(message), message, yield)
		}
	})
}

// reportBlocked calls yield for each step in list that a limit blocks in t. message is the received message, or 0.
func (s *interned) reportBlocked(t *Tuple, list []blockable, message uint32, yield func(limit int, a contract.ActionID)) {
	for k := range list {
		c := &list[k]
		switch spent := c.budget != 0 && t.budget(c.budget) >= s.limits[c.budget]; {
		case spent && c.bound >= 0: // two limits block the step
		case spent:
			yield(BudgetBit+int(c.budget), c.action)
		case c.bound >= 0:
			yield(c.bound, c.action)
		default:
			if _, full := s.sendBlocked(t, message, &c.stepSends); full {
				yield(InFlightBit, c.action)
			}
		}
	}
}

// blockableSteps returns the blockable steps of a process state for a message. It caches the result.
func (s *interned) blockableSteps(process, message uint32) []blockable {
	key := blockableKey{process, message}
	if list, ok := s.blockableCache.Load(key); ok {
		return list.([]blockable)
	}
	list := []blockable{}
	for a := range s.info.Actions {
		for _, at := range s.attemptsOf(contract.ActionID(a), process, message) {
			c := blockable{action: contract.ActionID(a), bound: -1, budget: at.Budget, stepSends: at.stepSends}
			if len(at.Refused) > 0 {
				c.bound = slices.Index(s.info.Bounds, at.Refused[0].Name)
				if c.bound < 0 || len(at.Refused) > 1 {
					continue
				}
			}
			list = s.addBlockable(list, c)
		}
	}
	s.blockableCache.Store(key, list)
	return list
}

// blockableNetworkSteps is like blockableSteps, for the network's steps on a message.
func (s *interned) blockableNetworkSteps(message uint32) []blockable {
	key := blockableKey{message: message}
	if list, ok := s.blockableCache.Load(key); ok {
		return list.([]blockable)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	list := []blockable{}
	s.sys.networkSteps(s.messages.At(message), func(i contract.Instance, b contract.Budget, becomes []value) {
		c := blockable{action: i.Action, bound: -1, budget: b}
		for _, m := range becomes {
			route := s.sys.route(m)
			route.Immediate = false // messages that the network creates are never immediate
			c.sends = append(c.sends, route)
		}
		list = s.addBlockable(list, c)
	})
	s.blockableCache.Store(key, list)
	return list
}

// addBlockable appends c to list, unless no limit can block c or the model's budget for c is 0.
func (s *interned) addBlockable(list []blockable, c blockable) []blockable {
	if c.budget != 0 && s.limits[c.budget] == 0 || c.budget == 0 && c.bound < 0 && len(c.sends) == 0 {
		return list
	}
	return append(list, c)
}
