package leadership

// Election selects the kind of leader election (PartitionChangeBuilder.Election).
type Election uint8

// An election chooses any replica that keeps the partition online, the preferred replica if it may lead, or any
// active replica.
const (
	Online Election = iota
	Preferred
	Unclean
)

// Target is the requested state of a partition, with the inputs of the decision.
type Target struct {
	ISR, Replicas, Adding, Removing Set
	// Active holds the brokers that may lead: those that are registered and neither fenced nor shutting down.
	Active Set
	// Stopped holds the replicas that returned from an unclean stop and may have lost data.
	Stopped Set
	// Emptied holds those of them whose directory is gone, so that they may have lost everything.
	Emptied Set
	// MinISR is min.insync.replicas. Kafka caps it at a number of replicas.
	MinISR int
	// HasELR is set if the feature eligible.leader.replicas.version is enabled.
	HasELR bool
	// ShrinkElects makes an ISR shrink raise the leader epoch, as with a metadata.version before 3.6.
	ShrinkElects bool
	Recovered    bool // the leader reports that it has recovered
	Election     Election
	// KeepsOffline is [Model].KeepsOffline: the ELR may date from a higher min.insync.replicas.
	KeepsOffline bool
}

// Same returns the target that keeps the partition unchanged if possible.
func (p *Partition) Same() Target {
	return Target{ISR: p.ISR, Replicas: p.Replicas, Adding: p.Adding, Removing: p.Removing}
}

// Reassign returns the target for a new replica set (changePartitionReassignment).
func (r *Rules) Reassign(p *Partition, t Target, to Set) Target {
	t.Adding, t.Removing = r.Moves(p, to)
	t.Replicas = to | p.Replicas
	return t
}

// Change computes every change of a partition. It completes a reassignment if possible, maintains the ELR, and
// elects a leader if the current one cannot continue (PartitionChangeBuilder.build).
func (r *Rules) Change(p Partition, t Target) Partition {
	n := p
	if t.Adding|t.Removing != 0 && r.Completes(&t) {
		t.ISR, t.Replicas, t.Adding, t.Removing = t.ISR&^t.Removing, t.Replicas&^t.Removing, 0, 0
	}
	switch {
	case !t.HasELR:
		n.ELR = 0
	case t.ISR.Len() >= t.MinISR:
		n.ELR = 0
	default:
		n.ELR = r.KeepsELR(&p, &t)
	}
	leader, clean := r.elect(&p, &t, n.ELR)
	elected := leader != p.Leader
	switch {
	case !elected:
	case !clean:
		t.ISR, n.ELR, n.Recovering = Of(leader), 0, 1
	case n.ELR.Has(leader):
		t.ISR, n.ELR = Of(leader), n.ELR&^Of(leader)
		if t.KeepsOffline && t.MinISR == 1 && !r.OutlastsElection {
			n.ELR = 0 // the new leader commits alone
		}
	}
	if t.ISR != 0 || t.HasELR {
		n.ISR = t.ISR
	}
	n.Leader, n.Replicas, n.Adding, n.Removing = leader, t.Replicas, t.Adding, t.Removing
	if t.Recovered {
		n.Recovering = 0
	}
	switch {
	case !t.HasELR:
		n.Last = None
	case elected && leader == None && p.Last == None:
		n.Last = p.Leader
	case elected && leader != None:
		n.Last = None
	case r.RecallsLast && leader == None && p.Last == None && p.InSync().Len() == 1 && n.InSync() == 0:
		n.Last = (p.InSync() & n.Replicas).First()
	}
	if r.ForgetsEmptied && t.Emptied.Has(n.Last) && n.Replicas != Of(n.Last) {
		n.Last = None // any other replica may have more, and only an operator can tell which has most
	}
	if elected || p.Replicas&^n.Replicas != 0 || t.ShrinkElects && p.ISR&^n.ISR != 0 { // a removed replica must see a new leader epoch
		n.LeaderEpoch++
	}
	if n != p {
		n.Epoch++
	}
	return n
}

// elect returns the new leader, and whether the election loses no committed data.
func (r *Rules) elect(p *Partition, t *Target, elr Set) (leader int8, clean bool) {
	from := t.ISR
	if from == 0 {
		from = elr
	}
	from &= t.Active
	preferred := t.Replicas.First()
	switch {
	case t.Election == Preferred && from.Has(preferred):
		return preferred, true
	case p.Leader != None && from.Has(p.Leader):
		return p.Leader, true
	case from&t.Replicas != 0:
		return (from & t.Replicas).First(), true
	case t.HasELR && t.ISR == 0 && elr == 0 && p.Last != None && r.LastKnownMayLead(p, t):
		return p.Last, false
	case t.Election == Unclean && t.Active&t.Replicas != 0:
		return (t.Active & t.Replicas).First(), false
	}
	return None, true
}

// Merge applies a change that was computed from an earlier state of the partition. A record contains only the
// changed fields.
func Merge(p, of, to Partition) Partition {
	if to == of {
		return p
	}
	set := func(now *Set, was, is Set) {
		if is != was {
			*now = is
		}
	}
	set(&p.Replicas, of.Replicas, to.Replicas)
	set(&p.Adding, of.Adding, to.Adding)
	set(&p.Removing, of.Removing, to.Removing)
	set(&p.ISR, of.ISR, to.ISR)
	set(&p.ELR, of.ELR, to.ELR)
	if to.LeaderEpoch != of.LeaderEpoch {
		p.Leader = to.Leader
		p.LeaderEpoch++
	}
	if to.Last != of.Last {
		p.Last = to.Last
	}
	if to.Recovering != of.Recovering {
		p.Recovering = to.Recovering
	}
	p.Epoch++
	return p
}
