// Package history records the client operations on the replicated log in one run, and checks them for
// linearizability.
//
// Start at [History] and [Check]. A history file has one JSON object on each line, and is compressed with zstd if
// its name ends in .zst. The first line is the header. Operations and marks follow in any order:
//
//	{"v":1,"type":"history","run":"seed 7","clock":"tick"}
//	{"type":"append","client":3,"call":10,"return":14,"outcome":"ok","value":"3-1","offset":5}
//	{"type":"read","client":4,"call":12,"return":13,"outcome":"ok","offset":6,"value":"3-1"}
//	{"type":"append","client":3,"call":20,"return":90,"outcome":"unknown","value":"3-2"}
//	{"type":"mark","what":"leader change","from":30,"to":75}
//
// README.md describes every field. A torn line is an error, because an append that is missing from the file would
// make a correct log look wrong.
//
// Package checker/linear implements the checks. This package handles the files, the numbering of values, and
// statistics. Clients do the recording.
package history
