package controllers

// This file starts a copy of a running controller, as a cloned disk would. Package simcluster then checks how the
// cluster treats the copy.

import (
	"context"
	"io"
	"maps"

	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// PrepareCopy implements [simcluster.Program]. It configures node as one of the copies, which take each other for the
// voters. A static copy keeps its original's voters instead, or it would never reach the cluster.
func (k *Program) PrepareCopy(node, _ *simcluster.Node, copies []*simcluster.Node) simcluster.Copy {
	// The cluster writes this register once the copy starts. If the copy's log gains it, a leader has served the copy.
	const marker = "after-the-copy"
	voters := copies
	if !k.dynamic {
		voters = k.c.VoterNodes()
	}
	k.Configure(node, maps.Clone(k.settings).Controller(node).Quorum(k.dynamic, voters...))
	return simcluster.Copy{
		Run: func(p *simhost.Process) error {
			k.c.Go(func() { k.ask(WriteRegister(marker, "1234")) })
			return k.c.CallIn(p, 0, func(context.Context) error { return start(p, io.Discard, k.c.Output(p), ConfigFlags()) })
		},
		IsServed: func() bool { return hasInLog(node, marker) },
	}
}
