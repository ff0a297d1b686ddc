package contract

// MaxProcesses and MaxMessages bound a System. With seven processes, five messages fit. [Info.AnyInFlight] allows more.
const (
	MaxProcesses = 7
	MaxMessages  = 6
)

// System is a specification of processes that exchange messages. R is the state of one process and M is a message.
// G holds the ghosts: history variables that properties may read but actions may not. All three are fixed-size
// values whose bytes are their canonical encoding.
//
// Messages in flight form an unordered multiset, and equal messages yield the same steps only once. A send beyond
// Info.MaxInFlight is disabled and counts as reaching a bound. A send on a connection that is in use is also
// disabled, but is not counted.
//
// Steps are local: a process's steps depend only on its own state and at most one message. The engine therefore
// computes them once for each distinct process state, and for each distinct pair of process state and message, and
// caches them. It calls these methods under a lock, except Observe, CheckOne, CheckPair, Route and the describing
// methods, which must be safe for concurrent use.
type System[R, M, G comparable] interface {
	Info() *Info
	// Init calls yield for each initial state, with the processes in the order of Info.Processes.
	Init(yield func(processes []R, network []M, ghost G))
	// Local adds to out every enabled step of r that receives no message and costs budget b. It is called only for
	// budgets that are not used up.
	Local(r *R, b Budget, out *Steps[R, M])
	// Deliver adds to out every enabled step in which r handles m, a message addressed to r.
	Deliver(r *R, m *M, out *Steps[R, M])
	// Network lists the environment's steps for a message in flight: loss, duplication, a closed connection. It is
	// called once for each message; the engine omits the steps whose budget is used up. Such steps are reported
	// with process -1.
	Network(m *M, out *Fates[M])
	// Route returns the route of m.
	Route(m *M) Route
	// Observe updates the ghosts after a step of process v.Actor whose Step.Observe is set, and returns the
	// properties that the step violates.
	Observe(g *G, v *View[R]) Props
	// CheckOne and CheckPair return the invariants violated by one process
	// under the ghosts, and by two processes (a before b in order).
	CheckOne(r *R, g *G) Props
	CheckPair(a, b *R) Props
	// DescribeProcess, DescribeMessage and DescribeGhost format values for display.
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
	// Canonical replaces s by the representative of its orbit, the set of states that differ from s only by a
	// renaming. All states of an orbit must yield the same representative.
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
	// Observe requests a call of System.Observe after this step.
	Observe bool
	// Violated has the Always properties that the step breaks, Reached the
	// Sometimes properties that it reaches.
	Violated, Reached Props
	// MoreViolated and MoreReached have those after the first 64. They are ignored if Info lists no more.
	MoreViolated, MoreReached MoreProps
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

// Fate is a step of the environment that replaces a message by N others, at the cost of a budget. If N is 0, the
// message is lost.
type Fate[M any] struct {
	Instance Instance
	Budget   Budget
	Becomes  [2]M
	N        uint8
}

// Fates collects the environment's steps for a message in flight.
type Fates[M any] struct{ List []Fate[M] }

// Route describes how a message travels. Two messages with the same nonzero Conn are never in flight at once: a
// step that would send the second is disabled. An Immediate message is delivered within the step that sends it, and
// so is its response if that is Immediate too. Every possible response is explored, as is the loss of the response.
// An Immediate message does not count as in flight, but its connection must be free, and the handler's Keep is
// ignored.
type Route struct {
	Dst       uint8
	Conn      uint16
	Immediate bool
}

// Attempt is an instance of an action for a process, with the conditions that disable it.
type Attempt struct {
	Instance Instance
	Budget   Budget
	// Refused lists the failing conditions in evaluation order; each is found by assuming that the earlier ones
	// hold. It is empty for an enabled step.
	Refused []Refusal
}

// Refusal is a failed condition that disables a step.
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
	// Attempts calls yield for each instance of an action that the model offers to r, whether or not it is enabled.
	// If m is nil, the instances are local steps. Otherwise they handle m, which is addressed to r.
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
	Message  *M // the received message, or nil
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

// After returns the permutation that applies p and then q.
func (q Perm) After(p Perm) Perm {
	both := make(Perm, len(p))
	for i := range p {
		both[i] = q[p[i]]
	}
	return both
}
