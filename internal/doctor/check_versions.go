package doctor

import (
	"fmt"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/doctor/diagnosis"
)

var _ = register(check{
	order: 60, name: "versions", statement: "no registration holds back metadata.version",
	run:    (*checker).versions,
	causes: []diagnosis.Cause{diagnosis.OldRelease, diagnosis.DepartedNode},
})

// versions checks that no registered node keeps the cluster from the metadata.version that the others support.
func (c *checker) versions() {
	if c.copies == nil || len(c.copies.Registrations) == 0 {
		return
	}
	level := c.copies.Features[metadata.VersionFeature]
	for _, n := range c.copies.Registrations {
		supports := c.inMetadata("offset %d: %s %d (%s) registered with metadata.version %d to %d, and the cluster has %d", n.Offset, n.Role, n.ID, n.State, n.Min, n.Max, level)
		switch {
		case n.NeedsNewerKraftd:
			summary := fmt.Sprintf("controller %d is now a broker, but a leader with kraftd 0.8 or earlier holds metadata.version at %s for it",
				n.ID, metadata.Version(n.Max))
			f := c.failsBecause(diagnosis.DepartedNode, one(n.ID), summary, supports)
			f.Advice = "Upgrade the voters to kraftd 0.9 or later, one at a time. It disregards a former controller that runs as a broker."
			f.Command = "kraftd version"
		case n.BlocksUpgrade:
			f := c.failsBecause(diagnosis.DepartedNode, one(n.ID),
				fmt.Sprintf("%s %d is %s but still registered, and holds metadata.version at %s or below", n.Role, n.ID, n.State, metadata.Version(n.Max)), supports)
			if n.Role == "controller" {
				f.Command = "kraftd recover -config CONFIG -drop-controller ID"
			}
			f.Fill("ID", fmt.Sprint(n.ID))
		case n.Kraftd && metadata.Version(level) == metadata.ClusterIDVersion: // its range lists only Kafka's levels
		case n.Max > 0 && n.Max < level && (n.State == "voter" || n.State == "unfenced"):
			c.failsBecause(diagnosis.OldRelease, one(n.ID), diagnosis.Nodes(n.ID)+" "+diagnosis.OldRelease.Problem(), supports)
		}
	}
	c.holds("%s", count(len(c.copies.Registrations), "registration"))
}
