package model

import "github.com/quorate/quorate/checker/internal/machine"

// Strict makes a check fail if it has a warning that the model has not answered. It returns m.
//
// A warning names a construct that has two readings, of which the pass covers only one. Answer it by changing the model,
// by choosing a reading with a method such as [Rule.Ignores], or with [Model.Assume].
func (m *Model[S]) Strict() *Model[S] {
	m.definition().SetStrict()
	return m
}

// Assume answers the warning that gives this name. A pass then prints the name and the reason as an assumption. If a
// check has no such warning, the call has no effect.
func (m *Model[S]) Assume(name, reason string) { m.definition().Assume(name, reason) }

// Ignores declares that a message which the action refuses is discarded. The step that removes it changes nothing else,
// and neither monitors nor the properties of [Rule.Ensures] and [Rule.Reaches] see it.
func (r *Rule[S]) Ignores() *Rule[S] {
	(*machine.Rule)(r).SetRefusal(machine.Ignored)
	return r
}

// Waits declares that a message which the action refuses stays in flight, and is offered again. On a FIFO network it
// blocks its link. The handler can still ignore other messages, by returning true.
//
// A message also waits without this declaration, but the check then warns if ignoring it might change the verdict.
func (r *Rule[S]) Waits() *Rule[S] {
	(*machine.Rule)(r).SetRefusal(machine.Waits)
	return r
}
