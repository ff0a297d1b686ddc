// Package setup records how a node bootstraps its cluster (KIP-1170) and learns its cluster id (KIP-1262), as
// actions of spec/bootstrap and spec/clusterid.
//
// Start at [Recorder] and [Recorder.FS]. Disk operations are observed at the file system, so events show what
// actually happened. A controller reports its own decisions. A nil Recorder records nothing.
package setup

import (
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"slices"
	"sync"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/traces/event/setup"
)

// Recorder records the events of one process of a node. It is safe for concurrent use.
type Recorder struct {
	mu   sync.Mutex
	sink func(*setup.Event) error // guarded by mu; nil after an error
	at   func() (inc int32, events int64)
}

// New returns a recorder that calls sink with one event at a time.
func New(sink func(*setup.Event) error) *Recorder {
	return &Recorder{sink: sink}
}

// Watch stamps later events with the replica's incarnation and event count, which it gets by calling at.
func (r *Recorder) Watch(at func() (inc int32, events int64)) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.at = at
}

// Record records an event. After an error it stops recording, and the node is not affected.
func (r *Recorder) Record(e setup.Event) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sink == nil {
		return
	}
	if r.at != nil {
		e.Inc, e.After = r.at()
	}
	if err := r.sink(&e); err != nil {
		slog.Error("cannot write the bootstrap and cluster id trace; tracing has stopped", "error", err)
		r.sink = nil
	}
}

// MetaOf converts meta.properties for an event.
func MetaOf(d metaprops.Dir) setup.Meta {
	switch {
	case d.Err != nil:
		return setup.Meta{Form: setup.Unreadable}
	case !d.Formatted:
		return setup.Meta{Form: setup.Missing}
	}
	m := setup.Meta{Form: [...]string{setup.V0, setup.V1, setup.V2}[d.Version], Cluster: d.ClusterID}
	if d.Directory != (metaprops.DirectoryID{}) {
		m.Directory = d.Directory.String()
	}
	return m
}

// FileOf converts a bootstrap for an event: its records, and whether it is usable.
func FileOf(records [][]byte, err error) setup.File {
	f := setup.File{Unusable: err != nil, Records: len(records)}
	for _, r := range RecordsOf(records) {
		switch r.Kind {
		case setup.MetaVersion:
			f.Level = r.Level
		case setup.ClusterIDRec:
			f.Cluster = r.Cluster
		}
	}
	if len(records) > 0 && !slices.ContainsFunc(records, mayBeSecret) {
		f.Digest = Digest(records)
	}
	return f
}

// mayBeSecret reports whether a record is neither a feature level nor a cluster id. A bootstrap's digest has no key,
// because format and start must agree on it without one. So it must not cover a credential.
func mayBeSecret(record []byte) bool {
	r, err := metadata.Decode(record)
	return err != nil || r.Feature == "" && r.ClusterID == ""
}

// Digest returns a hash of the records' values, which identifies a bootstrap.
func Digest(records [][]byte) string {
	h := sha256.New()
	for _, r := range records {
		h.Write(r)
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// RecordsOf converts records for an event.
func RecordsOf(records [][]byte) (list []setup.Record) {
	for _, b := range records {
		r := RecordOf(b)
		if n := len(list); r.Kind == setup.Data && n > 0 && list[n-1].Kind == setup.Data {
			list[n-1].Count++
			continue
		}
		list = append(list, r)
	}
	return list
}

// modelled lists the types below 128 of the records that the specifications have.
var modelled = []byte{
	metadata.TypeFeatureLevel, metadata.TypeLegacyClusterID,
	metadata.TypeBeginTransaction, metadata.TypeEndTransaction, metadata.TypeAbortTransaction,
}

// RecordOf converts one record for an event.
func RecordOf(b []byte) setup.Record {
	// Every applied record passes here, so the others are not decoded. A type below 128 is the frame's second byte.
	if len(b) < 2 || b[1] < 128 && !slices.Contains(modelled, b[1]) {
		return setup.Record{Kind: setup.Data, Count: 1}
	}
	r, err := metadata.Decode(b)
	if err != nil {
		return setup.Record{Kind: setup.Data, Count: 1}
	}
	switch {
	case r.Type == metadata.TypeBeginTransaction:
		return setup.Record{Kind: setup.Begin}
	case r.Type == metadata.TypeEndTransaction:
		return setup.Record{Kind: setup.EndOfTx}
	case r.Type == metadata.TypeAbortTransaction:
		return setup.Record{Kind: setup.Abort}
	case r.Feature == metadata.VersionFeature:
		return setup.Record{Kind: setup.MetaVersion, Level: r.Level}
	case r.ClusterID != "":
		return setup.Record{Kind: setup.ClusterIDRec, Cluster: r.ClusterID}
	}
	return setup.Record{Kind: setup.Data, Count: 1}
}
