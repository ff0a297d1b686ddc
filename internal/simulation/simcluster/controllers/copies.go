package controllers

import (
	"context"
	"io"
	"maps"

	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// PrepareCopy implements [simcluster.Program]. A static copy keeps its original's voters, or it would never reach the cluster.
func (k *Program) PrepareCopy(n, _ *simcluster.Node, copies []*simcluster.Node) simcluster.Copy {
	const marker = "after-the-copy"
	if !k.dynamic {
		copies = k.c.VoterNodes()
	}
	k.Configure(n, maps.Clone(k.settings).Controller(n).Quorum(k.dynamic, copies...))
	return simcluster.Copy{
		Run: func(p *simhost.Process) error {
			k.c.Go(func() { k.ask(WriteRegister(marker, "1234")) })
			return k.c.CallIn(p, 0, func(context.Context) error { return start(p, io.Discard, k.c.Output(p), ConfigFlags()) })
		},
		IsServed: func() bool { return hasInLog(n, marker) },
	}
}
