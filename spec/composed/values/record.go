// Package values stores the metadata records of a process in the log of its replica. It has no rule of the protocol.
package values

import (
	"errors"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// Record is what a batch of the log means to a controller and to a node. A replica only copies it, and adds the
// epoch and the author.
type Record struct {
	// Kind is a kind of metadata record, or one of a replica's own.
	Kind kraft.RecordKind
	// Source is the file from which a bootstrap record was copied.
	Source bootstrap.Content
	// ID is the id in the batch's ClusterIdRecord, if it has one.
	ID clusterid.ID
}

// The kinds of metadata records.
const (
	// These three begin, end and abort a transaction (KIP-868).
	BeginRecord = kraft.OwnKinds + iota
	EndRecord
	AbortRecord
	// VersionRecord is a bootstrap's metadata.version.
	VersionRecord
	// RestRecord stands for the other records of a bootstrap, including its ClusterIdRecord.
	RestRecord
	// WholeRecord is a whole bootstrap in one batch.
	WholeRecord
	// UpgradeRecord is a metadata.version that supports cluster ids, with the id in the same batch.
	UpgradeRecord
	// DowngradeRecord is a metadata.version without cluster ids.
	DowngradeRecord = UpgradeRecord + 3 // Pack uses the two numbers before it
)

// A replica's log has one byte for a record's kind, so the whole record is stored there. The lower bits have the kind.
// The upper bits have the id of an upgrade, or else the source. The id of a bootstrap follows from its source, or from
// its epoch if the leader drew it. Checkpoints store this encoding, so it cannot change.
const (
	kindBits = 4
	kindMask = 1<<kindBits - 1

	// These stand for RestRecord and WholeRecord with a drawn id.
	drawnRestRecord  = UpgradeRecord + 1
	drawnWholeRecord = UpgradeRecord + 2
)

// Pack returns the kind under which a replica stores the record.
func (r Record) Pack() kraft.RecordKind {
	kind, value := r.Kind, kraft.RecordKind(r.Source)
	switch isDrawn := r.ID >= clusterid.Drawn1; {
	case kind == UpgradeRecord:
		value = kraft.RecordKind(r.ID)
	case kind == RestRecord && isDrawn:
		kind = drawnRestRecord
	case kind == WholeRecord && isDrawn:
		kind = drawnWholeRecord
	}
	return Join(kind, value)
}

// Join stores a kind and a value in one byte. It panics if one of them needs more than four bits.
func Join(kind, value kraft.RecordKind) kraft.RecordKind {
	if kind|value > kindMask {
		panic(errors.New("a record cannot hold this kind, source or cluster id: lower epochs"))
	}
	return kind | value<<kindBits
}

// Split returns what [Join] has stored.
func Split(joined kraft.RecordKind) (kind, value kraft.RecordKind) {
	return joined & kindMask, joined >> kindBits
}

// RecordIn returns the record that a run of a replica's log repeats.
func RecordIn(run kraft.Run) Record {
	kind, value := Split(run.Kind)
	source := bootstrap.Content(value)
	switch kind {
	case VersionRecord:
		return Record{Kind: kind, Source: source}
	case RestRecord, WholeRecord:
		return Record{Kind: kind, Source: source, ID: IDIn(source)}
	case drawnRestRecord:
		return Record{Kind: RestRecord, Source: source, ID: DrawnIn(run.Epoch)}
	case drawnWholeRecord:
		return Record{Kind: WholeRecord, Source: source, ID: DrawnIn(run.Epoch)}
	case UpgradeRecord:
		return Record{Kind: kind, ID: clusterid.ID(value)}
	}
	return Record{Kind: kind}
}

// IDIn returns the cluster id in the bootstrap records of a source. Only a KIP-1262 format writes one; the
// software's default bootstrap has none.
func IDIn(c bootstrap.Content) clusterid.ID {
	switch c {
	case bootstrap.OfZero:
		return clusterid.OfA
	case bootstrap.OfOther:
		return clusterid.OfB
	}
	return clusterid.NoID
}

// DrawnIn returns the id that the leader of an epoch draws.
func DrawnIn(e kraft.Epoch) clusterid.ID { return clusterid.Drawn1 + clusterid.ID(e-1) }
