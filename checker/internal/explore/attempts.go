package explore

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// Attempter is implemented by specifications that can report why an action is disabled in a state: those of a
// System that is an Explainer.
type Attempter[S any] interface {
	// CanExplain reports whether Attempts works.
	CanExplain() bool
	// Unoffered is Explainer.Unoffered.
	Unoffered(a contract.ActionID) string
	// Attempts calls yield for each instance of an action in s, with the text of the
	// message that it would take.
	Attempts(s *S, a contract.ActionID, yield func(process int, message string, at *contract.Attempt))
	// cuts calls yield for each step of s that nothing but a limit of the model keeps from
	// being taken, with the bit of that limit. The same pair may come several times.
	cuts(s *S, yield func(limit int, a contract.ActionID))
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

func (s *interned) Attempts(t *Tuple, a contract.ActionID, yield func(process int, message string, at *contract.Attempt)) {
	s.offers(t, func(process int, message uint32) {
		list, text := s.attemptsOf(a, t[process], message), ""
		if message != 0 && len(list) > 0 {
			text = s.describeMessage(message)
		}
		for _, at := range list {
			yield(process, text, s.limited(t, message, &at))
		}
	})
}

// offers calls yield for each process by itself, with message 0, and then with each distinct
// message that is in flight to it.
func (e *tuples) offers(t *Tuple, yield func(process int, message uint32)) {
	for i := range e.size {
		yield(i, 0)
	}
	for x := e.net; x < tupleGhost && t[x] != 0; x++ {
		if x == e.net || t[x] != t[x-1] {
			yield(int(e.inFlight.At(t[x]).route.Dst), t[x])
		}
	}
}

// sending holds the routes of a step's messages, and whether its received message stays in flight.
type sending struct {
	sends []contract.Route
	keep  bool
}

// hinders returns the condition that keeps a step from sending in t: a connection in use, or too many messages in
// flight. message is the received message, or 0.
func (e *tuples) hinders(t *Tuple, message uint32, step *sending) (busy, full bool) {
	conns := make([]uint16, 0, contract.MaxMessages+2)
	for _, m := range e.network(t) {
		if m == message && !step.keep {
			message = 0 // a second copy stays
		} else {
			conns = append(conns, e.inFlight.At(m).route.Conn)
		}
	}
	flying := len(conns)
	for _, way := range step.sends {
		if way.Conn != 0 && slices.Contains(conns, way.Conn) {
			return true, false
		}
		if conns = append(conns, way.Conn); !way.Immediate {
			flying++
		}
	}
	return false, flying > e.maxFlight
}

// attemptKey is the cache key for the attempts of one process.
type attemptKey struct {
	action           contract.ActionID
	process, message uint32
}

// remembered is a cached attempt with the routes of its messages.
type remembered struct {
	contract.Attempt
	sending
}

// attemptsOf asks the System once for each process and message.
func (s *interned) attemptsOf(a contract.ActionID, id, message uint32) []remembered {
	key := attemptKey{a, id, message}
	if list, ok := s.tried.Load(key); ok {
		return list.([]remembered)
	}
	var m value
	if message != 0 {
		m = s.messages.clone(message)
	}
	list := []remembered{}
	s.sys.attempts(a, s.procs.clone(id), m, func(at contract.Attempt) { list = append(list, remembered{Attempt: at}) })
	s.mu.Lock()
	defer s.mu.Unlock()
	for k := range list {
		at := &list[k]
		if len(at.Refused) > 0 {
			continue
		}
		s.call(question{id: id, message: message, budget: at.Budget})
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
	s.tried.Store(key, list)
	return list
}

// limited adds the conditions that depend on the whole state: a used-up budget and, for an otherwise enabled step,
// a connection in use or too many messages in flight.
func (s *interned) limited(t *Tuple, message uint32, r *remembered) *contract.Attempt {
	at := &r.Attempt
	at.Refused = slices.Clip(at.Refused) // which the memo keeps
	if b := at.Budget; b != 0 && t.budget(b) >= s.limits[b] {
		at.Refused = append(at.Refused, contract.Refusal{Name: "budget of " + s.info.Budgets[b].Name, Bound: true})
	}
	if len(at.Refused) > 0 {
		return at
	}
	if busy, full := s.hinders(t, message, &r.sending); busy {
		at.Refused = []contract.Refusal{{Name: refusedConnection}}
	} else if full {
		at.Refused = []contract.Refusal{{Name: refusedInFlight, Bound: true}}
	}
	return at
}
