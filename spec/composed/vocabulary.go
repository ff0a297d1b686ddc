package composed

import (
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed/values"
	"github.com/quorate/quorate/spec/kraft"
)

// Record is what a batch of the log means to a controller and to a node. Package values stores and describes it.
type Record = values.Record

// The kinds of metadata records.
const (
	BeginRecord     = values.BeginRecord
	EndRecord       = values.EndRecord
	AbortRecord     = values.AbortRecord
	VersionRecord   = values.VersionRecord
	RestRecord      = values.RestRecord
	WholeRecord     = values.WholeRecord
	UpgradeRecord   = values.UpgradeRecord
	DowngradeRecord = values.DowngradeRecord
)

// RecordIn returns the record that a run of a replica's log repeats.
func RecordIn(run kraft.Run) Record { return values.RecordIn(run) }

// IDIn returns the cluster id in the bootstrap records of a source.
func IDIn(c bootstrap.Content) clusterid.ID { return values.IDIn(c) }

// DrawnIn returns the id that the leader of an epoch draws.
func DrawnIn(e kraft.Epoch) clusterid.ID { return values.DrawnIn(e) }
