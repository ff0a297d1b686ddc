package leadership

// Rules holds the decisions that a mutation can override.
type Rules struct {
	// Completes reports whether a reassignment can end (PartitionReassignmentReplicas).
	Completes func(t *Target) bool
	// Moves returns the replicas that a reassignment adds and removes. It may replace an earlier reassignment.
	Moves func(p *Partition, to Set) (adding, removing Set)
	// KeepsELR returns the ELR of a partition whose ISR is smaller than min.insync.replicas.
	KeepsELR func(p *Partition, t *Target) Set
	// LastKnownMayLead reports whether the last leader may be elected when the ISR and ELR are empty.
	LastKnownMayLead func(p *Partition, t *Target) bool
	// RecallsLast makes the last in-sync replica the last known leader, if the partition lost its leader before the ELR was enabled.
	RecallsLast bool
	// ForgetsEmptied forgets a last known leader whose directory is gone, unless it is the only replica.
	ForgetsEmptied bool

	// MayJoin reports whether the controller accepts replica b into the ISR, given the incarnation that the leader
	// names.
	MayJoin func(c *Controller, b int, life Life) bool
	// IsLatest reports whether the leader's request is based on the current state.
	IsLatest func(p *Partition, a *Alter) bool
	// WasClean reports whether a registering broker lost no data when it stopped.
	WasClean func(n *Broker) bool
	// Removes reports whether a broker that registers again leaves the ISR and its leadership.
	Removes func(c *Controller, b int) bool
	// Watches makes a newly active controller start the session timers of all brokers.
	Watches bool
	// Together handles simultaneous session expiries in one step, all from the same state.
	Together bool
	// ClearsELR makes a change of min.insync.replicas clear the ELR.
	ClearsELR bool
	// ClearsOffline makes it do so without a leader, even in a model with KeepsOffline.
	ClearsOffline bool
	// OutlastsElection keeps such an ELR after the next election, even if the leader may commit alone.
	OutlastsElection bool
	// AnyDirectory lets the controller assign a replica to a directory that its broker never registered.
	AnyDirectory bool
	// DistrustsRecreated makes a replica ineligible when it is assigned away from a directory that its broker no longer has.
	DistrustsRecreated bool
	// DistrustsRetired makes a replica ineligible when its broker registers without another directory.
	DistrustsRetired bool

	// Counts returns the replicas that the leader waits for before it commits.
	Counts func(n *Broker, stopping Set) Set
	// MayCommit reports whether the ISR is large enough to commit.
	MayCommit func(n *Broker, minISR uint8) bool
	// CaughtUp reports whether a replica may join the ISR.
	CaughtUp func(n *Broker, f int) bool
	// Names returns the incarnation of replica f that a leader names in its request to the controller.
	Names func(n *Broker, f int) Life
	// CommitsAnew makes a leader recompute its high watermark when the ISR changes.
	CommitsAnew bool
	// AnyEpoch makes a leader respond to followers that are in another leader epoch.
	AnyEpoch bool
	// Truncates makes a follower remove the messages that its leader lacks.
	Truncates bool

	// ChecksLog reports whether a follower compares its log with the leader's when it learns the new epoch in p.
	ChecksLog func(n *Broker, p *Partition) bool
	// CountsDiverging makes a leader record the offset of a fetch that diverges as the follower's progress.
	CountsDiverging bool
	// Accepts reports whether a follower acts on a response.
	Accepts func(n *Broker, r *Response) bool
	// ListsOffsets reports whether a leader returns its end offset to consumers (KIP-207).
	ListsOffsets func(n *Broker) bool
}

// ReleasedRules returns the rules of Kafka 4.0 to 4.4, including their bugs (docs/findings.md).
func ReleasedRules() *Rules {
	r := CleanRules()
	r.KeepsELR, r.Moves = releasedELR, releasedMoves
	r.RecallsLast, r.DistrustsRecreated, r.ForgetsEmptied = false, false, false
	return r
}

// EarlierRules returns the rules of Kafka 4.0 to 4.2, in which a reassignment waits for every replica, including
// existing ones (KAFKA-19975).
func EarlierRules() *Rules {
	r := ReleasedRules()
	r.Completes = func(t *Target) bool {
		stay := t.Replicas &^ t.Removing
		return stay != 0 && stay&^t.ISR == 0
	}
	return r
}

func releasedELR(p *Partition, t *Target) Set { return (p.ELR | p.ISR) &^ t.ISR &^ t.Stopped }

// releasedMoves keeps a reassignment's adding and removing sets, unless the next one adds or removes a replica.
func releasedMoves(p *Partition, to Set) (adding, removing Set) {
	adding, removing = p.Adding, p.Removing
	if come := to &^ p.Replicas; come != 0 {
		adding = come
	}
	if gone := p.Replicas &^ to; gone != 0 {
		removing = gone
	}
	return adding, removing
}

// CleanRules returns the rules of Kafka 4.4 with its known bugs fixed.
func CleanRules() *Rules {
	return &Rules{
		Completes: func(t *Target) bool {
			stay, rest := t.Replicas&^t.Removing, t.ISR&^t.Removing
			return stay != 0 && (t.Removing == 0 || rest != 0) && t.Adding&^rest == 0 &&
				(t.Adding.Len() >= t.Removing.Len() || stay&^rest == 0)
		},
		Moves: func(p *Partition, to Set) (adding, removing Set) {
			return (p.Adding | to&^p.Replicas) & to, p.Replicas &^ to
		},
		KeepsELR:         func(p *Partition, t *Target) Set { return (p.ELR | p.ISR) & t.Replicas &^ t.ISR &^ t.Stopped },
		LastKnownMayLead: func(p *Partition, t *Target) bool { return t.Active.Has(p.Last) },
		RecallsLast:      true,
		ForgetsEmptied:   true,

		MayJoin: func(c *Controller, b int, life Life) bool {
			return c.active().Has(int8(b)) && life != EarlierLife
		},
		IsLatest: func(p *Partition, a *Alter) bool {
			return a.LeaderEpoch == uint8(p.LeaderEpoch) && a.Current == 1
		},
		WasClean:  func(n *Broker) bool { return n.Clean == 1 },
		Removes:   func(*Controller, int) bool { return true },
		Watches:   true,
		ClearsELR: true,

		DistrustsRecreated: true,

		Counts:    func(n *Broker, _ Set) Set { return Set(n.ISR | n.Pending) },
		MayCommit: func(n *Broker, minISR uint8) bool { return Set(n.ISR).Len() >= int(minISR) },
		CaughtUp: func(n *Broker, f int) bool {
			return n.With[f] != UnknownLife && n.Has[f] >= n.HighWatermark && n.Has[f] >= n.Began
		},
		Names:       func(n *Broker, f int) Life { return n.With[f] },
		CommitsAnew: true,
		Truncates:   true,

		ChecksLog:    func(*Broker, *Partition) bool { return true },
		Accepts:      func(n *Broker, r *Response) bool { return r.LeaderEpoch == n.LeaderEpoch && r.Offset == n.Log.End() },
		ListsOffsets: func(n *Broker) bool { return n.HighWatermark >= n.Began },
	}
}
