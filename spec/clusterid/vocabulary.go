package clusterid

import "github.com/quorate/quorate/spec/clusterid/values"

// The values that the protocol is written in. Package values stores and describes them.
type (
	// ID is a cluster id.
	ID = values.ID
	// Record has a Kind, an epoch, and perhaps an ID. A Log is a sequence of them.
	Record = values.Record
	Kind   = values.Kind
	Log    = values.Log
	// Set is a set of clusters, directories or cluster ids.
	Set = values.Set
)

// MaxLog is the most records that a log has.
const MaxLog = values.MaxLog

// Values of ID.
const (
	NoID   = values.NoID
	OfA    = values.OfA
	OfB    = values.OfB
	Drawn1 = values.Drawn1
	Drawn2 = values.Drawn2
	Drawn3 = values.Drawn3
	Drawn4 = values.Drawn4
)

// Kinds of records.
const (
	NoRecord     = values.NoRecord
	LeaderChange = values.LeaderChange
	Begin        = values.Begin
	End          = values.End
	Abort        = values.Abort
	Version      = values.Version
	NewVersion   = values.NewVersion
	ClusterID    = values.ClusterID
	Upgrade      = values.Upgrade
	Downgrade    = values.Downgrade
)

// NewRecord returns a record of a cluster, which is 0 for A.
func NewRecord(k Kind, epoch uint8, cluster int, id ID) Record {
	return values.NewRecord(k, epoch, cluster, id)
}

// CommonPrefix returns the offset up to which two logs hold the same records.
func CommonPrefix(a, b *Log) uint8 { return values.CommonPrefix(a, b) }

// Has reports whether i is in a set.
func Has(s Set, i int) bool { return values.Has(s, i) }

// With returns a set with i added.
func With(s Set, i int) Set { return values.With(s, i) }

// Size returns the number of members of a set.
func Size(s Set) int { return values.Size(s) }
