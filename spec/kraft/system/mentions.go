package system

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
)

// This file tells from the words of a question which models have what it asks for. It only saves time, and keeps a model that cannot
// match off the list of exhausted ones: the long walks have every feature.

// topic is a feature of models, with the names and values in a question that need it.
type topic struct {
	words string
	has   func(*Model) bool
	// omit, if set, marks an extension and turns it off. A question gets it only by naming it, since the answer is then not about Kafka.
	omit func(*Model)
}

var topics = []topic{
	{words: "Prospective preVote BecomeProspective AbandonPreVote", has: func(m *Model) bool { return m.PreVote != 0 }},
	{words: "Resigned LeaveResigned EndQuorumEpoch", has: func(m *Model) bool { return m.Resigns+m.Crashes+m.Removes > 0 }},
	{words: "Down", has: func(m *Model) bool { return m.StaysDown }},
	{words: "snapshot snapshots logStart fetching transfer position FetchSnapshot", has: func(m *Model) bool { return m.Snapshots > 0 }},
	{words: "snapshotInProgress", has: func(m *Model) bool { return m.SlowSnapshots }},
	{words: "newDirectory", has: func(m *Model) bool { return m.Disks > 0 }},
	{words: "late", has: func(m *Model) bool { return m.Late > 0 }},
	{
		words: "reading readOffset readRound read confirmed laterConfirmations StartRead ServeRead",
		has:   func(m *Model) bool { return m.Reads > 0 }, omit: func(m *Model) { m.Reads = 0 },
	},
	{
		words: "hasFloor floor losses LoseRecords",
		has:   func(m *Model) bool { return m.Losses > 0 || m.DoubtsDisk != 0 }, omit: func(m *Model) { m.Losses, m.DoubtsDisk = 0, 0 },
	},
	{words: "SkipEpochs", has: func(m *Model) bool { return m.SkipsEpochs }, omit: func(m *Model) { m.SkipsEpochs = false }},
	{has: func(m *Model) bool { return m.Pipeline }, omit: func(m *Model) { m.Pipeline = false }}, // no name shows it
}

func (t *topic) isIn(words []string) bool {
	return slices.ContainsFunc(strings.Fields(t.words), func(w string) bool { return slices.Contains(words, w) })
}

// OmitExtensions turns off each extension that the words of a question do not mention.
func (m *Model) OmitExtensions(words []string) {
	for _, t := range topics {
		if t.omit != nil && !t.isIn(words) {
			t.omit(m)
		}
	}
}

// MentionsDraft reports whether a question names an action, a switch, a variable or a field of a draft, or a kind of message that only
// drafts send.
func MentionsDraft(words []string) bool {
	var names []string
	for _, d := range runner.Drafts {
		for _, a := range d.Actions {
			names = append(names, a.String())
			if kind := runner.Sends(a); kind != 0 && slices.Contains(d.Actions, runner.SenderOf(kind)) {
				names = append(names, kind.String())
			}
		}
	}
	for _, n := range runner.NamedVariables {
		names = append(names, n.Name)
	}
	for _, n := range runner.NamedFields {
		names = append(names, n.Name)
	}
	return len(runner.Drafts) > 0 && slices.ContainsFunc(names, func(name string) bool { return slices.Contains(words, name) })
}

// Suits reports whether the model has all that a question mentions, no other extension or draft, and a search that lists its states.
func (m *Model) Suits(words []string) bool {
	if m.Sets || m.Settles || m.HasKIP() != MentionsDraft(words) {
		return false
	}
	for _, t := range topics {
		if isMentioned := t.isIn(words); isMentioned != t.has(m) && (isMentioned || t.omit != nil) {
			return false
		}
	}
	if slices.Contains(words, "messages") && !m.keepsInFlight(words) {
		return false
	}
	offering := &System{model: m}
	return !slices.ContainsFunc(words, func(w string) bool {
		a, isAction := runner.ActionNamed(w)
		isInnerPart := isAction && runner.Handles(a) && m.Immediate.has(runner.ActionTable[a].Kind) // a question sees only the first part
		return isInnerPart || isAction && offering.Unoffered(contract.ActionID(a)) != ""
	})
}

// keepsInFlight reports whether some states have messages of each kind among the words, or of any kind if there is none.
func (m *Model) keepsInFlight(words []string) bool {
	var named KindSet
	for _, w := range words {
		if k := runner.KindNamed(w); k != 0 {
			named |= Kinds(k)
		}
	}
	if named == 0 {
		return !m.Immediate.has(kraft.Vote) || !m.Immediate.has(kraft.Fetch)
	}
	return named&m.Immediate == 0
}
