package setup

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/traces"
	entry "github.com/quorate/quorate/traces/event"
	event "github.com/quorate/quorate/traces/event/setup"
)

// Node 1 has created a dynamic quorum. Each edit of its recording is accepted or rejected.
func TestEditedCreation(t *testing.T) {
	type recording struct {
		event.Creation
		voters []entry.Node
	}
	for name, c := range map[string]struct {
		edit     func(*recording)
		rejected string
	}{
		"none":                     {func(*recording) {}, ""},
		"an earlier release":       {func(r *recording) { r.Answers[1].Founders, r.Answers[1].Old = nil, true }, ""},
		"a silent node":            {func(r *recording) { r.Answers[1] = event.Answer{} }, "not all empty"},
		"a running node":           {func(r *recording) { r.Answers[1] = event.Answer{Running: true} }, "not all empty"},
		"a lower id":               {func(r *recording) { r.Answers[1].ID = 0 }, "not all empty"},
		"the same id":              {func(r *recording) { r.Answers[1].ID = 1 }, "not all empty"},
		"another founder":          {func(r *recording) { r.Answers[1].Founders = []uint64{77} }, "not all empty"},
		"another first voter":      {func(r *recording) { r.voters[0].ID = 2 }, "the founders are [1]"},
		"a join of empty nodes":    {func(r *recording) { r.Action, r.voters = event.Join, nil }, "no listed node runs"},
		"a join":                   {func(r *recording) { r.Action, r.voters, r.Answers[1] = event.Join, nil, event.Answer{Running: true} }, ""},
		"a join as a voter":        {func(r *recording) { r.Action, r.Answers[1] = event.Join, event.Answer{Running: true} }, "begins as a voter"},
		"a join of a static voter": {func(r *recording) { r.Action, r.Static, r.Answers[1] = event.Join, true, event.Answer{Running: true} }, "static voter"},
	} {
		r := recording{event.Creation{Action: event.Create, Process: 10, Answers: []event.Answer{
			{Empty: true, ID: 1, Process: 10}, {Empty: true, ID: 2, Process: 20, Founders: []uint64{10}},
		}}, []entry.Node{{ID: 1}}}
		c.edit(&r)
		s := NewStream(Options{})
		decision, first := &traces.Item{Node: 1}, &traces.Item{Node: 1}
		decision.Creation, first.Event = &r.Creation, &entry.Event{State: entry.State{Voters: r.voters}}
		if accepted := s.Take(decision) && s.Take(first); assert.Equal(t, c.rejected == "", accepted, name) && !accepted {
			assert.Contains(t, s.Result().Rejection.Why, c.rejected, name)
		}
	}
}
