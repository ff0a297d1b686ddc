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
// Steps are local: what a process may do depends on its own state and at most
// one message, so the engine asks once for each distinct process state, and for
// each distinct pair of process state and message, and remembers the answer. The
// engine calls these methods under a lock, except Observe, CheckOne, CheckPair,
// Route and the describing ones, which must be safe for concurrent use.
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
	// Network gives what the environment may do to a message in flight: loss,
	// duplication, a closed connection. It is asked once for each message; the
	// engine leaves out what a used-up budget forbids. Such steps are reported
	// with process -1.
	Network(m *M, out *Fates[M])
	// Route says where m goes.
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
	// Env is what a predicate of Find may refer to.
	Env(processes []*R, network []*M, g *G) map[string]any
}

// Outliner is implemented by a System whose Observe, CheckOne and CheckPair look
// only at parts of processes. Outline gives r with everything else zero, and they
// are shown that. What they find is remembered, the more often the fewer outlines.
type Outliner[R any] interface {
	Outline(r *R, of Sight) R
}

// Sight says who looks at a process, and so how much of it must show.
type Sight uint8

const (
	// SightActing is what Observe sees of the process that acts, before and after.
	SightActing Sight = iota
	// SightWatched is what Observe sees of the others.
	SightWatched
	// SightChecked is what CheckOne and CheckPair see.
	SightChecked
	NumSights
)

// Perm says where numbers go: p[i] is what i is called afterwards. The numbers are
// those of processes, and from len(Info.Processes) on of whatever else a
// specification may exchange, such as values.
type Perm []uint8

// Symmetric is implemented by a System in which processes, or values, are
// interchangeable, so that of states that differ in names only one need be
// explored. PermuteProcess and the others rename whatever is named in a value; they
// must be a group action, and commute with every step. package checkertest has
// the test.
type Symmetric[R, M, G any] interface {
	// Interchangeable gives groups of numbers that may be exchanged in this very
	// model, no number in two of them. None is an answer: nothing may be.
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

// Step is what one enabled instance does: the process after it, what it sends.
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

// Fates collects what may happen to a message in flight.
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

// Attempt is an instance of an action that a process might take, and what keeps it
// from taking it.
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
	// Bound says that it is a limit of the model and not a guard of the protocol.
	Bound bool `json:"bound,omitempty"`
	// Lesser says that it is seldom news that it fails: it asks who a process is, or
	// what a parameter is for.
	Lesser bool `json:"lesser,omitempty"`
}

// Explainer is implemented by a System whose actions have named guards. Its methods
// must be safe for concurrent use.
type Explainer[R, M any] interface {
	// Attempts calls yield for each instance of an action with which the model offers
	// it to r, enabled or not: by itself if m is nil, else as the handler of m, which
	// is addressed to r.
	Attempts(a ActionID, r *R, m *M, yield func(Attempt))
	// Unoffered says why the model offers nobody an action; empty if it may.
	Unoffered(a ActionID) string
}

// Accuser is implemented by a System that can say which part of a violated property
// fails, and of whom: after the last step of a counterexample, which led from old and
// before to now and after, or, for an initial state, with both the same.
type Accuser[R, G any] interface {
	Because(property int, old, now []*R, before, after *G) []string
}

// ClauseNamer is implemented by a System in which one property bit stands for several
// clauses. ViolatedClause returns the name and description of the clause that the last step of a
// counterexample violates, or empty strings to report the property itself.
type ClauseNamer[R any] interface {
	ViolatedClause(property int, old, now []*R) (name, doc string)
}

// Narrator is implemented by a System that can say in plain words what a step did: in one
// line, for somebody who does not know the specification. The step led from old to now. Its
// parts are the step itself and then, if it carries out an exchange, what became of each
// message. Of a step with an empty sentence a reader sees the name. An initial state has no
// parts; its sentence is empty if it goes without saying.
type Narrator[R, M any] interface {
	Narrate(old, now []*R, parts []Part[M]) string
}

// Part is what one process, or the environment (-1), does in a step.
type Part[M any] struct {
	Process  int
	Instance Instance
	Message  *M // that it takes; nil if none
	Sends    []*M
	// Lost says that the message was lost, and that this is all.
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
