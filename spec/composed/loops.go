package composed

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the loops over records and snapshots that the actions need.
// The proof does not read this file, but relies on its contracts in internal/proof/meaning. A change needs the review that
// spec/reviewed.go describes.

// Views returns a replica's record as a controller and as a node see it.
func Views(run kraft.Run) (bootstrap.Record, clusterid.Record) {
	return forController(run), forNode(run)
}

// ControllerLog converts each record of a replica's log with forController.
func ControllerLog(l *kraft.Log) (out bootstrap.Log) {
	at := 0
	for _, run := range l.Runs() {
		record := forController(single(run))
		for range run.Count {
			out[at] = record
			at++
		}
	}
	return out
}

// NodeLog converts each record of a replica's log with forNode.
func NodeLog(l *kraft.Log) (out clusterid.Log) {
	if l.End() > clusterid.MaxLog {
		panic(fmt.Errorf("the log has more than %d records: lower records or epochs", clusterid.MaxLog))
	}
	at := 0
	for _, run := range l.Runs() {
		record := forNode(single(run))
		for range run.Count {
			out[at] = record
			at++
		}
	}
	return out
}

// shortEpoch returns the epoch of a record in the one byte that a view has for it.
func shortEpoch(run kraft.Run) uint8 { return uint8(run.Epoch) }

// single returns one record of a run, so that no view depends on how records are grouped.
func single(run kraft.Run) kraft.Run {
	run.Count = 1
	return run
}

// Held returns those of some contents that belong to a snapshot, in the order of the snapshots.
func Held(held [MaxHeld]Contents, more Contents, snapshots *kraft.Snapshots) (kept [MaxHeld]Contents) {
	all, n := append(held[:], more), 0
	for _, s := range snapshots.All() {
		i := slices.IndexFunc(all, func(c Contents) bool { return c.End != 0 && kraft.Offset(c.End) == s.End })
		if i < 0 {
			continue
		}
		if n == MaxHeld {
			panic(errors.New("too many snapshots for a state"))
		}
		kept[n] = all[i]
		n++
	}
	return kept
}

// SameSnapshots reports whether two replicas hold the same snapshots.
func SameSnapshots(a, b *kraft.Snapshots) bool { return *a == *b }

// CountOrdinary returns the number of clients' records below an offset.
func CountOrdinary(l *bootstrap.Log, end uint8) (n uint8) {
	for _, r := range l.Records(0, end) {
		if r.Kind() == bootstrap.Ordinary {
			n++
		}
	}
	return n
}

// HasIDFrom reports whether a record from an offset on has a cluster id.
func HasIDFrom(l *kraft.Log, from kraft.Offset) bool {
	end := kraft.Offset(0)
	for _, run := range l.Runs() {
		if end += kraft.Offset(run.Count); end > from && RecordIn(run).ID != clusterid.NoID {
			return true
		}
	}
	return false
}

// LedAfterBootstrap reports whether a log has a bootstrap, and then the records of a later leader.
func LedAfterBootstrap(l *kraft.Log) bool {
	var begun, led kraft.Epoch
	for _, run := range l.Runs() {
		switch r := RecordIn(run); {
		case hasBootstrapVersion(r):
			begun = run.Epoch
		case r.Kind == kraft.LeaderChange:
			led = run.Epoch
		}
	}
	return begun > 0 && led > begun
}
