// Package command implements the commands that work with any specification: check, find, why, diff, live, graph,
// simulate, replay, models and bugs. A complete program for your own module looks like this:
//
//	package main
//
//	import "github.com/quorate/quorate/checker/command"
//
//	func main() { command.Main("lease", lease.Module()) }
//
// Use [Program] to add more commands. Each command is in its own file, where it parses flags, calls packages
// checker and gate, and prints the result.
package command
