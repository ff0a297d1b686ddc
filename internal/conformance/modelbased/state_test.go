package modelbased_test

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
)

// This file compares the state that [core.State] lacks. TestEveryFieldIsCompared checks that no field is left out.

// differences compares a running core and its disk with the member's replica of the specification.
func (c *cluster) differences(n *member) (d differences) {
	r, s := &n.spec, n.core.State()
	d.state(r, &s)
	d.stored(r, n)
	d.logs("log", &r.Log, &n.log)
	d.logs("disk", &r.Disk, &n.disk)
	d.epochs(r, n.unwrapped)
	d.voters(&c.ctx, r, n.unwrapped, c.rejoinsIn(&r.Log))
	d.votedDirectory("vote for a new directory", &c.ctx, r.ID, r.Election, s.Voted)
	d.votedDirectory("stored vote for a new directory", &c.ctx, r.ID, r.Stored, n.stored.Voted)

	hasWholeSnapshot := r.Fetching.Size > 0 && r.Fetching.Position == r.Fetching.Size
	is(&d, "verifies a snapshot", hasWholeSnapshot, verifyingOf(n.unwrapped).Bool())
	if hasWholeSnapshot {
		d.logs("received snapshot", &r.Fetching.Contents, &n.received)
	}
	is(&d, "truncation pending", r.TruncationPending(), truncatingOf(n.unwrapped).Bool())
	if n.unwrapped.Attachable() { // otherwise the rest is compared after the flush or the verification
		d.attachment(&c.ctx, r, c.attachment(n))
	}
	return d
}

// attachment returns what a core reports at the start of a recording, without the log ends that the specification does not keep.
// That has one for each id: of the directory that the leader's log names, and of a new one only from its fetches as a voter.
func (c *cluster) attachment(n *member) *event.Attach {
	a := n.unwrapped.Attach().Attach
	if a.Leading == nil || !n.unwrapped.VoterSet().Dynamic() {
		return a
	}
	forget := func(p core.Progress) {
		if at := slices.Index(a.Leading.Ends, event.ReplicaEnd{ID: int32(p.Key.ID), Offset: int64(p.End)}); at >= 0 {
			a.Leading.Ends = slices.Delete(a.Leading.Ends, at, at+1)
		}
	}
	rejoined := c.rejoined(&n.log)
	voters, observers, _ := n.unwrapped.Describe(0)
	for _, p := range slices.Concat(voters, observers) {
		id := kraft.ID(p.Key.ID)
		isOtherDirectory := p.Key.Directory != directory(id, rejoined.Has(id))
		if isOtherDirectory || rejoined.Has(id) && n.spec.End[id.Index()] == kraft.Unknown {
			forget(p)
		}
	}
	return a
}

// These read the fields of a core that no method returns.
var (
	epochsOf     = coreField("log", "epochs")
	truncatingOf = coreField("log", "truncating")
	verifyingOf  = coreField("receiving", "verifying")
	voterIndexOf = coreField("self")
)

func coreField(path ...string) func(*core.Replica) reflect.Value {
	var index []int
	t := reflect.TypeFor[core.Replica]()
	for _, name := range path {
		field, ok := t.FieldByName(name)
		if !ok {
			panic(t.String() + " has no field " + name)
		}
		index, t = append(index, field.Index...), field.Type
	}
	return func(r *core.Replica) reflect.Value { return reflect.ValueOf(r).Elem().FieldByIndex(index) }
}

func same[T comparable](d *differences, field string, want, have []T) {
	if !slices.Equal(want, have) {
		d.note(field, slices.Clone(want), slices.Clone(have)) // the originals can then stay on the stack
	}
}

// epochStarts returns where each epoch begins in a log that is kept from an offset.
func epochStarts(l *kraft.Log, start core.Offset) (list []core.EpochStart) {
	at, last := core.Offset(0), kraft.Epoch(0)
	for _, r := range l.Runs() {
		end := at + core.Offset(r.Count)
		if end > start && r.Epoch != last {
			list = append(list, core.EpochStart{Epoch: core.Epoch(r.Epoch), Start: max(at, start)})
			last = r.Epoch
		}
		at = end
	}
	return list
}

// epochs compares the core's index of its log.
func (d *differences) epochs(r *kraft.Replica, code *core.Replica) {
	var have []core.EpochStart
	list := epochsOf(code)
	for i := range list.Len() {
		epoch, start := list.Index(i).Field(0), list.Index(i).Field(1)
		have = append(have, core.EpochStart{Epoch: core.Epoch(epoch.Int()), Start: core.Offset(start.Int())})
	}
	same(d, "epochs of the log", epochStarts(&r.Log, core.Offset(r.LogStart)), have)
}

// voters compares the voter set in force, and each one that a truncation or a snapshot may still need.
func (d *differences) voters(ctx *kraft.Ctx, r *kraft.Replica, code *core.Replica, added rejoins) {
	is(d, "voters", ctx.VoterSet(r), setOf(code.VoterSet().Voters))
	is(d, "is a voter", ctx.IsVoter(r), voterIndexOf(code).Int() >= 0)
	is(d, "record of the voters", code.VoterSetAt(core.Offset(r.Log.End())).Offset, code.VoterSet().Offset)
	for end := r.LogStart; end <= r.Log.End(); end++ {
		want, offset := r.Log.VotersBelow(end)
		have := code.VoterSetAt(core.Offset(end))
		is(d, "voters in the log", cmp.Or(want, ctx.Voters), setOf(have.Voters))
		is(d, "dynamic voters", want != 0 || ctx.Dynamic && !ctx.BeginsStatic, have.Dynamic())
		inSnapshot := r.LogStart - 1 // a snapshot does not keep the offset of its voters
		is(d, "offset of the voters", max(offset, inSnapshot), max(kraft.Offset(have.Offset), inSnapshot))
		for _, v := range have.Voters {
			if id := kraft.ID(v.Key.ID); have.Dynamic() {
				is(d, "key of a voter", voter(id, added.below(end).Has(id)).Key, v.Key)
			}
		}
	}
}

func (d *differences) votedDirectory(field string, ctx *kraft.Ctx, own kraft.ID, want kraft.Election, have core.ReplicaKey) {
	if want.Voted == own || have.ID == core.NoReplica {
		return // a replica's own vote is for the directory that it has, and [differences.voted] judges a missing vote
	}
	namesDirectory := ctx.Dynamic && !ctx.BeginsStatic
	is(d, field, want.VotedNew, namesDirectory && have != voter(kraft.ID(have.ID), false).Key)
}

// attachment compares what a core reports at the start of a recording: its snapshots, and the state of its role.
func (d *differences) attachment(ctx *kraft.Ctx, r *kraft.Replica, a *event.Attach) {
	var snapshots []core.SnapshotID
	for _, s := range a.Snapshots {
		snapshots = append(snapshots, core.SnapshotID{End: core.Offset(s.End), Epoch: core.Epoch(s.Epoch)})
	}
	same(d, "snapshots", snapshotIDs(r), snapshots)
	is(d, "size of the fetched snapshot", r.Fetching.Size*partBytes, a.FetchingSize)
	is(d, "has fetched", r.HasFetched, a.Fetched)

	var granted kraft.Set
	for _, by := range a.Granted {
		granted = granted.With(kraft.ID(by))
	}
	is(d, "granted", r.Granted&ctx.VoterSet(r), granted) // a removed voter may stand, and keeps no vote of its own
	if a.Leading != nil {
		is(d, "LeaderChange written", r.LeaderChangeWritten, a.Leading.LeaderChange)
		d.ends(ctx, r, a.Leading)
		d.reads(r, a.Leading)
	}
}

func snapshotIDs(r *kraft.Replica) (list []core.SnapshotID) {
	for _, s := range r.Snapshots.All() {
		list = append(list, snapshotID(s))
	}
	return list
}

// ends compares what a leader knows of the others' logs. Observers count only where they can become voters.
func (d *differences) ends(ctx *kraft.Ctx, r *kraft.Replica, l *event.Leading) {
	want, have := r.End, r.End
	isStatic, voters := r.Voters == 0, ctx.VoterSet(r)
	for i := range have {
		if !isStatic || voters.Has(kraft.ID(i+1)) {
			have[i] = kraft.Unknown
		}
	}
	for _, end := range l.Ends {
		have[kraft.ID(end.ID).Index()] = kraft.Offset(end.Offset)
	}
	is(d, "log ends of the others", want, have)
}

// reads compares a leader's pending reads. The core lists a voter once for each read that it has confirmed.
func (d *differences) reads(r *kraft.Replica, l *event.Leading) {
	is(d, "reading", r.Reading, l.Read != 0)
	is(d, "read offset", int64(r.ReadOffset), l.ReadOffset)
	if r.Reading {
		is(d, "last read", int64(r.LastRead()), l.Read)
	}
	var confirmed kraft.Set
	var later [kraft.MaxReplicas]uint8
	for _, number := range l.Confirmed {
		by := kraft.ID(number)
		if confirmed.Has(by) {
			later[by.Index()]++
		}
		confirmed = confirmed.With(by)
	}
	is(d, "confirmed", r.Confirmed, confirmed)
	is(d, "later confirmations", r.LaterConfirmations, later)
}
