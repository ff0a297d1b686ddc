// Package logic proves invariants of message-passing systems with an SMT solver, and evaluates the
// same formulas in finite structures to check that concrete steps are steps of the system.
//
// A theory is written in many-sorted first-order logic. Line breaks have no meaning, and the
// comment directly before a declaration is its documentation.
//
//	sort Node, Msg                     sorts of any size
//	ordered Epoch                      a sort with <= and <, which must be well-founded
//	enum Role: Idle, Leader
//	var n, v: Node                     the sort of the variables n, v, n2, v2, ...
//	fixed Msg.epoch: Epoch             a function that never changes, written m.epoch
//	state Node.voted(Node): Bool       state of a process, written n.voted(v)
//	network sent(Msg): Bool            the messages sent so far
//	ghost led(Epoch): Bool             history, which guards and state cannot depend on
//	define idle(n) = n.role = Idle     an abbreviation
//	axiom Name(e, d): formula
//	example Name(n): formula           restricts the search for examples, and nothing else
//
// Formulas use not, and, or, ->, <->, =, !=, forall and exists. "forall x <= t: f" ranges over the
// values up to t. A quantifier extends as far to the right as possible.
//
//	action Name(n, got, out)           the first parameter is the process that acts
//	  receive got
//	  require Guard: formula
//	  send out
//	  set n.voted(v) := false if cond  for every v; the condition is optional
//	  do effectName(n)                 the updates of "effect effectName(n)"
//	initially                          updates that turn any state into an initial one
//
// All updates of an action read the old state. Where two overlap, the later one wins.
//
//	section name
//	invariant Name(v, e): formula      holds initially, and every action preserves it
//	lemma Name(v, e): formula          follows from other facts in the same state, as does a theorem
//	  induction e                      assume the formula for all smaller e
//	  using A, B(v.epoch, _)           assume fact A, and fact B for the given arguments
//	  for Action using C(n)            likewise, in the obligation of one action
//	mutation id in Action fails Name   followed by guards to replace and updates to add; id may be a list
//
// A theory may have one extension. The facts before it are proved without its guards and axioms.
//
//	extension                          all further declarations belong to it
//	extend A, B(got)                   more parameters, guards, and updates of its own symbols, for A and B
//	extend initially                   likewise
//	extend Role: Observer              more values of an enumeration
//
// Every obligation assumes the axioms that contain no "exists". The obligation of an invariant also assumes that
// invariant in the old state, for the same arguments. Each obligation must be in the decidable fragment of
// stratified formulas. A fact that would leave the fragment, such as one with a function from a sort to itself,
// must be instantiated with explicit arguments.
package logic
