package embedded

// This file starts a copy of a running node, as a cloned disk would. Package simcluster then checks how the cluster
// treats the copy.

import (
	"context"
	"errors"
	"slices"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// PrepareCopy implements [simcluster.Program]. The copy's application tries to open a session, which leaves the machines unchanged.
func (e *Program) PrepareCopy(n, original *simcluster.Node, copies []*simcluster.Node) simcluster.Copy {
	stored := slices.Clone(e.replicas[original].machine.db.changes)
	if e.replicas[original].machine.db.disk == nil {
		stored = nil
	}
	hasWritten := false
	run := func(p *simhost.Process) error {
		cfg := e.detachedConfig(n, p, e.newDatabase(stored...))
		cfg.Dial, cfg.Join = nil, simcluster.Addrs(copies)
		return e.c.CallIn(p, 0, func(context.Context) error {
			opened, err := replicated.Open(p.Context, cfg)
			if err != nil {
				return err
			}
			if _, err := opened.NewSession(p.Context); err == nil {
				e.c.Locked(func() { hasWritten = true })
			}
			for range opened.Leaders(p.Context) { // until the node stops
			}
			return errors.Join(opened.Close(), opened.Err())
		})
	}
	return simcluster.Copy{Run: run, IsServed: func() bool { return hasWritten }}
}
