package doctor

// This file checks that no registered node blocks an upgrade of metadata.version.

import (
	"fmt"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/traces/metadatalog"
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
		case n.AwaitsBroker && c.restarting[n.ID]:
			c.unknown(fmt.Sprintf("broker %d is restarting, and no upgrade is possible until it is unfenced", n.ID), later)
		case n.BlocksUpgrade:
			c.reportBlock(n, supports)
		case n.Kraftd && metadata.Version(level) == metadata.ClusterIDVersion: // its range lists only Kafka's levels
		case n.Max > 0 && n.Max < level && (n.State == "voter" || n.State == "unfenced"):
			c.failsBecause(diagnosis.OldRelease, one(n.ID), diagnosis.Nodes(n.ID)+" "+diagnosis.OldRelease.Problem(), supports)
		}
	}
	c.holds("%s", count(len(c.copies.Registrations), "registration"))
}

// reportBlock adds the finding for a registration that blocks an upgrade.
func (c *checker) reportBlock(r metadatalog.Registration, supports evidence) {
	level := metadata.Version(r.Max)
	summary := fmt.Sprintf("%s %d is %s but still registered, and holds metadata.version at %s or below", r.Role, r.ID, r.State, level)
	switch {
	case r.NeedsNewerKraftd:
		summary = fmt.Sprintf("controller %d is now a broker, but a leader with kraftd 0.8 or earlier holds metadata.version at %s for it", r.ID, level)
	case r.AwaitsBroker:
		summary = fmt.Sprintf("broker %d is fenced, so its former registration as a controller holds metadata.version at %s or below", r.ID, level)
	}
	f := c.failsBecause(diagnosis.DepartedNode, one(r.ID), summary, supports)
	f.Advice = r.Remedy + "."
	n := c.node(r.ID)
	exists := n.fetches || n.answers || n.log != nil && !n.log.Stopped
	switch {
	case r.NeedsNewerKraftd:
		f.Command = "kraftd version"
	case r.NeedsRecovery && exists:
		f.Advice = "Restart that node with the new release."
	case r.NeedsRecovery:
		f.Command = "kraftd recover -config CONFIG -drop-controller ID"
		f.Fill("ID", fmt.Sprint(r.ID))
	}
}
