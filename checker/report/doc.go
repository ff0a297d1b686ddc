// Package report holds the [Result] of a run and writes it and its counterexamples: as text (brief.go, text.go), as
// a picture ([Behaviour]), or as a trace for other tools ([ITF]).
package report
