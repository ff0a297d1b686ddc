// Package machine runs the specifications of package model.
//
// A [Definition] collects actions and properties over a Go type, which only action.go knows at compile time. A [Worker]
// evaluates them on encoded states, always on private copies. spec.go presents that to the search engine as a
// specification with fixed-size states, and conform.go to the log validator. sample.go chooses their size and
// encoding, and large.go handles those that do not fit.
//
// The steps of [Actors] are ordinary rules too, but a search takes them from a cache: parts.go splits a state into
// nodes and messages, cache.go builds successors from them, effects.go calls the handlers, monitors.go the monitors, and
// verdicts.go caches bounds and properties, for which assemble.go builds states.
//
// During a search, journal.go records each distinct call. audit.go then tests the assumptions behind a pass, account.go
// reports what it rests on, and advice.go what made it slow. Where a construct has two readings, as in refusals.go and
// fairness.go, the model has to choose one or gets a [Warning].
package machine
