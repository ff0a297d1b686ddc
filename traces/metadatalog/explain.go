package metadatalog

// This file finds the cause of a partition's change, by trying each in the specification.

import (
	"fmt"

	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/spec/designs/leadership"
)

// cause is why a controller changes a partition. The log does not record it, but the specification
// gives the result of each cause.
type cause uint8

const (
	unexplained cause = iota
	alterISR          // AlterPartition
	leaves            // a broker is fenced, shutting down or unregistered, or its directory has failed
	returned          // a broker returns after an unclean shutdown, or without a directory
	joins             // a broker is unfenced, or the controller re-examines the partition
	preferred
	unclean
	reassigned
	cancelled
	assigned // AssignReplicasToDirs
	cleared  // kraftd clears the ELR for a change of min.insync.replicas
)

// reason is a cause and the broker that it concerns.
type reason struct {
	cause  cause
	broker int8
	// want is the result of the closest cause, for a change that no cause explains.
	want leadership.Partition
	is   leadership.Partition
}

// action returns the action of the specification, as far as its goals tell the causes apart.
func (r reason) action(on *placement) leadership.Action {
	switch {
	case r.cause == preferred:
		return leadership.PreferLeader
	case r.cause == leaves && on.brokers[r.broker].stopping:
		return leadership.ShutDown
	}
	return leadership.AlterPartition
}

// version36 is metadata.version 3.6.
const version36 = 12

// explain finds a cause for which the specification gives the same partition.
func (j *validator) explain(p *partition, old *leadership.Partition, r *records.PartitionChangeRecord) reason {
	is, moves := &p.Partition, r.Replicas != nil || r.AddingReplicas != nil || r.RemovingReplicas != nil
	_, active := p.on.states()
	_, joining := p.on.joining()
	limits := j.minISROf(p.topic)
	base := old.Same()
	base.Active, base.HasELR = active, j.hasELR()
	if v := j.features["metadata.version"]; v != 0 && v < version36 {
		base.ShrinkElects = true
	}
	var first reason
	try := func(c cause, b int8, target leadership.Target) bool {
		// A cancelled reassignment may have removed the last leader. If it is elected anyway, ReplicasOnly reports it.
		target.Active &= is.Replicas | leadership.Of(is.Leader)
		for i, rules := range j.rules {
			if i > 0 && target.Adding|target.Removing|(old.Replicas|old.ELR)&^target.Replicas == 0 {
				break // the results differ only in the replica set
			}
			for _, target.MinISR = range limits {
				want := rules.Change(*old, target)
				elected := want.Leader != old.Leader && want.Leader != leadership.None
				if target.MinISR == 1 && elected && is.ELR == 0 {
					want.ELR = 0 // kraftd kept the ELR while min.insync.replicas was lowered, and clears it now
				}
				ok := same(&want, is)
				if ok || first.cause == unexplained {
					first = reason{cause: c, broker: b, want: want, is: *is}
				}
				if ok {
					return true
				}
				if !target.HasELR {
					break
				}
			}
		}
		return false
	}
	ends := old.Adding|old.Removing != 0 && is.Adding|is.Removing == 0

	// The leader requests a new ISR, which may complete a reassignment.
	ask := base
	ask.ISR, ask.Recovered = is.ISR, is.Recovering == 0
	if ends {
		ask.ISR |= old.ISR & old.Removing
	}
	asked := old.Leader != leadership.None && ask.ISR.Has(old.Leader) && ask.ISR&^joining == 0 && (!moves || ends)
	if ask.ISR != old.ISR || old.Recovering != is.Recovering || ends {
		if asked && try(alterISR, old.Leader, ask) {
			return first
		}
		if ends && asked { // a removed replica may leave the ISR in the same request
			ask.ISR = is.ISR
			if ask.ISR.Has(old.Leader) && try(alterISR, old.Leader, ask) {
				return first
			}
		}
	}
	// A broker that registers again may omit the directory from which it leads. Any request of that leader then starts an election,
	// which may be unclean if it has named no other replica that can lead.
	if !moves && (joining &^ active).Has(old.Leader) {
		alone := ask
		alone.ISR, alone.Election = leadership.Of(old.Leader), leadership.Unclean
		if asked && try(alterISR, old.Leader, ask) || try(alterISR, old.Leader, alone) {
			return first
		}
	}
	to := base
	if moves {
		// The request named some replicas, which may differ from the result.
		for _, named := range []leadership.Set{is.Replicas &^ is.Removing, is.Replicas, is.Replicas | old.Replicas} {
			for _, rules := range j.rules {
				if try(reassigned, leadership.None, rules.Reassign(old, base, named)) {
					return first
				}
			}
		}
	}
	// A broker leaves.
	for s := old.ISR | old.ELR; s != 0; s &= s - 1 {
		b := s.First()
		for _, election := range []leadership.Election{leadership.Online, leadership.Unclean} {
			gone := base
			gone.ISR, gone.Active, gone.Election = old.ISR&^leadership.Of(b), active&^leadership.Of(b), election
			if old.ISR.Has(b) && try(leaves, b, gone) {
				return first
			}
			gone.Stopped = leadership.Of(b)
			if try(returned, b, gone) {
				return first
			}
		}
	}
	isForgotten := old.Last != leadership.None && is.Last == leadership.None && is.Leader == leadership.None
	if isForgotten && base.HasELR && !moves { // kraftd forgets a last known leader whose directory is gone
		emptied := base
		emptied.Active &^= leadership.Of(old.Last)
		if try(returned, old.Last, emptied) {
			return first
		}
	}
	if (old.Leader == leadership.None || same(old, is)) && try(joins, leadership.None, base) {
		return first
	}
	if !base.HasELR && old.ISR == 0 && old.ELR.Has(is.Leader) { // Kafka elects from an ELR that outlives its feature
		to = base
		to.ISR = leadership.Of((old.ELR & active).First())
		if try(joins, leadership.None, to) {
			return first
		}
	}
	if r.Directories != nil && !moves { // before 4.3 a broker that named its directories cleared the ELR
		to = base
		to.HasELR = false
		if try(joins, leadership.None, to) {
			return first
		}
	}
	if kept := *old; old.Leader != leadership.None && old.ELR != 0 && !moves {
		kept.ELR = 0
		if same(&kept, is) {
			return reason{cause: cleared}
		}
	}
	to = base
	to.Election = leadership.Preferred
	if (old.Leader == leadership.None || active.Has(old.Leader)) && try(preferred, leadership.None, to) {
		return first
	}
	to.Election = leadership.Unclean
	if old.Leader == leadership.None && try(unclean, leadership.None, to) {
		return first
	}
	if moves {
		to = base
		to.ISR, to.Replicas, to.Adding, to.Removing = old.ISR&^old.Adding, is.Replicas, 0, 0
		for _, to.Election = range []leadership.Election{leadership.Online, leadership.Unclean} {
			if try(cancelled, leadership.None, to) {
				return first
			}
		}
		if to.ISR == 0 && old.Adding|old.Removing != 0 { // the first replica counts as in sync (PartitionReassignmentRevert)
			to.ISR = leadership.Of(is.Replicas.First())
			if try(cancelled, leadership.None, to) {
				return first
			}
		}
	}
	if !asked || first.cause == unexplained {
		first.want = *old
	}
	first.cause = unexplained
	return first
}

// same compares the fields that a change determines. Releases differ in how they record the last leader.
func same(a, b *leadership.Partition) bool {
	x := *a
	x.Last, x.Epoch = b.Last, b.Epoch
	return x == *b
}

// text describes the cause for an operator.
func (r *reason) text(on *placement) string {
	id := on.id(r.broker)
	switch r.cause {
	case alterISR:
		return fmt.Sprintf("leader %d requested a new ISR", id)
	case leaves:
		return fmt.Sprintf("broker %d left", id)
	case returned:
		return fmt.Sprintf("broker %d stopped uncleanly, or lost a directory", id)
	case joins:
		return "a broker returned"
	case preferred:
		return "a preferred leader election"
	case unclean:
		return "an unclean election"
	case reassigned:
		return "a reassignment"
	case cancelled:
		return "a reassignment is cancelled"
	case assigned:
		return "a replica is assigned to another directory"
	case cleared:
		return "min.insync.replicas changes"
	}
	if r.want == r.is {
		return "no event explains this record: it changes nothing"
	}
	return "no event explains this record: " + differences(on, &r.want, &r.is)
}

// short is like text, without the differences.
func (r *reason) short(on *placement) string {
	if r.cause == unexplained {
		return "unexplained"
	}
	return r.text(on)
}

// differences lists the fields in which two partitions differ.
func differences(on *placement, want, is *leadership.Partition) (text string) {
	add := func(name string, w, i any) {
		if fmt.Sprint(w) != fmt.Sprint(i) {
			if text != "" {
				text += ", "
			}
			text += fmt.Sprintf("%s %v where the rules give %v", name, i, w)
		}
	}
	add("leader", on.id(want.Leader), on.id(is.Leader))
	add("ISR", on.ids(want.ISR), on.ids(is.ISR))
	add("ELR", on.ids(want.ELR), on.ids(is.ELR))
	add("replicas", on.ids(want.Replicas), on.ids(is.Replicas))
	add("adding", on.ids(want.Adding), on.ids(is.Adding))
	add("removing", on.ids(want.Removing), on.ids(is.Removing))
	add("leader epoch", want.LeaderEpoch, is.LeaderEpoch)
	add("recovering", want.Recovering == 1, is.Recovering == 1)
	return text
}

// describe returns the text of a fault.
func (j *validator) describe(p *partition, f leadership.Fault) string {
	on := p.on
	unfenced, active := on.states()
	switch f {
	case leadership.LeaderOutside:
		return fmt.Sprintf("leader %d is not in the ISR %v", on.id(p.Leader), on.ids(p.ISR))
	case leadership.LeaderFenced:
		return fmt.Sprintf("leader %d is fenced: its failure would go unnoticed", on.id(p.Leader))
	case leadership.ISRFenced:
		return fmt.Sprintf("fenced replicas %v are in the ISR %v", on.ids(p.ISR&^unfenced), on.ids(p.ISR))
	case leadership.NoLeader:
		return fmt.Sprintf("the partition has no leader, although %v may lead (ISR %v, ELR %v, last leader %d)", on.ids(p.CouldLead()&active), on.ids(p.ISR), on.ids(p.ELR), on.id(p.Last))
	}
	if f == leadership.Endless {
		return fmt.Sprintf("a reassignment can never end: adding %v, removing %v, ISR %v", on.ids(p.Adding), on.ids(p.Removing), on.ids(p.ISR))
	}
	return fmt.Sprintf("ISR %v and ELR %v overlap, or are not among the replicas %v", on.ids(p.ISR), on.ids(p.ELR), on.ids(p.Replicas))
}
