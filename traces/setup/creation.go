package setup

// This file validates how an empty node decides to create a cluster or to join one.

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/spec/designs/creation"
	"github.com/quorate/quorate/traces"
	event "github.com/quorate/quorate/traces/event/setup"
)

// Creation is the concern of the decisions of empty nodes, in results and rejections.
const Creation = "creation"

// created is a decision of an empty node, with the ids of its founders.
type created struct {
	action   string
	founders []int32
	voters   []int32 // of the replica that follows, if they are static
}

// checkCreation validates the decision of an empty node against spec/designs/creation. The replica that follows must begin with the
// founders as its voters, and one that joins must not begin as a voter.
func (s *Stream) checkCreation(n *streamed, it *traces.Item) {
	var why, action string
	switch c := n.created; {
	case it.Creation != nil:
		action, n.created = it.Creation.Action, &created{action: it.Creation.Action}
		n.created.founders, why = decide(it.Creation)
		if why == "" {
			s.v.countCreation(action)
		}
	case c == nil:
	case it.Break:
		n.created = nil
	case it.Replica != nil:
		c.voters = it.Replica.Voters
	case it.Event != nil:
		action, n.created = c.action, nil
		voters := slices.Clone(c.voters)
		for _, v := range it.Event.State.Voters {
			voters = append(voters, v.ID)
		}
		voters = slices.Compact(slices.Sorted(slices.Values(voters)))
		if action == event.Create && !slices.Equal(voters, c.founders) {
			why = fmt.Sprintf("the founders are %v, but the replica begins with the voters %v", c.founders, voters)
		} else if action == event.Join && slices.Contains(voters, it.Node) {
			why = "the node has decided to join, but its replica begins as a voter"
		} else if action == event.Lead && !slices.Equal(voters, []int32{it.Node}) {
			why = fmt.Sprintf("the node has decided to lead alone, but its replica begins with the voters %v", voters)
		} else if action == event.Refuse {
			why = "the node is refused as a second founder, but starts its replica"
		}
	}
	if why != "" {
		s.v.res.Verdict = traces.Rejected
		s.v.res.Rejection = &Rejection{File: it.File, Line: it.Line, Node: it.Node, Concern: Creation, Action: action, Why: why}
	}
}

func (v *validator) countCreation(action string) {
	if v.res.Events[Creation] == nil {
		v.res.Events[Creation] = map[string]int{}
	}
	v.res.Events[Creation][action]++
}

var listings = map[string]creation.Listing{
	event.OnlyVoter: creation.OnlyVoter, event.OtherDirectory: creation.OtherDirectory, event.AmongVoters: creation.AmongVoters,
}

// decide returns the ids of the founders, or why the specification does not allow a decision.
func decide(c *event.Creation) (founders []int32, why string) {
	// The specification has small numbers. Ids keep their order.
	processes, ids := []uint64{c.Process}, []int32{}
	for _, a := range c.Answers {
		if a.Empty {
			processes, ids = append(append(processes, a.Process), a.Founders...), append(ids, a.ID)
		}
	}
	processes, ids = slices.Compact(slices.Sorted(slices.Values(processes))), slices.Compact(slices.Sorted(slices.Values(ids)))
	if len(processes) > creation.MaxProcesses {
		return nil, fmt.Sprintf("the answers name %d processes, and the check has room for %d", len(processes), creation.MaxProcesses)
	}
	number := func(process uint64) creation.Process { return creation.Process(slices.Index(processes, process)) }
	survey := &creation.Survey{Self: number(c.Process), Static: c.Static, Answers: make([]creation.Answer, len(c.Answers))}
	survey.HasRun, survey.LeftoverVote, survey.WasRefused = c.HasRun, c.LeftoverVote, c.WasRefused
	for i, a := range c.Answers {
		switch to := &survey.Answers[i]; {
		case a.Running:
			to.Stage, to.Listing = creation.Running, listings[a.Listing]
		case a.Empty:
			*to = creation.Answer{Stage: creation.Empty, ID: uint8(slices.Index(ids, a.ID)), Process: number(a.Process)}
			for _, p := range a.Founders {
				to.Founders |= 1 << number(p)
			}
		}
	}
	rules := new(creation.Rules)
	set := rules.Founders(c.Static, survey.Answers)
	for i, a := range c.Answers {
		if len(a.Founders) > 0 && !rules.MayAgree(&creation.Survey{HasRun: a.HadCluster}) {
			return nil, fmt.Sprintf("node %d knows of an earlier cluster, but agrees to a founder", a.ID)
		}
		if a.Old { // it cannot disagree
			survey.Answers[i].Founders = set
		}
		if a.Empty && set.Has(number(a.Process)) {
			founders = append(founders, a.ID)
		}
	}
	switch {
	case c.Action == event.Create && !rules.MayCreate(survey):
		why = "the node creates a cluster, but the listed nodes are not all empty and agreed that it is a founder"
		if !rules.MayAgree(survey) {
			why = "the node creates a cluster, but its process has run, or it has a leftover vote"
		}
	case c.Action == event.Join && !rules.MayJoin(survey):
		why = "the node joins, but it is a static voter, or no listed node runs"
	case c.Action == event.VoteUnformatted && !rules.MayVoteUnformatted(survey):
		why = "the node votes on an empty directory, but it is no static voter, its process has run, or it has a leftover vote"
	case c.Action == event.Lead && !rules.MayLead(survey):
		why = "the node leads without records, but a peer knows an earlier disk of it as a voter"
		if c.WasRefused {
			why = "the node leads without records, but it has been refused on this directory"
		}
	case c.Action == event.Refuse && rules.MayLead(survey):
		why = "the node is refused as a second founder, but no peer objects"
	case !slices.Contains([]string{event.Create, event.Join, event.VoteUnformatted, event.Lead, event.Refuse}, c.Action):
		why = "the specification has no such decision"
	}
	return slices.Compact(slices.Sorted(slices.Values(founders))), why
}
