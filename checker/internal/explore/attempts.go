package explore

// This file asks a specification why an action is disabled in a state.

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// Attempter is implemented by specifications that can report why an action is disabled in a state. An interned
// System supports this if it is an Explainer.
type Attempter interface {
	// CanExplain reports whether Attempts is supported.
	CanExplain() bool
	// Unoffered calls Explainer.Unoffered.
	Unoffered(a contract.ActionID) string
	// Attempts calls yield for each instance of an action in s, with the text of the message that the instance
	// would receive.
	Attempts(s State, a contract.ActionID, yield func(process int, message string, at *contract.Attempt))
	// blocked calls yield for each step of s that is disabled only by a limit of the model, with the bit of that
	// limit. It may yield the same pair several times.
	blocked(s State, yield func(limit int, a contract.ActionID))
}

// Names of the conditions that disable a step and are neither guards nor bounds.
const (
	refusedInFlight   = "messages in flight"
	refusedConnection = "connection in use"
)

func (s *interned) CanExplain() bool {
	return s.sys.attempts != nil
}

func (s *interned) Unoffered(a contract.ActionID) string {
	return s.sys.original.(interface {
		Unoffered(contract.ActionID) string
	}).Unoffered(a)
}

func (s *interned) Attempts(state State, a contract.ActionID, yield func(process int, message string, at *contract.Attempt)) {
	t := store.As[Tuple](state)
	s.eachInput(t, func(process int, message uint32) {
		list, text := s.attemptsOf(a, t[process], message), ""
		if message != 0 && len(list) > 0 {
			text = s.describeMessage(message)
		}
		for _, at := range list {
			yield(process, text, s.withStateLimits(t, message, &at))
		}
	})
}

// eachInput calls yield once for each process, with message 0, and then once for each distinct message in flight,
// with its receiver.
func (e *tuples) eachInput(t *Tuple, yield func(process int, message uint32)) {
	for i := range e.size {
		yield(i, 0)
	}
	network := e.network(t)
	for x, m := range network {
		if x == 0 || m != network[x-1] {
			yield(int(e.inFlight.At(m).route.Dst), m)
		}
	}
}

// stepSends holds the routes of a step's messages, and whether the received message stays in flight.
type stepSends struct {
	sends []contract.Route
	keep  bool
}

// sendBlocked reports whether a step cannot send in t, because a connection is in use or too many messages are in
// flight. message is the received message, or 0.
func (e *tuples) sendBlocked(t *Tuple, message uint32, step *stepSends) (busy, full bool) {
	conns := make([]uint16, 0, contract.MaxMessages+2)
	inFlight := 0
	for _, m := range e.network(t) {
		if m == message && !step.keep {
			message = 0 // a second copy of the message stays in flight
			continue
		}
		route := e.inFlight.At(m).route
		conns = append(conns, route.Conn)
		if e.info.CountsInFlight(route) {
			inFlight++
		}
	}
	for _, route := range step.sends {
		if route.Conn != 0 && slices.Contains(conns, route.Conn) {
			return true, false
		}
		conns = append(conns, route.Conn)
		if !route.Immediate && e.info.CountsInFlight(route) {
			inFlight++
		}
	}
	return false, inFlight > e.maxFlight
}

// attemptKey is the cache key for the attempts of one process.
type attemptKey struct {
	action           contract.ActionID
	process, message uint32
}

// cachedAttempt is an attempt with the routes of its messages.
type cachedAttempt struct {
	contract.Attempt
	stepSends
}

// attemptsOf returns the attempts of an action for a process state and a message. It caches the System's results.
func (s *interned) attemptsOf(a contract.ActionID, id, message uint32) []cachedAttempt {
	key := attemptKey{a, id, message}
	if list, ok := s.attemptCache.Load(key); ok {
		return list.([]cachedAttempt)
	}
	var m value
	if message != 0 {
		m = s.messages.clone(message)
	}
	list := []cachedAttempt{}
	s.sys.attempts(a, s.procs.clone(id), m, func(at contract.Attempt) { list = append(list, cachedAttempt{Attempt: at}) })
	s.mu.Lock()
	defer s.mu.Unlock()
	for k := range list {
		at := &list[k]
		if len(at.Refused) > 0 {
			continue
		}
		s.call(systemCall{id: id, message: message, budget: at.Budget})
		for _, e := range s.steps.list {
			if e.instance == at.Instance {
				at.keep = e.keep
				for _, m := range e.sends[:e.sendN] {
					at.sends = append(at.sends, s.sys.route(m))
				}
				break
			}
		}
	}
	s.attemptCache.Store(key, list)
	return list
}

// withStateLimits adds the conditions that depend on the whole state: an exhausted budget and, for an otherwise
// enabled step, a connection in use or too many messages in flight.
func (s *interned) withStateLimits(t *Tuple, message uint32, r *cachedAttempt) *contract.Attempt {
	at := &r.Attempt
	at.Refused = slices.Clip(at.Refused) // append must not modify the cached slice
	if b := at.Budget; b != 0 && t.budget(b) >= s.limits[b] {
		at.Refused = append(at.Refused, contract.Refusal{Name: "budget of " + s.info.Budgets[b].Name, Bound: true})
	}
	if len(at.Refused) > 0 {
		return at
	}
	if busy, full := s.sendBlocked(t, message, &r.stepSends); busy {
		at.Refused = []contract.Refusal{{Name: refusedConnection}}
	} else if full {
		at.Refused = []contract.Refusal{{Name: refusedInFlight, Bound: true}}
	}
	return at
}
