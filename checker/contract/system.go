package contract

// MaxProcesses and MaxMessages bound a System. With seven processes, five messages fit.
const (
	MaxProcesses = 7
	MaxMessages  = 6
)

// System is a specification of processes that exchange messages. R is the state
// of one process, M a message, G the ghosts: history that properties need and no
// action may see. All three are fixed-size values whose bytes are their
// canonical encoding.
//
// Messages in flight are a bag without order. Two equal messages give the steps
// of one. A send beyond Info.MaxInFlight is not enabled, which counts as met
// bound; one on a connection in use is not enabled, which counts as nothing.
//
// Steps are local: a process's steps depend only on its own state and at most one message. The engine therefore
// computes them once for each distinct process state, and for each distinct pair of process state and message, and
// caches them. It calls these methods under a lock, except Observe, CheckOne, CheckPair, Route and the describing
// methods, which must be safe for concurrent use.
type System[R, M, G comparable] interface {
	Info() *Info
	// Init calls yield for each initial state; processes in the order of
	// Info.Processes.
	Init(yield func(processes []R, network []M, ghost G))
	// Local gives every enabled step of r that takes no message and costs the
	// given budget. It is asked only for budgets that the state still has.
	Local(r *R, b Budget, out *Steps[R, M])
	// Deliver gives every enabled way of r to handle m, which is addressed to it.
	Deliver(r *R, m *M, out *Steps[R, M])
	// Network lists the environment's steps for a message in flight: loss, duplication, a closed connection. It is
	// called once for each message; the engine omits the steps whose budget is used up. Such steps are reported
	// with process -1.
	Network(m *M, out *Fates[M])
	// Route returns the route of m.
	Route(m *M) Route
	// Observe brings the ghosts up to date after a step of process v.Actor whose
	// Step.Observe is set, and returns properties that the step violates.
	Observe(g *G, v *View[R]) Props
	// CheckOne and CheckPair return the invariants violated by one process
	// under the ghosts, and by two processes (a before b in order).
	CheckOne(r *R, g *G) Props
	CheckPair(a, b *R) Props
	// DescribeProcess, DescribeMessage and DescribeGhost are for readers.
	DescribeProcess(r *R) []Field
	DescribeMessage(m *M) string
	DescribeGhost(g *G) []Field
	// Env returns the names that a predicate of Find may use.
	Env(processes []*R, network []*M, g *G) map[string]any
}

// Outliner is implemented by a System whose Observe, CheckOne and CheckPair read only parts of a process. Outline
// returns r with all other parts zero, and those methods receive that. Their results are cached by outline, so
// fewer outlines mean more cache hits.
type Outliner[R any] interface {
	Outline(r *R, of Sight) R
}

// Sight identifies the method that reads a process, and so the parts that its outline needs.
type Sight uint8

const (
	// SightActing is Observe's view of the acting process, before and after the step.
	SightActing Sight = iota
	// SightWatched is Observe's view of the other processes.
	SightWatched
	// SightChecked is the view of CheckOne and CheckPair.
	SightChecked
	NumSights
)

// Perm is a permutation: it renames i to p[i]. The numbers denote processes and, from len(Info.Processes) on, other
// interchangeable things such as values.
type Perm []uint8

// Symmetric is implemented by a System with interchangeable processes or values, so that only one of the states
// that differ by a renaming needs to be explored. PermuteProcess and the other methods rename every identity in a
// value. They must form a group action and commute with every step; package checkertest tests that.
type Symmetric[R, M, G any] interface {
	// Interchangeable returns disjoint groups of numbers that are interchangeable in this model. It may return
	// none.
	Interchangeable() [][]uint8
	PermuteProcess(p Perm, r *R) R
	PermuteMessage(p Perm, m *M) M
	PermuteGhost(p Perm, g *G) G
}

// SymmetricSpec is implemented by a plain specification in which names may be
// exchanged.
type SymmetricSpec[S any] interface {
	// Canonical replaces s by one state of its orbit, the same for all of them:
	// those that differ from s in names only.
	Canonical(s *S)
}

// Step is the effect of one enabled instance: the new process state and the messages sent.
type Step[R, M any] struct {
	Instance Instance
	Next     R
	Sends    [2]M
	SendN    uint8
	// Keep leaves the delivered message in flight, with its connection in use.
	Keep bool
	// Observe asks for System.Observe after this step.
	Observe bool
	// Violated has the Always properties that the step breaks, Reached the
	// Sometimes properties that it reaches.
	Violated, Reached Props
}

// Steps collects the enabled steps of one process.
type Steps[R, M any] struct {
	List []Step[R, M]
	// Bounded has bit i set if Bound i kept a step from being listed.
	Bounded uint32
}

// Add appends a zero step and returns it to be filled.
func (s *Steps[R, M]) Add() *Step[R, M] {
	s.List = append(s.List, Step[R, M]{})
	return &s.List[len(s.List)-1]
}

// Stopped records that bound b kept a step from being listed.
func (s *Steps[R, M]) Stopped(b Bound) { s.Bounded |= 1 << b }

// Fate is one thing the environment may do to a message: replace it by N others
// (0: it is lost), at the cost of a budget.
type Fate[M any] struct {
	Instance Instance
	Budget   Budget
	Becomes  [2]M
	N        uint8
}

// Fates collects the environment's steps for a message in flight.
type Fates[M any] struct{ List []Fate[M] }

// Route is the way of a message. Two messages with the same Conn, unless it is
// 0, are never in flight at once: a step that would send the second is not
// enabled. An Immediate message is delivered, and its answer if that is
// Immediate too, in the very step that sends it; every answer of the handler is
// followed, and so is the loss of the answer. It takes no room in flight, but its
// connection must be free. A handler's Keep means nothing for it.
type Route struct {
	Dst       uint8
	Conn      uint16
	Immediate bool
}

// Attempt is an instance of an action for a process, with the conditions that disable it.
type Attempt struct {
	Instance Instance
	Budget   Budget
	// Refused are the conditions that fail: the first that is asked, then, that one
	// granted, the next, and so on. None fails of a step that is enabled.
	Refused []Refusal
}

// Refusal is a condition that fails.
type Refusal struct {
	Name string `json:"name"`
	// Bound marks a limit of the model, as opposed to a guard of the protocol.
	Bound bool `json:"bound,omitempty"`
	// Lesser marks a guard whose failure is rarely informative, such as a test of a process's identity or of a
	// parameter's range.
	Lesser bool `json:"lesser,omitempty"`
}

// Explainer is implemented by a System whose actions have named guards. Its methods
// must be safe for concurrent use.
type Explainer[R, M any] interface {
	// Attempts calls yield for each instance of an action with which the model offers
	// it to r, enabled or not: by itself if m is nil, else as the handler of m, which
	// is addressed to r.
	Attempts(a ActionID, r *R, m *M, yield func(Attempt))
	// Unoffered returns the reason why the model never offers an action, or "" if it may.
	Unoffered(a ActionID) string
}

// Accuser is implemented by a System that can name the failing part of a violated property and the processes
// involved. It is called for the last step of a counterexample, from old and before to now and after. For an
// initial state, both pairs are equal.
type Accuser[R, G any] interface {
	Because(property int, old, now []*R, before, after *G) []string
}

// ClauseNamer is implemented by a System in which one property bit stands for several
// clauses. ViolatedClause returns the name and description of the clause that the last step of a
// counterexample violates, or empty strings to report the property itself.
type ClauseNamer[R any] interface {
	ViolatedClause(property int, old, now []*R) (name, doc string)
}

// Narrator is implemented by a System that can describe a step from old to now in one plain line, for a reader who
// does not know the specification. The parts are the step itself and, if it performs an exchange, the handling of
// each message. If the sentence is empty, the step's name is shown. An initial state has no parts, and may have an
// empty sentence.
type Narrator[R, M any] interface {
	Narrate(old, now []*R, parts []Part[M]) string
}

// Part is the action of one process, or of the environment (-1), within a step.
type Part[M any] struct {
	Process  int
	Instance Instance
	Message  *M // that it takes; nil if none
	Sends    []*M
	// Lost reports that the part consists only of the loss of the message.
	Lost bool
}

// View is a global state, for observers.
type View[R any] struct {
	P     [MaxProcesses]*R
	N     int
	Actor int
	Old   *R // the actor before the step
}

// After is the permutation that does p and then q.
func (q Perm) After(p Perm) Perm {
	both := make(Perm, len(p))
	for i := range p {
		both[i] = q[p[i]]
	}
	return both
}
