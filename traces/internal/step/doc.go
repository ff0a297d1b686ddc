// Package step finds the ways in which one event is a step of its node's replica in the specification.
//
// [Verifier.Apply] takes the event's action, or each action that it could be, and compares the result with the
// recorded message, state, log, digest and disk. It sees one replica and the messages sent so far ([View]). Its
// callers choose the order of events and the replica states to try.
package step
