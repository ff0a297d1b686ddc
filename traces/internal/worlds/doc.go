// Package worlds tracks the possible global states of all replicas, after the events so far.
//
// There is nearly always exactly one [World], so every validation starts with this engine. If an event has several
// explanations, each gets a world until a later event distinguishes them. Properties are checked after every step.
// Hidden steps are tried only where an event needs them, fewest first. [Engine.Exhaustive] tries all of them, which
// multiplies the worlds; package scenes avoids that. Only this engine handles recordings that begin or end while a
// replica runs (attach.go).
package worlds
