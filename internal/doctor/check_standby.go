package doctor

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

// A kraftd that runs without a replica says why. That outranks whatever its peers infer from its closed connections.

var _ = register(check{order: 15, run: (*checker).standbys})

// waitsToJoin reports whether a standby waits for something outside itself, and is not just starting or stopping.
func waitsToJoin(why string) bool { return strings.Contains(why, "waiting for ") }

// standsBy reports whether a node runs without a replica. The leader's word is later than a log.
func (n *node) standsBy() bool { return n.standby.File != "" && (n.answers || !n.fetches) }

// standbys quotes the nodes that have waited for long, or that only an operator can help.
func (c *checker) standbys() {
	for _, n := range c.members() {
		if !n.standsBy() {
			continue
		}
		lasts := n.behind.File != "" || c.leaderless && n.answers || n.log != nil && c.sinceEnd(n.log.Start.At) >= patience
		state := runsOutside
		if !n.answers { // it may have been killed since its last line
			state = " has not joined the quorum by the end of its log"
		}
		c.reportWait(n.id, diagnosis.Nodes(n.id)+state, n.standby, lasts)
	}
	for _, l := range c.live {
		if l.standby != "" && c.nodeAt(l.Address) < 0 { // it has never joined
			c.reportWait(-1, "the node at "+l.Address+runsOutside, evidence{File: l.Address, Text: l.standby}, false)
		}
	}
}

const runsOutside = " runs, but has not joined the quorum"

func (c *checker) reportWait(id int32, state string, why evidence, lasts bool) {
	summary := state + ". It reports: " + abridge(why.Text)
	switch {
	case strings.Contains(why.Text, "format this node"):
		c.enter(diagnosis.NotFormatted, one(id))
		c.failsBecause(diagnosis.NotFormatted, one(id), summary, why)
	case waitsToJoin(why.Text) && lasts:
		c.enter(diagnosis.StatedError, one(id))
		f := c.failsBecause(diagnosis.StatedError, one(id), summary, why)
		f.Advice = "If the node has had data, check that its volume is mounted. Otherwise act on its message."
	default:
		c.enter(diagnosis.NodeDown, one(id))
		c.unknown(summary, later, id)
	}
}

// explainedByStandby reports whether a finding only says that nodes do not serve which have themselves said why.
func (c *cluster) explainedByStandby(f diagnosis.Finding) bool {
	isUnexplained := func(id int32) bool { return !c.node(id).standsBy() }
	return f.Cause == diagnosis.Unreachable && len(f.Nodes) > 0 && !slices.ContainsFunc(f.Nodes, isUnexplained)
}
