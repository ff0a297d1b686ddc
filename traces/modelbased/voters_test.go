package modelbased_test

import (
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the steps that change the voters, and their records.

// changeClient is the client id for changes of the voters.
const changeClient core.ClientID = 1 << 20

func voter(id kraft.ID) core.Voter {
	return core.Voter{Key: core.ReplicaKey{ID: core.ReplicaID(id), Directory: core.DirectoryID{1, byte(id)}}, Info: "first"}
}

func votersOf(set kraft.Set) (list []core.Voter) {
	for id := kraft.ReplicaA; id <= kraft.MaxReplicas; id++ {
		if set.Has(id) {
			list = append(list, voter(id))
		}
	}
	return list
}

func setOf(voters []core.Voter) (set kraft.Set) {
	for _, v := range voters {
		set = set.With(kraft.ID(v.Key.ID))
	}
	return set
}

// appendVoters appends the voter set of an operation, after a KRaftVersion record if withVersion is set.
func (c *cluster) appendVoters(n *member, op *core.Op, withVersion bool) {
	run := kraft.Run{Count: 1, Epoch: kraft.Epoch(op.Epoch), Origin: n.id, Kind: kraft.KRaftVersion}
	if withVersion {
		n.log.Append(c.ctx.MarkUpgrade(run))
	}
	run.Kind, run.Voters = kraft.KRaftVoters, setOf(op.VoterSet)
	n.log.Append(run)
}

// voterSets returns those that a start finds in the zero checkpoint and the log.
func (c *cluster) voterSets(n *member) (sets []core.VoterSet) {
	if c.ctx.Dynamic && !c.ctx.BeginsStatic {
		sets = []core.VoterSet{{Offset: core.ZeroCheckpoint, Voters: votersOf(c.ctx.Voters)}}
	}
	for at := range n.log.End() {
		if r := n.log.At(at); r.Kind == kraft.KRaftVoters {
			sets = append(sets, core.VoterSet{Offset: core.Offset(at), Voters: votersOf(r.Voters)})
		}
	}
	return sets
}

// controlsOf returns the control records of a batch with one record.
func controlsOf(r kraft.Run) []core.ControlRecord {
	switch r.Kind {
	case kraft.KRaftVersion:
		return []core.ControlRecord{{Kind: core.KRaftVersionRecord}}
	case kraft.KRaftVoters:
		return []core.ControlRecord{{Kind: core.KRaftVotersRecord, Voters: votersOf(r.Voters)}}
	}
	return nil
}

// askChange asks a core for a change of the voters.
func (c *cluster) askChange(n *member, a kraft.ActionID, args kraft.Args) ([]done, reason, error) {
	n.changes++
	in := core.Input{Client: changeClient + n.changes, Voter: voter(args.Voter), Epoch: core.Epoch(n.spec.Election.Epoch)}
	switch a {
	case kraft.ActionRemoveVoter:
		in.Kind = core.InputRemoveVoter
	case kraft.ActionUpdateVoter:
		in.Kind, in.Voter.Info = core.InputUpdateVoter, fmt.Sprint("after change ", n.changes)
	case kraft.ActionUpgradeKRaftVersion:
		in.Kind, in.VoterSet = core.InputUpgradeKRaftVersion, votersOf(c.ctx.Voters)
	default:
		in.Kind = core.InputAddVoter
		if list, why, err := c.input(n, in, nil, args); err != nil || len(list) > 0 {
			return list, why, err
		}
		in.Kind = core.InputVoterChecked
	}
	return c.input(n, in, nil, args)
}

// changeVoters makes a leader take a change that the specification allows.
func (c *cluster) changeVoters(n *member, a kraft.ActionID, args kraft.Args) ([]done, reason, error) {
	list, why, err := c.askChange(n, a, args)
	if err != nil || len(list) > 0 {
		return list, why, err
	}
	c.over = true // the request may still be pending
	r := &n.spec
	hasCaughtUp := func(id kraft.ID) bool { return id == r.ID || r.End[id.Index()] == r.Log.End() }
	switch {
	case a == kraft.ActionAddVoter && !hasCaughtUp(args.Voter), a == kraft.ActionUpgradeKRaftVersion:
		return nil, waitsForVoters, nil
	}
	return nil, otherwise, fmt.Errorf("%v does not take %s of %v, which it may", n.id, a, args.Voter)
}
