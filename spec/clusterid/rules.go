package clusterid

// Rules holds the named decisions of a node or a leader. A mutation overrides one of them.
type Rules struct {
	// IsBootstrap reports whether the node takes part in electing the first leader, and so must have been
	// formatted.
	IsBootstrap func(n *Node) bool
	// StaticMayDiscover selects revision R2, in which the voters of a static quorum need not be formatted.
	StaticMayDiscover bool
	// Treats returns the node's interpretation of a meta.properties file.
	Treats func(m Meta) Meta
	// Agree returns the id that the directories share, or false if they have different ids.
	Agree func(ids []ID) (ID, bool)
	// LocalID returns the id that the node finds in its own log or snapshot at startup.
	LocalID func(n *Node) ID
	// ChecksZero requires the id in the zero checkpoint to match meta.properties.
	ChecksZero bool
	// Discards keeps a node without an id from starting on a log, whose cluster is unknown. A broker drops that log. A
	// controller may have acknowledged it as a voter, and refuses to start, unless ControllerDiscards is set.
	Discards, ControllerDiscards bool
	// ScansFirst makes a node find its id before it becomes a replica (scan.go).
	ScansFirst bool
	// MayRead reports whether a scan may use a batch.
	MayRead func(b Batch) bool
	// ResumesScan continues a scan over the next connection.
	ResumesScan bool
	// IgnoresStaticVoters lets a node join a quorum in which a static voter has its node id.
	IgnoresStaticVoters bool
	// Found returns the id that a scan has found, if any. claimed is the id that the leader gives as its own.
	Found func(s *Scan, claimed ID) ID
	// Seen returns the id that a replica without one takes from its log. hw is the high watermark.
	Seen func(n *Node, l *Log, hw uint8, leader ID) ID
	// WriteID returns the cluster id to write to directory d.
	WriteID func(n *Node, d int) ID
	// DirID returns the directory id to write to directory d.
	DirID func(n *Node, d int) uint8
	// Persisted reports whether the directories hold the target id, so that the node may use it in memory.
	Persisted func(r *Rules, n *Node) bool
	// RequestID returns the cluster id that the node sends in a request.
	RequestID func(n *Node) ID
	// Accepts reports whether a leader with id own serves a request with id asked. snapshot is set for
	// FetchSnapshot.
	Accepts func(own, asked ID, snapshot bool) bool
	// AcceptsRegistration is like Accepts for a registration, whose id must not be null.
	AcceptsRegistration func(own, asked ID) bool
	// MayRegister, MayJoin and MayStand report whether the node knows enough to register, auto-join and stand for
	// election.
	MayRegister, MayJoin, MayStand func(n *Node) bool
	// MismatchEnds and MismatchWipes select a node's reaction to INCONSISTENT_CLUSTER_ID.
	MismatchEnds, MismatchWipes bool
	// HasDeadline stops a node that makes no progress.
	HasDeadline bool
	// Locks restricts each directory to one process.
	Locks bool
	// UpgradeID returns the id that an upgrade writes. UpgradeAtomic puts the id in the same batch as the
	// metadata.version.
	UpgradeID     func(cluster int) ID
	UpgradeAtomic bool
	// WritesOldID makes a bootstrap include an id even if its metadata.version does not support ids.
	WritesOldID bool
	// Rewrites returns the id that a leader writes although the log already has one, or 0 to write none.
	Rewrites func(k *Cluster, own ID) ID
	// DrawsEarly makes a leader use a newly generated id before it is committed (R2).
	DrawsEarly bool
	// SnapshotID returns the id to store in a snapshot.
	SnapshotID func(m Image) ID

	uncorrected bool // see former.go
}

// CleanRules returns the rules of R1, the first revision of KIP-1262.
func CleanRules() *Rules {
	known := func(n *Node) bool { return n.Stage == Known }
	return &Rules{
		IsBootstrap: func(n *Node) bool { return n.Role == StaticVoter || n.Zero == Yes },
		Treats:      func(m Meta) Meta { return m },
		Agree: func(ids []ID) (ID, bool) {
			for _, id := range ids {
				if id != ids[0] {
					return NoID, false
				}
			}
			if len(ids) == 0 {
				return NoID, true
			}
			return ids[0], true
		},
		// Only a snapshot is known to be committed, since the high watermark is not stored.
		LocalID:    func(n *Node) ID { return n.SnapID },
		ChecksZero: true,
		Discards:   true,
		ScansFirst: true,
		MayRead:    func(b Batch) bool { return b.End <= b.HighWatermark },
		// A committed transaction can still be aborted, so its id counts only once it has ended.
		Found: func(s *Scan, _ ID) ID { return s.Image.Stable().ID },
		Seen: func(n *Node, l *Log, hw uint8, _ ID) ID {
			return n.image(l, hw).Stable().ID
		},
		WriteID: func(n *Node, _ int) ID { return n.Target },
		DirID:   func(n *Node, d int) uint8 { return n.Meta[d].Dir },
		Persisted: func(r *Rules, n *Node) bool {
			for d := range MaxDirs {
				if n.online(d) && (!n.written(r, d) || n.Disk[d] != n.Meta[d]) {
					return false
				}
			}
			return true
		},
		RequestID:           func(n *Node) ID { return n.Mem },
		Accepts:             func(own, asked ID, _ bool) bool { return asked == NoID || own == NoID || asked == own },
		AcceptsRegistration: func(own, asked ID) bool { return asked == own && asked != NoID },
		MayRegister:         known, MayJoin: known, MayStand: known,
		HasDeadline:   true,
		Locks:         true,
		UpgradeID:     idOf,
		UpgradeAtomic: true,
		Rewrites:      func(*Cluster, ID) ID { return NoID },
		SnapshotID:    func(m Image) ID { return m.ID },
	}
}

// written reports whether a directory has the required file. Version 1 with the right id is left unchanged.
func (n *Node) written(r *Rules, d int) bool {
	m := n.Meta[d]
	return m.usable() && (m.ID == r.WriteID(n, d) || n.Target == NoID)
}

// zeroID returns the id in the node's zero checkpoint, unless a snapshot has replaced that.
func (n *Node) zeroID(r *Rules) ID {
	if n.LogStart > 0 && !r.uncorrected {
		return NoID
	}
	return n.ZeroID
}
