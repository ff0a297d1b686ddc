package leadership

// Fault is an invalid state of one partition. The models check for it in every reachable state, and the metadata
// log validator after every batch.
type Fault uint8

// Values of Fault, one bit each.
const (
	// LeaderOutside means that the leader is not in the ISR.
	LeaderOutside Fault = 1 << iota
	// LeaderFenced means that the leader has no session, so its failure would not be detected.
	LeaderFenced
	// ISRFenced means that a replica in the ISR has no session.
	ISRFenced
	// NoLeader means that the partition has no leader although a replica could lead.
	NoLeader
	// Outside means that the ISR or ELR has a broker that is not a replica, or that a replica is in both.
	Outside
	// Endless means that a reassignment waits for a replica that it removes, or has nothing left to wait for.
	Endless
)

// Faults lists the names of the faults in the order of their bits.
var Faults = []string{"LeaderInISR", "LeaderHasSession", "ISRHasSessions", "LedIfPossible", "ReplicasOnly", "MoveEnds"}

func (f Fault) when(is bool) Fault {
	if is {
		return f
	}
	return 0
}

// Judge returns the faults of a partition. unfenced holds the brokers with a session, and active those of them that
// are not in controlled shutdown.
func (p *Partition) Judge(unfenced, active Set) (f Fault) {
	if p.Leader != None {
		f |= LeaderOutside.when(!p.ISR.Has(p.Leader))
		f |= LeaderFenced.when(!unfenced.Has(p.Leader))
		f |= ISRFenced.when(p.ISR&^unfenced&^Of(p.Leader) != 0)
	} else if p.CouldLead()&active != 0 {
		f |= NoLeader
	}
	f |= Outside.when((p.ISR|p.ELR|p.Adding|p.Removing)&^p.Replicas != 0 || p.ISR&p.ELR != 0)
	f |= Endless.when(p.Adding&p.Removing != 0 || p.Adding|p.Removing != 0 && p.ISR == p.Replicas)
	return f
}

// CouldLead returns the brokers that may lead a leaderless partition once they are active: the in-sync
// replicas or, if there are none, the last known leader.
func (p *Partition) CouldLead() Set {
	if s := p.InSync() & p.Replicas; s != 0 {
		return s
	}
	return Of(p.Last)
}
