package controllers

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// storageOf returns the settings of a node that kraftd backup and kraftd recover read.
func (k *Program) storageOf(n *simcluster.Node) node.Config {
	cfg := node.Config{ID: core.ReplicaID(n.ID), Dir: simcluster.DataDir, ListenerName: listenerName, Advertised: n.Addr()}
	if !k.dynamic {
		for _, v := range k.c.VoterNodes() {
			cfg.Voters = append(cfg.Voters, node.Voter{ID: core.ReplicaID(v.ID), Addr: v.Addr()})
		}
	}
	return cfg
}

// backUp backs up a node while it runs. The backup reads every record back.
func (k *Program) backUp(_ simcluster.Random, n *simcluster.Node) {
	cfg, dir := k.storageOf(n), fmt.Sprint("/backup", len(k.c.Performed))
	err := k.c.Tool(n, func(p *simhost.Process) error {
		cfg.Host = p.Host
		_, err := recovery.Backup(cfg, dir)
		return err
	})
	switch {
	case err == nil:
		k.c.Counts["checked: backup"]++
	case !errors.Is(err, simcluster.ErrInterrupted):
		k.c.Failf("lost", "cannot back up node %d: %v", n.ID, err)
	}
}

// recover follows "Make a survivor the only voter" in docs/recovery.md, after a power failure of all nodes. It has the
// directories of all voters, so no acknowledged write may be lost. A dynamic quorum then grows again with new disks.
func (k *Program) recover(r simcluster.Random, survivor *simcluster.Node) {
	c, old := k.c, k.c.VoterNodes()
	options := recovery.Options{Voters: []node.Voter{{ID: core.ReplicaID(survivor.ID), Addr: survivor.Addr()}}, AcceptLoss: true}
	stays := map[*simcluster.Node]bool{}
	for _, n := range c.Nodes {
		stays[n] = !n.Voter && c.Probe(n) == nil
	}
	survivor.Held = true
	survivor.Computer.PowerOff(0)
	if p := k.mirror.process; p != nil {
		p.Kill()
	}
	for _, n := range c.Nodes {
		if n == survivor {
			continue
		}
		// An observer keeps its log and follows the recovered one, which includes what it knows to be committed.
		if stays[n] {
			n.Held = true
			n.Computer.PowerOff(0)
		} else {
			c.Retire(r, n)
		}
		if n.Voter || stays[n] {
			dir := fmt.Sprintf("/era%d-node%d", c.Era, n.ID)
			c.Must(simhost.Copy(survivor.Computer.Disk(), dir, n.Computer.Disk(), simcluster.DataDir))
			options.From = append(options.From, dir)
		}
	}
	c.Era++
	cfg := k.storageOf(survivor)
	c.Until("recover", func() error {
		return c.Tool(survivor, func(p *simhost.Process) error {
			cfg.Host = p.Host
			_, err := recovery.Apply(cfg, options)
			return err
		})
	})
	c.Counts["checked: recovery"]++
	for _, n := range c.Nodes {
		n.Held = false
	}
	for _, n := range old {
		if n != survivor && k.dynamic {
			c.Add(&simcluster.Node{ID: n.ID, Name: n.Name, Voter: true})
		}
	}
	c.Settle()
}
