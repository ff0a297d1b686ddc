package kafkatest

// This file checks that the script of a known bug has reached that bug's situation.

import (
	"fmt"

	"github.com/quorate/quorate/internal/kafkatest/judge"
	"github.com/quorate/quorate/internal/kafkatest/peer"
	"github.com/quorate/quorate/spec/kraft"
)

// PlayBug plays the script of a known bug. A script that does not show its bug proves nothing if the build has taken
// another course, so the outcome's Unreached says what is missing.
func (l *Lab) PlayBug(b *Bug) (*Outcome, error) {
	script, err := b.schedule()
	if err != nil {
		return nil, err
	}
	return l.playFor(b, script)
}

// playFor plays a script that is meant to reach the situation of a bug.
func (l *Lab) playFor(b *Bug, script *Script) (*Outcome, error) {
	s := &situation{stages: situations[b.Name]}
	var damage string
	o, err := l.run(script.Setup, func(c *cluster) {
		c.situation = s
		for _, command := range script.Commands {
			c.execute(command)
		}
		damage = c.judge.Damage()
	})
	switch {
	case err != nil:
	case o.HasNew():
		o.Unreached = "its script ended at a new finding"
	case len(s.stages) > 0:
		o.Unreached = "its script did not reach the point at which " + s.stages[0].text
	case o.Shows(b.Name) != nil:
	case damage != "":
		o.Unreached = "its script was not validated to its end, because of " + damage
	case o.Shows(b.cause()) != nil:
		o.Unreached = "its script still shows its cause, " + b.cause()
	}
	return o, err
}

// stage is an event that a bug needs. It describes inputs and states that a fix does not change.
type stage struct {
	text    string
	reached func(moment) bool
}

// situation follows a run through the stages of a bug.
type situation struct {
	// stages has those that remain. began is when the one before them was reached.
	stages []stage
	began  int64
	// truncatedFrom has the log end of each node before its last truncation, and stood the last epoch in which it was a
	// candidate.
	truncatedFrom [maxNodes + 1]int64
	stood         [maxNodes + 1]int32
}

func (s *situation) advance(m moment) {
	if m.truncates() {
		s.truncatedFrom[m.node.Node] = m.was.LogEnd
	}
	if m.node.role() == kraft.Candidate {
		s.stood[m.node.Node] = m.node.state.Epoch
	}
	for len(s.stages) > 0 && s.stages[0].reached(m) {
		s.stages, s.began = s.stages[1:], m.now
	}
}

// moment is the end of a call of a node. At the end of a command, it has a Poll of a node 0.
type moment struct {
	*cluster
	node *node
	call *peer.Call
	// message is the one that the call delivered, or nil. was is the node's state before the call.
	message *judge.Message
	was     peer.State
}

func (m moment) at(id int32) *node { return m.nodes[id-1] }

func (m moment) does(id int32, op peer.Op) bool { return m.node.Node == id && m.call.Op == op }

func (m moment) is(id int32, standing string) bool { return m.at(id).standing() == standing }

func (m moment) leads(id int32) bool { return m.leader() == m.at(id) }

func (m moment) stands(id int32) bool { return m.is(id, "prospective") || m.is(id, "candidate") }

// gets reports whether a node gets a request or response from another.
func (m moment) gets(id int32, op peer.Op, api int16, from kraft.ID) bool {
	return m.does(id, op) && m.call.API == api && m.message != nil && m.message.Spec().Src == from
}

func (m moment) truncates() bool {
	return m.call.Op == peer.Response && m.node.state.LogEnd < m.was.LogEnd
}

func (m moment) installs(id int32) bool {
	return m.does(id, peer.Response) && m.node.state.Snapshot.End > m.was.Snapshot.End
}

// knows reports whether a node's voter set has another node.
func (m moment) knows(id, voter int32) bool { return m.at(voter).in(m.at(id).state.Voters) }

// refetchesVoters is the stage at which node 1 fetches a set of so many voters, at an offset that it has truncated.
func refetchesVoters(size int) stage {
	text := fmt.Sprintf("node 1 truncates its log, and fetches a change to %d voters below its former end", size)
	return stage{text, func(m moment) bool {
		if !m.does(1, peer.Response) || m.message == nil {
			return false
		}
		response := m.message.Spec()
		voters, at := response.Records.VotersBelow(response.Records.End())
		return voters.Len() == size && int64(response.Offset+at) < min(m.situation.truncatedFrom[1], m.node.state.LogEnd)
	}}
}

// lasts is the stage at which a node still has a standing some milliseconds after the previous stage.
func lasts(id int32, standing string, ms int64) stage {
	return stage{fmt.Sprintf("node %d is still %s after %d ms", id, standing, ms), func(m moment) bool {
		return m.is(id, standing) && m.now-m.situation.began >= ms
	}}
}

// settles is the last stage of a bug that the check of progress finds.
func settles(bug string) stage {
	return stage{"the quorum is seen to work after the faults", func(m moment) bool {
		return m.outcome.Progress || m.outcome.Shows(bug) != nil
	}}
}
