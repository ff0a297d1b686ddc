package controllers

// This file follows the manual's steps for a backup and a recovery. The clients' history then shows any acknowledged write
// that a recovery has lost.

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/internal/simulation/differential"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// storageOf returns the settings of a node that kraftd backup and kraftd recover read.
func (k *Program) storageOf(n *simcluster.Node) node.Config {
	cfg := node.Config{ID: core.ReplicaID(n.ID), Dir: simcluster.DataDir, ListenerName: ListenerName, Advertised: n.Addr()}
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
	options := recovery.Options{Voters: []node.Voter{{ID: core.ReplicaID(survivor.ID), Addr: survivor.Addr()}}, AcceptLoss: !k.c.DamageTrial}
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
			options.From = append(options.From, k.mount(survivor, n))
		}
	}
	if c.KeepsDamage(survivor) {
		options.From = append(options.From, k.mount(survivor, survivor))
		disk := survivor.Computer.Disk()
		meta := metaprops.Properties{Version: 1, ClusterID: differential.ClusterID, NodeID: int32(survivor.ID), Directory: metaprops.NewDirectoryID()}
		c.Must(errors.Join(fs.RemoveAll(disk, simcluster.DataDir), fs.MkdirAll(disk, simcluster.DataDir), metaprops.Write(disk, simcluster.DataDir, meta)))
	}
	c.Until("recover", func() error {
		err := k.apply(survivor, options)
		options.AcceptLoss = options.AcceptLoss || errors.Is(err, recovery.ErrLoss)
		if c.DamageTrial && errors.Is(err, recovery.ErrNoRecords) {
			c.EndTrial(simcluster.TrialNothingLeft)
		}
		return err
	})
	if c.DamageTrial && options.AcceptLoss { // the clients would see that loss
		c.EndTrial(simcluster.TrialLossAccepted)
		return
	}
	c.Era++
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

// mount copies a node's directory to another's computer, and returns its path there.
func (k *Program) mount(on, n *simcluster.Node) string {
	dir := fmt.Sprintf("/era%d-node%d", k.c.Era, n.ID)
	k.c.Must(fs.RemoveAll(on.Computer.Disk(), dir))
	k.c.Must(simhost.Copy(on.Computer.Disk(), dir, n.Computer.Disk(), simcluster.DataDir))
	return dir
}

// apply does what kraftd recover -dry-run=false does.
func (k *Program) apply(n *simcluster.Node, options recovery.Options) error {
	cfg, plan := k.storageOf(n), new(recovery.Plan)
	err := k.c.Tool(n, func(p *simhost.Process) (err error) {
		cfg.Host = p.Host
		plan, err = recovery.Apply(cfg, options)
		return err
	})
	k.c.Logf("recover on node %d returns %v:\n%v", n.ID, err, plan)
	return err
}

// Recover implements [simcluster.Program]. It repairs each damaged node from the directories of some or all others. If the
// quorum still waits, it rebuilds that.
func (k *Program) Recover(r simcluster.Random) string {
	c, repaired := k.c, false
	c.WhileStopped(func() {
		for _, n := range c.Nodes {
			if !c.IsVictim(n) || k.brokers[n] {
				continue
			}
			var options recovery.Options
			for _, other := range c.Nodes {
				if other != n && !r.OneIn(4) {
					options.From = append(options.From, k.mount(n, other))
				}
			}
			repaired = k.apply(n, options) == nil || repaired // it may refuse
		}
		if repaired {
			c.Era++
		}
	})
	waits := func(n *simcluster.Node) bool { return !c.Recovers(n) }
	if repaired && !slices.ContainsFunc(c.Nodes, waits) {
		return simcluster.TrialRepaired
	}
	if k.servedEra < c.Era { // every node still refuses to start, so the recording has nothing to check
		c.WhileStopped(func() {
			c.Must(fs.RemoveAll(c.World.Shared, path.Join(simhost.SharedDir, simcluster.TraceDir(c.Era))))
			c.Era--
		})
	}
	k.recover(r, simcluster.Pick(r, c.VoterNodes()...))
	return simcluster.TrialRebuilt
}
