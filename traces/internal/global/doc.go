// Package global tracks the global states of the cluster that agree with the events so far.
//
// There is nearly always exactly one [State], so every validation starts with this engine. If an event has several
// explanations, each gets its own state until a later event distinguishes them. Properties are checked after every
// step. Hidden steps are tried only where an event needs them, fewest first. [Engine.Exhaustive] tries all hidden
// steps, which multiplies the states; package pernode avoids that. Only this engine handles recordings that begin
// or end while a replica runs (attach.go).
package global
