package doctor

// This file adds the causes that the logs prove by themselves.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

var _ = register(check{order: 200, run: (*checker).knownCauses})

// knownCauses adds the causes that the logs prove by themselves.
func (c *checker) knownCauses() {
	for _, f := range c.logs.Findings {
		symptoms := c.symptoms(func(s *timeline.Symptom) bool {
			return s.Cause == f.Cause || s.Fatal && f.Cause == diagnosis.FatalFault
		})
		switch {
		case c.overtaken(f, symptoms), f.Cause == diagnosis.ElectionStorm && c.stormPassed():
			c.note("This has passed: %s", f.Summary)
		case f.Cause == diagnosis.StatesDiffer && c.equalFiles(): // the difference is in memory, or the report is wrong
			c.enter(f.Cause, nil)
			c.unknown(f.Summary+", while the voters' files give the same metadata", "the logs after a restart of that node, which loads its metadata from those files")
			c.current.Required = true
		case c.waitsForRestart(f), f.Cause == diagnosis.DuplicateBroker && c.waitsForOwnSession(symptoms):
		case f.Cause == diagnosis.Unreachable && len(symptoms) == 0: // see brokenLinks
		case f.Cause == diagnosis.FatalFault && diagnosis.IsConsequence(strings.TrimPrefix(f.Summary[strings.Index(f.Summary, ": "):], ": ")):
			c.enter(f.Cause, nil)
			c.fails("", f.Nodes...)
			c.current.Detail = f.Summary
			c.report.Unexplained = append(c.report.Unexplained, last(f.Evidence, 2)...)
		case len(symptoms) > 0 && !slices.ContainsFunc(symptoms, c.concerns): // see lastingErrors
		default:
			c.blameLeader(&f, symptoms)
			c.enter(f.Cause, f.Nodes)
			c.fails(f.Summary, f.Nodes...)
			c.admit(f)
		}
	}
}

// blameLeader blames the loss of records on the leader that asked a node to truncate them after they were committed.
func (c *checker) blameLeader(f *diagnosis.Finding, symptoms []*timeline.Symptom) {
	for _, s := range symptoms {
		if n := c.nodes[s.Node]; f.Cause == diagnosis.LostRecords && strings.Contains(s.Stated(), "high watermark") && n != nil && n.log != nil && n.log.Leader >= 0 && n.log.Leader != n.id {
			f.Blame(n.log.Leader).Summary = fmt.Sprintf("the leader, node %d, has lost committed records that node %d still has", n.log.Leader, n.id)
			return
		}
	}
}

// concerns reports whether a symptom with a known cause is more than a failed request on a working node.
func (c *checker) concerns(s *timeline.Symptom) bool {
	switch s.Cause {
	case diagnosis.Permissions, diagnosis.Configuration, diagnosis.Authentication, diagnosis.Authorization, diagnosis.InUse, diagnosis.MinISR, diagnosis.UnknownHost:
		if peer := c.nodes[s.Peer]; s.Cause == diagnosis.Authentication && s.Kind == timeline.Unreachable && peer != nil {
			// The connection was closed, and no login refused. Another protocol causes that too, so only the peer's own word excuses it.
			hasExited := peer.log != nil && (peer.log.Stopped || peer.log.Failed)
			return !peer.standsBy() && !hasExited && !c.restarting[s.Peer]
		}
		if s.Kind == timeline.Refused || s.Kind == timeline.Unreachable || s.Fatal {
			return true
		}
		if s.Cause == diagnosis.MinISR { // the metadata knows better, and a replica may have caught up
			return c.partitions == nil && (c.repeats(s) || c.excerpt() && !c.well(s.Node))
		}
		return c.failing[s.Node] || !c.well(s.Node) && (c.excerpt() || c.repeats(s))
	case diagnosis.DamagedSegment: // a node that cut its log has fetched the records again, if another has them
		if n := c.nodes[s.Node]; n != nil && n.broker && !c.votes(n) && (n.works() || !s.Fatal && n.log != nil && n.log.Ready) {
			return false // a broker finishes its start only once it has caught up
		}
		return !c.well(s.Node) || len(c.voters) == 1 && c.voters[0] == s.Node
	}
	return true
}

// overtaken reports whether the live nodes show that a cause in the logs is over.
func (c *checker) overtaken(f diagnosis.Finding, symptoms []*timeline.Symptom) bool {
	live := func(id int32) bool { return c.well(id) && c.nodes[id].fetches }
	// A voter that listens at the wrong address still follows a leader, but cannot take part in the next election.
	if f.Cause == diagnosis.AddressMoved && slices.ContainsFunc(f.Nodes, func(id int32) bool { return c.node(id).controllerSilent.File != "" }) {
		return false
	}
	switch f.Cause {
	case diagnosis.Certificate: // only its handshake shows which certificate a node has now
		return !slices.ContainsFunc(f.Nodes, func(id int32) bool { return !c.presentsValidCertificate(id) })
	case diagnosis.NewVoter, diagnosis.LostMajority, diagnosis.NoVoters, diagnosis.DirectoryID, diagnosis.Unreachable, diagnosis.AddressMoved, diagnosis.UnknownHost:
		return c.asked && !slices.ContainsFunc(slices.Concat(c.voters, f.Nodes), func(id int32) bool { return !live(id) })
	case diagnosis.DuplicateBroker: // a refused broker keeps trying, but an idle log does not show how long ago it has stopped
		return c.asked && len(symptoms) > 0 && !slices.ContainsFunc(symptoms, c.mayBeRecent)
	}
	isFatal := func(s *timeline.Symptom) bool { return s.Fatal }
	lasts := func(s *timeline.Symptom) bool { return !live(s.Node) && !c.node(s.Node).works() }
	return slices.ContainsFunc(symptoms, isFatal) && !slices.ContainsFunc(symptoms, lasts)
}

// works reports whether the live nodes show that a broker works, whatever the logs of other processes with its id say.
func (n *node) works() bool {
	return n.brokerAnswers && n.fetches && !n.fenced && len(n.failedDirs) == 0
}

// mayBeRecent reports whether a symptom may still occur. Only kraftd's times can be compared with the clock, as they have a zone.
func (c *checker) mayBeRecent(s *timeline.Symptom) bool {
	log := c.node(s.Node).log
	return log == nil || !log.Kraftd || c.examined.Sub(s.Last) < 2*patience
}

// stormPassed reports whether the last leader has stayed much longer than the ones before it.
func (c *checker) stormPassed() bool {
	const changes = 3
	won := last(slices.DeleteFunc(slices.Clone(c.logs.Elections), func(e timeline.Election) bool { return e.Leader < 0 }), changes+1)
	if len(won) <= changes || c.leader < 0 {
		return false
	}
	return c.sinceEnd(won[changes].Led) > patience+won[changes].Led.Sub(won[0].Led)*2/changes
}

// waitsForRestart reports whether a finding only says that nodes are absent which are restarting.
func (c *checker) waitsForRestart(f diagnosis.Finding) bool {
	absence := f.Cause == diagnosis.LostMajority || f.Cause == diagnosis.Unreachable
	return absence && len(f.Nodes) > 0 && !slices.ContainsFunc(f.Nodes, func(id int32) bool { return !c.restarting[id] })
}

// waitsForOwnSession reports whether a refused registration is that of a broker which was just restarted.
// The controller refuses it until the session of the previous process has expired.
func (c *checker) waitsForOwnSession(refusals []*timeline.Symptom) bool {
	const longestSession = 2 * patience
	if slices.ContainsFunc(refusals, func(s *timeline.Symptom) bool { return s.Last.Sub(s.At) > longestSession }) {
		return false
	}
	return slices.ContainsFunc(c.members(), func(n *node) bool { return c.restarting[n.id] && c.endedBeforeStart(n) })
}
