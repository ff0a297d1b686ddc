// Package source reads a model's Go source, and finds the places at which Go makes a choice that a search would not
// explore: loops over Go maps whose order may matter, random numbers and the real clock. No sample of orders finds
// every tie, so the rule is about the form of the code. Code that this package does not understand is refused.
//
//	listing.go   which files the running program was built from
//	program.go   their syntax and types; types.go compares types
//	reach.go     which code a model's functions can run; scope.go leaves out that of other tests
//	choices.go   the places in that code at which Go chooses
//	loop.go      the forms of a loop whose order cannot matter; calls.go, best.go and lists.go have the longer ones
//	memory.go    which accesses of a loop may touch the same memory
package source
