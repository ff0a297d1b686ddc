package command

// This file writes null for the figures that a search by sets does not know.

import "github.com/quorate/quorate/checker/report"

// unknownFigures turns the figures that a search by sets does not know into null. It must be embedded at a smaller depth than
// the result. The types of report cannot have a MarshalJSON for this, since it would hide the fields of every type that embeds them.
type unknownFigures struct {
	Generated *uint64           `json:"generated"`
	Depth     *int              `json:"depth"`
	Widest    *uint64           `json:"widest"`
	Actions   []uncountedAction `json:"actions"`
	Bounds    []uncountedBound  `json:"bounds"`
}

// uncountedAction is an action of which only its occurrence is known.
type uncountedAction struct {
	report.ActionCount
	Fired  *uint64 `json:"fired"`
	Occurs bool    `json:"occurs"`
}

// uncountedBound is a bound of which only its occurrence is known.
type uncountedBound struct {
	report.BoundCount
	States *uint64 `json:"states"`
	Occurs bool    `json:"occurs"`
}

func unknownFiguresOf(r *report.Result) (f unknownFigures) {
	for _, a := range r.Actions {
		f.Actions = append(f.Actions, uncountedAction{ActionCount: a, Occurs: a.Occurs})
	}
	for _, b := range r.Bounds {
		f.Bounds = append(f.Bounds, uncountedBound{BoundCount: b, Occurs: b.Occurs})
	}
	return f
}
