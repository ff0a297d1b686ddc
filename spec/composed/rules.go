package composed

import (
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// Rules holds the rules of the three specifications and the rules for their interaction.
type Rules struct {
	Spec      *kraft.Rules
	Bootstrap *bootstrap.Rules
	ClusterID *clusterid.Rules

	// MayAppend reports whether a state machine may write its activation records. It passes the epoch of its
	// leadership to the replica (RaftClient.prepareAppend).
	MayAppend func(p *Process) bool
	// LoadedAtStart returns the log prefix that a state machine treats as committed at a start. The high watermark
	// is not stored.
	LoadedAtStart func(p *Process) uint8
	// SnapshotEnd returns the end offset of the snapshot that a state machine writes.
	SnapshotEnd func(p *Process) uint8
	// Refuses reports whether a node with id own answers m with INCONSISTENT_CLUSTER_ID.
	Refuses func(own clusterid.ID, m *Msg) bool
	// CountsRefused makes a fetch count as progress before its cluster id is checked.
	CountsRefused bool
	// ExitsOnRefusal makes a node treat the request that it refuses as a fatal error of its own.
	ExitsOnRefusal bool
	// NeedsID requires a bootstrap to include a cluster id if its metadata.version supports ids.
	NeedsID bool
	// DiscardsSnapshots makes a node drop its snapshots when it drops a log that may be another cluster's.
	DiscardsSnapshots bool
	// ScansAnonymously makes a node that looks for its id fetch as replica -1.
	ScansAnonymously bool
	// FormatsAnyLog lets an operator format a node with a log, although the quorum does not list it as a voter.
	FormatsAnyLog bool

	// The remaining rules are attempts to make a replica without an id safe. Only mutations set them.

	// ReplicatesAnonymously makes it fetch as replica -1.
	ReplicatesAnonymously bool
	// Source, if not nil, identifies where its records come from. It drops its log when that changes.
	Source func(leader kraft.ID, connection uint8) uint8
	// DiscardsDirectory makes it draw a new directory id when it drops its log.
	DiscardsDirectory bool

	drop module.Drop
}

// CleanRules returns the rules of Kafka, KIP-1170 and KIP-1262.
func CleanRules() *Rules {
	ids := clusterid.CleanRules()
	return &Rules{
		Spec: kraft.CleanRules(), Bootstrap: bootstrap.CleanRules(), ClusterID: ids,
		MayAppend:         func(p *Process) bool { return p.Claimed == uint8(p.Election.Epoch) },
		LoadedAtStart:     func(p *Process) uint8 { return uint8(p.LogStart) },
		SnapshotEnd:       func(p *Process) uint8 { return p.Controller.Loaded },
		Refuses:           func(own clusterid.ID, m *Msg) bool { return !ids.Accepts(own, m.ID, m.Kind == kraft.FetchSnapshot) },
		NeedsID:           true,
		DiscardsSnapshots: true,
		ScansAnonymously:  true,
	}
}

// correction returns the [contract.Info.Correction] of a model.
func (m *Model) correction() string {
	switch {
	case m.ClusterID:
		return clusterid.Correction
	case m.Bootstraps && m.Snapshots > 0:
		return "a controller steps down before it loads a snapshot"
	}
	return ""
}
