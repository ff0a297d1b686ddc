package contract

// Dice is a seeded source of random numbers for generating the states of a Domain.
type Dice interface {
	// Intn returns a number from 0 to n-1. n must be positive.
	Intn(n int) int
}

// Fact is a named claim.
type Fact struct{ Name, Doc string }

// Conjunct is a fact about states.
type Conjunct[S any] struct {
	Name, Doc string
	Holds     func(s *S) bool
	// Break, if not nil, tries to change a state that satisfies all conjuncts into one that violates only this one,
	// in a way that matters. Otherwise [Domain.Perturb] is used.
	Break func(d Dice, s *S)
}

// Proof is an inductive proof about every reachable state of a system, together with the finite domain in which its
// steps are tested. S may be large, since it is passed by pointer.
type Proof[S any] struct {
	Name, Doc string
	Actions   []string
	// Branches names, by bit, the cases that steps must cover in addition to every action.
	Branches []string
	// Lemmas are facts about single steps or values, independent of states of type S.
	Lemmas []Lemma
	// Assumed lists invariants from earlier proofs. Invariant is the one to prove: it holds initially, and every
	// step from a state that satisfies Assumed and Invariant preserves it. Theorem follows from both within a
	// state.
	Assumed, Invariant, Theorem []Conjunct[S]
	// Domain returns a new state generator. Each worker has its own.
	Domain func() Domain[S]
}

// Lemma is a set of facts that are checked together in every case of a finite domain.
type Lemma struct {
	Facts []Fact
	// Actions is nil if the cases are not steps.
	Actions []string
	// Cases calls f with each case: the step's action, a bit for each failed fact, and a function that describes
	// the case. It stops when f returns false.
	Cases func(f func(a ActionID, failed uint64, tell func() string) bool)
}

// Move is a step from a state of a domain: the process, the action, and the index of the message in flight, or -1.
type Move struct {
	Instance
	Process, Message int8
	// Reached is the set of [Proof.Branches] that the step takes.
	Reached Props
}

// Domain generates the states from which a proof's steps are tried. They need not be reachable or satisfy the
// invariant, but must be well formed for any dice.
type Domain[S any] interface {
	// Init calls f with each initial state.
	Init(f func(s *S))
	// Construct generates a state in which most of the invariant holds.
	Construct(d Dice, s *S)
	// Perturb changes something in s, so that a part of the invariant may fail.
	Perturb(d Dice, s *S)
	// Steps calls f with every step from s whose successor fits in S. The arguments of f are reused for the next
	// call.
	Steps(s *S, f func(m Move, next *S))
	// Size measures a state. The smallest counterexample is reported.
	Size(s *S) int
	// Describe lists the parts of s. Tell describes a step from s.
	Describe(s *S) []Field
	Tell(s *S, m Move) string
}

// StepFacts returns the steps of the proof, in order.
func (p *Proof[S]) StepFacts() []Fact {
	var all []Fact
	for _, l := range p.Lemmas {
		all = append(all, l.Facts...)
	}
	for _, list := range [][]Conjunct[S]{p.Invariant, p.Theorem} {
		for _, c := range list {
			all = append(all, Fact{c.Name, c.Doc})
		}
	}
	return all
}

// StepNames returns the names of the proof's steps, in order.
func (p *Proof[S]) StepNames() []string {
	var names []string
	for _, f := range p.StepFacts() {
		names = append(names, f.Name)
	}
	return names
}
