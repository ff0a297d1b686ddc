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
	listed := func(action, listing string) func(*recording) {
		return func(r *recording) {
			r.Action, r.Answers = action, []event.Answer{{}, {Running: true, Listing: listing}}
		}
	}
	unformatted := func(hasRun bool) func(*recording) {
		return func(r *recording) {
			r.Creation = event.Creation{Action: event.VoteUnformatted, Static: true, HasRun: hasRun}
		}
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

		"a process that has run": {func(r *recording) { r.HasRun = true }, "its process has run"},
		"a leftover vote":        {func(r *recording) { r.LeftoverVote = true }, "a leftover vote"},
		"a former member agrees": {func(r *recording) { r.Answers[1].HadCluster = true }, "node 2 knows of an earlier cluster"},
		"an unformatted voter":   {unformatted(false), ""},
		"an emptied voter":       {unformatted(true), "its process has run"},
		"a first founder":        {listed(event.Lead, event.OnlyVoter), ""},
		"a second founder":       {listed(event.Lead, event.OtherDirectory), "an earlier disk"},
		"one with the same id":   {listed(event.Lead, event.AmongVoters), "an earlier disk"},
		"a founder of others":    {func(r *recording) { r.Action, r.voters[0].ID = event.Lead, 2 }, "lead alone"},
		"a refused founder":      {func(r *recording) { r.Action, r.WasRefused = event.Lead, true }, "has been refused"},
		"a stored refusal":       {func(r *recording) { r.Action, r.WasRefused = event.Refuse, true }, "starts its replica"},
		"a needless refusal":     {listed(event.Refuse, ""), "no peer objects"},
		"an ignored refusal":     {listed(event.Refuse, event.OtherDirectory), "starts its replica"},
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
