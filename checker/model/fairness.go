package model

import "github.com/quorate/quorate/checker/internal/machine"

// Fair assumes that the action is eventually taken if it stays enabled. This holds for each argument of an [Action] or
// [ActorAction], for each actor of a [Choice] or of a handler, and otherwise for the action. If an actor has several
// listed arguments and that decides the verdict, the check asks for [Rule.PerArgument] or [Rule.AnyArgument].
func (r *Rule[S]) Fair() *Rule[S] {
	(*machine.Rule)(r).SetFair(false)
	return r
}

// StronglyFair is like Fair, but the action need only be enabled infinitely often, not continuously.
func (r *Rule[S]) StronglyFair() *Rule[S] {
	(*machine.Rule)(r).SetFair(true)
	return r
}

// PerArgument declares that each listed argument gets its turn, as in \A x : WF(A(x)). Call it after Fair or StronglyFair.
func (r *Rule[S]) PerArgument() *Rule[S] {
	(*machine.Rule)(r).SetScope(machine.PerArgument)
	return r
}

// AnyArgument declares that a step with any argument satisfies the fairness, as in WF(\E x : A(x)). Use it if the
// arguments are outcomes, such as success and failure. If they name an [Actor], the action is still fair for each actor.
// Call it after Fair or StronglyFair.
func (r *Rule[S]) AnyArgument() *Rule[S] {
	(*machine.Rule)(r).SetScope(machine.AnyArgument)
	return r
}

// PerLink makes the fairness of a handler hold for each pair of a sender and a receiver, so that the messages of one
// sender cannot starve those of another. [Nobody] counts as one sender. Call it after Fair or StronglyFair.
func (r *Rule[S]) PerLink() *Rule[S] {
	(*machine.Rule)(r).SetScope(machine.PerLink)
	return r
}

// FairProcess assumes that each actor eventually takes one of the actions if it always can take one, like a fair
// process of PlusCal. It forces no particular action. Actions whose arguments name no actor form a single process.
func (m *Model[S]) FairProcess(actions ...*Rule[S]) {
	rules := make([]*machine.Rule, len(actions))
	for i, r := range actions {
		rules[i] = (*machine.Rule)(r)
	}
	m.definition().AddProcess(rules)
}
