package setup

// This file notes the Sometimes properties that a run reaches.

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
)

// Goals holds Sometimes properties of the two specifications.
type Goals struct{ Bootstrap, ClusterID contract.Props }

func (g Goals) or(h Goals) Goals { return Goals{g.Bootstrap | h.Bootstrap, g.ClusterID | h.ClusterID} }

func (g Goals) and(h Goals) Goals { return Goals{g.Bootstrap & h.Bootstrap, g.ClusterID & h.ClusterID} }

// onController takes an action of spec/bootstrap, and notes the goals that it reaches.
func (v *validator) onController(a bootstrap.Action, c *bootstrap.Controller, step func(*bootstrap.Controller) bool) bool {
	old := *c
	taken := step(c)
	if taken {
		v.reached.Bootstrap |= bootstrap.ReachedBy(a, &old, c)
	}
	return taken
}

// onNode is onController for spec/clusterid. dir is the log directory that the action concerns, or 0.
func (v *validator) onNode(a clusterid.Action, s *state, dir int, step func(*clusterid.Node) bool) bool {
	return s.nodes(dir, func(n *clusterid.Node) bool {
		old := *n
		if s.snapshot > 0 {
			old.LogStart = 1 // the view has only the snapshot's effect
		}
		taken := step(n)
		if taken {
			v.reached.ClusterID |= clusterid.ReachedBy(a, min(dir, 1), &old, n) &^ clusterid.StartedAfterFormat // see history
		}
		return taken
	})
}
