package setup

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file checks that a process which exits with an error has a cause that the specification allows.

// isUnusable reports whether directories have a defect that the specification does not see. It compares each data
// directory only with the metadata directory.
func isUnusable(f *event.Found) bool {
	var ids []string
	for _, d := range f.Dirs {
		if d.Cluster != "" && !slices.Contains(ids, d.Cluster) {
			ids = append(ids, d.Cluster)
		}
	}
	return f.Defect != "" && (len(ids) > 1 || f.Defect != event.NoDefect)
}

// refusedStart checks an exit over the log directories. mayExit is the specification's decision.
func refusedStart(e *event.Event, mayExit bool) {
	if !mayExit && e.Found.Defect == event.NoDefect && !isUnusable(e.Found) {
		because("the node can start on these directories, but exits: %s", e.Fatal).raise("StartTable")
	}
}

// failedActivation checks an exit of a new leader. c is the specification's controller after it has decided.
func failedActivation(e *event.Event, c *bootstrap.Controller, source event.File, ownID string) {
	switch {
	case c.Phase == bootstrap.Fatal:
	case c.Writes == bootstrap.No:
		because("the controller has no bootstrap to write, but exits: %s", e.Fatal).raise("NoNeedlessFailure")
	case c.Source == bootstrap.Default || isWritable(source, ownID):
		because("the controller can write its bootstrap, but exits: %s", e.Fatal).raise("NoNeedlessFailure")
	}
}

// isWritable reports whether a leader is sure to be able to write a bootstrap.
func isWritable(source event.File, ownID string) bool {
	switch {
	case source.Level < transactionLevel: // it must fit into one batch, and its size is not recorded
		return source.Records == 1
	case source.Level < idLevel:
		return source.Cluster == ""
	}
	return source.Cluster != "" && (ownID == "" || ownID == source.Cluster)
}

// rejected validates that a peer has refused a request for its cluster id.
func (v *validator) rejected(_ *node, s *state, _ *event.Event) {
	if s.n.Mem == clusterid.NoID {
		because("a request was refused for its cluster id, but the node has stored none").raise("PersistFirst")
	}
	if v.ids.PeerError(&s.n) {
		v.reached.ClusterID |= clusterid.PeerErrorSurvived
		return
	}
	s.n.Rejected = clusterid.Yes
	v.reached.ClusterID |= clusterid.RejectedByOther
}

const refusalCode = "INCONSISTENT_CLUSTER_ID"

// timeout validates an exit at the deadline for joining, which no voter has.
func (v *validator) timeout(n *node, s *state, e *event.Event) {
	blamesRefusal := s.namesCauses && strings.Contains(e.Fatal, refusalCode)
	need(!blamesRefusal || s.n.Rejected == clusterid.Yes, "the node exits over a refusal that it has not recorded")
	// The role at the start comes from the zero checkpoint, which still lists an initial voter after its removal.
	if removed := n.replica != nil && n.replica.outside; removed && s.n.Role == clusterid.DynamicVoter {
		s.n.Role = clusterid.Observer
	}
	v.enabled(e, v.onNode(clusterid.Timeout, s, 0, v.ids.Timeout))
	s.stopped = true
}

// lostCommit matches the error with which a follower refuses to truncate committed records.
var lostCommit = regexp.MustCompile(`offsets \d+ to \d+ are committed, but replica \d+, the leader of epoch \d+, lacks them`)

// otherHistory is in the error of a follower whose last batch differs from its leader's.
const otherHistory = "the logs have different records at the same offset and epoch"

// exitsOverLoss returns the violation that such an exit shows, or nil. The response that has caused it has no event.
func exitsOverLoss(e *event.Event) *refusal {
	if strings.Contains(e.Fatal, otherHistory) {
		r := because("the node cannot follow its leader, and exits: %s", otherHistory)
		r.properties = []string{"LogMatching"}
		return r
	}
	loss := lostCommit.FindString(e.Fatal)
	if loss == "" {
		return nil
	}
	r := because("committed records were lost: the node exits because %s", loss)
	r.properties = []string{"LeaderCompleteness"}
	return r
}

// maxExits is the number of exits that a result lists.
const maxExits = 5

// exit validates an error that ends a process, and that no earlier event has explained. Most such errors are outside both
// specifications, and are only reported. They do say when bootstrap.checkpoint and a refusal may end a process.
func (v *validator) exit(n *node, s *state, e *event.Event) {
	switch {
	case e.System && s.n.Stage == clusterid.Writing:
		// The failure may also be that of another file, so the action need not be enabled.
		v.onNode(clusterid.FailMeta, s, 0, func(n *clusterid.Node) bool { return v.ids.FailMeta(n, 0) })
	case e.System:
	case strings.Contains(e.Fatal, "bootstrap.checkpoint"):
		because("the controller is not about to write a bootstrap, but exits: %s", e.Fatal).raise("NoNeedlessFailure")
	case strings.Contains(e.Fatal, refusalCode):
		because("the node exits over a refusal, and not at its deadline: %s", e.Fatal).raise("RunningSurvives")
	}
	if text := fmt.Sprintf("node %d: %s", n.id, e.Fatal); len(v.res.Exits) < maxExits && !slices.Contains(v.res.Exits, text) {
		v.res.Exits = append(v.res.Exits, text)
	}
}
