package system

import (
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
	kraftsystem "github.com/quorate/quorate/spec/kraft/system"
)

// MaxDrawingEpochs is the most epochs of a model of R2: each needs an id of its own.
const MaxDrawingEpochs = kraft.Epoch(clusterid.Drawn4 - clusterid.Drawn1 + 1)

// SampleRecords returns records of every kind, from two sources, with several ids, and of both clusters.
func SampleRecords() []kraft.Run {
	runs := []kraft.Run{{Count: 1, Epoch: 1, Origin: composed.Foreigner, Kind: kraft.Data}}
	for _, r := range []composed.Record{
		{Kind: kraft.LeaderChange}, {Kind: composed.BeginRecord}, {Kind: composed.EndRecord}, {Kind: composed.AbortRecord}, {Kind: composed.DowngradeRecord},
		{Kind: composed.VersionRecord, Source: bootstrap.OfZero},
		{Kind: composed.RestRecord, Source: bootstrap.OfZero},
		{Kind: composed.WholeRecord, Source: bootstrap.OfLegacy},
		{Kind: composed.WholeRecord, Source: bootstrap.OfZero, ID: clusterid.Drawn1},
		{Kind: composed.UpgradeRecord, ID: clusterid.OfB},
	} {
		runs = append(runs, kraft.Run{Count: 1, Epoch: 1, Origin: kraftsystem.ReplicaA, Kind: r.Pack()})
	}
	return runs
}
