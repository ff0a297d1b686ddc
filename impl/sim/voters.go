package sim

// This file adds what a dynamic quorum needs: its first disks, its bootstrap servers, and changes of its voters.

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/traces/event"
)

// CheckVoter implements [driver.Hooks]. Every running replica supports kraft.version 1.
func (n *node) CheckVoter(client core.ClientID, v core.Voter) error {
	if err := n.point(); err != nil {
		return err
	}
	n.c.after(n.flushDelay(), item{kind: checksVoter, node: n.index, inc: n.inc, client: client, voter: v.Key})
	return nil
}

func (n *node) voterChecked(it *item) error {
	if !n.up || it.inc != n.inc {
		return nil
	}
	in := core.Input{Kind: core.InputVoterChecked, Client: it.client, Error: core.RequestTimedOut}
	for _, other := range n.c.nodes {
		if other.id == it.voter.ID && other.cfg.Directory == it.voter.Directory && other.up {
			in.Error = core.None
		}
	}
	return n.input(&in, driver.Link{})
}

// memberOf prepares the disk of a replica in a dynamic quorum: the initial voters get a zero checkpoint,
// the others nothing (Config.Members).
func (n *node) memberOf(voters int) error {
	if !n.c.cfg.BeginsStatic {
		n.cfg.Voters = nil
	}
	n.cfg.Info = driver.Info(n.c.voter(n.id, 0))
	if n.index >= voters || n.c.cfg.BeginsStatic {
		return nil
	}
	var set []log.Voter
	for i := range voters {
		set = append(set, n.c.voter(core.ReplicaID(i+1), 0))
	}
	if err := n.disk.Mkdir(dataDir); err != nil {
		return err
	}
	w, err := snapshot.Create(n.disk, dataDir, snapshot.ID{}, n.Time(), log.KRaftVersionControl(1), log.KRaftVotersControl(set))
	if err != nil {
		return err
	}
	return errors.Join(w.Freeze(), n.disk.SyncDir("."))
}

// findBootstrapServers names the other replicas of a dynamic quorum to a core that has started. A real node also
// starts without their ids, which it learns by connecting to them.
func (n *node) findBootstrapServers() error {
	for _, other := range n.c.nodes {
		if !n.c.cfg.Members || !n.up {
			break
		}
		if err := n.input(&core.Input{Kind: core.InputBootstrap, Peer: other.id}, driver.Link{}); err != nil {
			return err
		}
	}
	return nil
}

// voter returns a replica's entry in a voter set. Entries of one replica may differ in their port.
func (c *cluster) voter(id core.ReplicaID, port int) log.Voter {
	return log.Voter{ID: int32(id), Directory: c.cfg.Directory(id), MaxVersion: 1,
		Endpoints: []log.VoterEndpoint{{Name: "CONTROLLER", Host: fmt.Sprint("replica-", id), Port: uint16(1 + port)}}}
}

func (c *cluster) nextChange() {
	if c.knobs.changeEvery > 0 {
		c.after(c.memberRNG.between(1, 2*c.knobs.changeEvery), item{kind: votersChange})
	}
}

// changeVoters requests a voter change from a replica, usually a leader. The change may be invalid.
func (c *cluster) changeVoters() error {
	if c.calm {
		return nil
	}
	c.nextChange()
	r := &c.memberRNG
	n, who := c.nodes[r.below(len(c.nodes))], c.nodes[r.below(len(c.nodes))]
	if !r.chance(100) {
		leaders := 0 // a deposed leader may still consider itself the leader
		for _, other := range c.nodes {
			if other.up && other.core.State().Role == core.Leader {
				leaders++
				if r.below(leaders) == 0 {
					n = other
				}
			}
		}
	}
	if !n.up || n.paused > c.now {
		return nil
	}
	c.lastAttempt++
	c.changes[c.lastAttempt] = n
	in := core.Input{Client: c.lastAttempt, Epoch: n.core.State().Epoch, Voter: driver.CoreVoter(c.voter(who.id, 0)), Early: r.chance(300)}
	switch _, is := n.raw.VoterSet().Find(who.id); {
	case c.cfg.BeginsStatic && (r.chance(100) || !n.raw.VoterSet().Dynamic() && r.chance(500)):
		in.Kind = core.InputUpgradeKRaftVersion
		for _, v := range c.nodes { // the core must leave out the observers
			in.VoterSet = append(in.VoterSet, driver.CoreVoter(c.voter(v.id, 0)))
		}
	case r.chance(100):
		in.Kind, in.Voter = core.InputUpdateVoter, driver.CoreVoter(c.voter(who.id, 1+r.below(3)))
	case is:
		in.Kind = core.InputRemoveVoter
	default:
		in.Kind = core.InputAddVoter
	}
	if err := n.input(&in, driver.Link{}); err != nil {
		return err
	}
	// A leader with an unreplicated voter set may return after the others have moved on without that set.
	if alone := n.up && n.raw.VoterSet().Offset >= n.core.State().HighWatermark; alone && r.chance(c.knobs.isolateLeader) && c.happens(Isolate, n, nil) {
		c.partition(Isolate, n, r)
	}
	return nil
}

// changed handles the result of a voter change. It returns false if the result belongs to a client operation.
func (c *cluster) changed(n *node, id core.ClientID, result core.Result) (is bool, err error) {
	asked, is := c.changes[id]
	if !is {
		return false, nil
	}
	delete(c.changes, id)
	switch {
	case asked != n:
		return true, violated("CompletedOnce", "change %d of the voter set completed at another node", id)
	case result.Error == core.None:
		c.met(VoterChangeDone)
	}
	return true, nil
}

// countVoterChanges counts the voter changes in an event.
func (c *cluster) countVoterChanges(n *node, e *event.Event) {
	if e.Args.Voter != nil {
		switch own := e.Args.Voter.ID == int32(n.id); {
		case e.Action == "AddVoter":
			c.met(VoterAdded)
		case e.Action == "RemoveVoter" && own:
			c.met(LeaderRemoved)
		}
	}
	if e.State.Has&event.HasVoters == 0 || e.Log == nil {
		return
	}
	if e.Log.Truncated >= 0 {
		c.met(VotersTruncated)
	}
	if e.Log.Reset > 0 {
		c.met(VotersInstalled)
	}
}
