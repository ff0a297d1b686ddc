package proofs

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
)

// This file holds facts about single steps of one replica. They are tested on every step from many
// local states, reachable or not.

// localStep is a step of one replica, with the messages that it received and sent.
type localStep struct {
	action   kraft.ActionID
	voters   kraft.Set
	old, now *kraft.Replica
	took     *kraft.Msg
	sent     []kraft.Msg
}

func (s *localStep) String() string {
	text := fmt.Sprintf("%s: %v -> %v", s.action, kraft.Describe(s.old), kraft.Describe(s.now))
	if s.took != nil {
		text += " took " + s.took.String()
	}
	for i := range s.sent {
		text += " sent " + s.sent[i].String()
	}
	return text
}

type stepFact struct {
	name, doc string
	holds     func(s *localStep) bool
}

// stepFacts hold for every replica step that starts in a state that satisfies StoredIsElection.
var stepFacts = []stepFact{
	{"StepStoresElection", "a step stores its election state before it ends", func(s *localStep) bool { return s.now.Stored == s.now.Election }},
	{"VoteStays", "a step raises the epoch, or keeps it and a vote that was given in it", func(s *localStep) bool {
		old, now := s.old.Election, s.now.Election
		return now.Epoch > old.Epoch || now.Epoch == old.Epoch && (old.Voted == kraft.Nobody || now.Voted == old.Voted)
	}},
	{"GrantIsVote", "a step that grants a vote ends with that vote in the file", func(s *localStep) bool {
		for i := range s.sent {
			if m := &s.sent[i]; isGrant(m) &&
				(m.Src != s.now.ID || m.Epoch != s.now.Election.Epoch || m.Dst != s.now.Election.Voted) {
				return false
			}
		}
		return true
	}},
	{"CountedIsGrant", "a candidate counts its own vote, those it had counted in this epoch, and the grant that it received", func(s *localStep) bool {
		if s.now.Role != kraft.Candidate {
			return true
		}
		if s.now.Granted == kraft.SetOf(s.now.ID) && s.now.Election.Voted == s.now.ID {
			return true // the replica has just voted, or was restarted
		}
		if s.old.Role != kraft.Candidate || s.old.Election.Epoch != s.now.Election.Epoch {
			return false
		}
		counted := s.old.Granted
		if isGrant(s.took) && s.took.Epoch == s.now.Election.Epoch {
			counted = counted.With(s.took.Src)
		}
		return s.now.Granted&^counted == 0
	}},
	{"LeaderWasElected", "whoever leads after a step led before, or was a candidate with a majority", func(s *localStep) bool {
		if s.now.Role != kraft.Leader {
			return true
		}
		return s.now.Election.Epoch == s.old.Election.Epoch &&
			(s.old.Role == kraft.Leader || s.old.Role == kraft.Candidate && isMajority(s.old.Granted, s.voters))
	}},
}

// everyLog lists logs that end below, in and above the epochs of everyReplica.
func everyLog() []kraft.Log {
	var logs []kraft.Log
	for _, epochs := range [][]kraft.Epoch{{}, {1}, {1, 2}, {3}} {
		var l kraft.Log
		for _, e := range epochs {
			l.Append(kraft.Run{Count: 1, Epoch: e, Origin: 2})
		}
		logs = append(logs, l)
	}
	return logs
}

// everyReplica calls f with arbitrary local states that satisfy StoredIsElection, for voter 1 and
// observer 4 of a quorum with voters 1 to 3.
func everyReplica(f func(r *kraft.Replica)) {
	for _, self := range []kraft.ID{1, 4} {
		for role := kraft.Unattached; role <= kraft.Down; role++ {
			for _, epoch := range []kraft.Epoch{0, 2} {
				for _, leader := range []kraft.ID{kraft.Nobody, self, 2} {
					for _, voted := range []kraft.ID{kraft.Nobody, self, 2, 3} {
						for _, granted := range []kraft.Set{0, kraft.SetOf(1), kraft.SetOf(1, 2), kraft.SetOf(2, 3)} {
							for _, log := range everyLog() {
								r := kraft.NewReplica(self, kraft.PreVote)
								r.Role, r.Granted, r.Log, r.Disk = role, granted, log, log
								r.Election = kraft.Election{Epoch: epoch, Leader: leader, Voted: voted}
								r.Stored = r.Election
								r.LeaderChangeWritten, r.HighWatermark = true, 0
								f(&r)
								r.Version, r.Disk = 0, kraft.Log{}
								r.LeaderChangeWritten, r.HighWatermark = false, kraft.Unknown
								r.Reading, r.Confirmed = true, granted
								f(&r)
							}
						}
					}
				}
			}
		}
	}
}

// everyMessage lists messages for a handler, including ones that no replica would send.
func everyMessage(a kraft.ActionID) []kraft.Msg {
	var all []kraft.Msg
	t := &kraft.ActionTable[a]
	for e := kraft.Epoch(0); e <= 3; e++ {
		for _, src := range []kraft.ID{2, 4} {
			if src == 4 && t.Kind != kraft.Vote {
				continue // only votes are counted by sender
			}
			base := kraft.Msg{Kind: t.Kind, Response: t.Answer, Src: src, Dst: 1, Epoch: e, HighWatermark: kraft.Unknown}
			switch {
			case t.Kind == kraft.Vote && !t.Answer:
				for _, last := range everyLog() {
					m := base
					m.Offset, m.LastEpoch = last.End(), last.LastEpoch()
					all = append(all, m)
					m.PreVote = true
					all = append(all, m)
				}
			case t.Answer:
				for _, leader := range []kraft.ID{kraft.Nobody, 1, 2} {
					for code := kraft.NoErrorCode; code <= kraft.UnknownLeaderEpoch; code++ {
						m := base
						m.Leader, m.Error = leader, code
						all = append(all, m)
						if t.Kind == kraft.Vote {
							for _, pre := range []bool{false, true} {
								m.Granted, m.PreVote = true, pre
								all = append(all, m)
							}
						}
						if t.Kind == kraft.Fetch {
							m.Records.Append(kraft.Run{Count: 1, Epoch: 2, Origin: 2})
							all = append(all, m)
						}
					}
				}
			default:
				all = append(all, base)
			}
		}
	}
	return all
}

// everyArgs lists the parameters of an action, including some out of range.
func everyArgs(a kraft.ActionID) []kraft.Args {
	switch a {
	case kraft.ActionSendVoteRequest, kraft.ActionSendBeginQuorumEpoch, kraft.ActionSendEndQuorumEpoch, kraft.ActionSendFetch:
		return []kraft.Args{{Dst: 1}, {Dst: 2}, {Dst: 4}}
	case kraft.ActionFlush, kraft.ActionAppend:
		return []kraft.Args{{Count: 0}, {Count: 1}, {Count: 2}}
	case kraft.ActionHandleFetchRequest:
		return []kraft.Args{{Count: 0}, {Count: 1}, {Park: true}}
	case kraft.ActionCrash:
		return []kraft.Args{{Keep: 0}, {Keep: 1}, {Keep: 2}}
	}
	return []kraft.Args{{}}
}

// takeEveryStep takes the given actions under a variant of the protocol, with all parameters and
// from every local state, until f returns true.
func takeEveryStep(actions []kraft.ActionID, v kraft.Variant, f func(s *localStep) bool) {
	sys := kraft.NewSystem(&kraft.Model{Voters: 3, Observers: 1, Epochs: kraft.MaxStarts}, v)
	var now kraft.Replica // reused for every step
	var step localStep
	for _, a := range actions {
		messages := []kraft.Msg{{}}
		if a.Handles() {
			messages = everyMessage(a)
		}
		args, enough := everyArgs(a), false
		everyReplica(func(r *kraft.Replica) {
			for i := range messages {
				for j := range args {
					if enough {
						return
					}
					now = *r
					step = localStep{action: a, voters: sys.Ctx.Voters, old: r, now: &now}
					if a.Handles() {
						step.took = &messages[i]
					}
					if sys.Take(a, &now, step.took, args[j]) {
						step.sent = sys.Scratch.Messages()
						enough = f(&step)
					}
				}
			}
		})
	}
}

// stepLemma checks stepFacts on every step.
func stepLemma(v kraft.Variant) contract.Lemma {
	l := contract.Lemma{Actions: proofActionNames()[:kraft.NumReplicaActions]}
	for _, f := range stepFacts {
		l.Facts = append(l.Facts, contract.Fact{Name: f.name, Doc: f.doc})
	}
	l.Cases = func(f func(contract.ActionID, uint64, func() string) bool) {
		takeEveryStep(actionsOfProof(), v, func(s *localStep) bool {
			failed := uint64(0)
			for i := range stepFacts {
				if !stepFacts[i].holds(s) {
					failed |= 1 << i
				}
			}
			return !f(contract.ActionID(s.action), failed, s.String)
		})
	}
	return l
}

// messageLemma checks that the network does not alter the contents of a message.
func messageLemma(v kraft.Variant) contract.Lemma {
	return valueLemma("MessagesKeepWhatTheySay", "the network loses, copies and delays messages, and changes nothing in them",
		func(try func(bool, string, ...any) bool) {
			sys := kraft.NewSystem(&roomy, v)
			for _, a := range actionsOfProof() {
				if !a.Handles() {
					continue
				}
				for _, m := range everyMessage(a) {
					var fates contract.Fates[kraft.Msg]
					sys.Network(&m, &fates)
					for _, fate := range fates.List {
						same := true
						for _, b := range fate.Becomes[:fate.N] {
							b.Late = m.Late
							same = same && b == m
						}
						if !try(same, "%s: %s", &m, kraft.ActionID(fate.Instance.Action)) {
							return
						}
					}
				}
			}
		})
}
