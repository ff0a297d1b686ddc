package metadata

import (
	"errors"
	"path"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/snapshot"
)

// Local describes a metadata log directory before a replica starts on it.
type Local struct {
	// HasZero is set if there is a zero checkpoint, even a superseded one.
	HasZero bool
	// ZeroClusterID is the cluster id in the zero checkpoint, unless that checkpoint is superseded.
	// SnapshotClusterID is the cluster id in the latest snapshot, which is committed. The log is not read, since a
	// starting node does not know which of its records are committed.
	ZeroClusterID, SnapshotClusterID string
	// HasLog is set if there is a log, a snapshot or a replica's state.
	HasLog bool
}

// ReadLocal reads the metadata log directory below metadata.log.dir. An error means that a checkpoint is
// unreadable, and the other fields are still valid.
func ReadLocal(fsys fs.FS, metadataLogDir string) (l Local, err error) {
	dir := path.Join(metadataLogDir, LogDir)
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return l, nil
	}
	if err != nil {
		return l, err
	}
	newest, found := ZeroID, false
	for _, name := range names {
		id, ok := snapshot.ParseFileName(name)
		switch {
		case ok && id == ZeroID:
			l.HasZero = true
		case ok:
			l.HasLog = true
			if !found || newest.Compare(id) < 0 {
				newest, found = id, true
			}
		case strings.HasSuffix(name, ".log"), name == "quorum-state":
			l.HasLog = true
		}
	}
	switch {
	case found:
		l.SnapshotClusterID, err = clusterIDOf(fsys, dir, newest)
	case l.HasZero:
		var b Bootstrap
		b, _, err = ReadZero(fsys, metadataLogDir)
		l.ZeroClusterID = b.ClusterID
	}
	return l, err
}

// clusterIDOf returns the cluster id in a snapshot, or "". A snapshot that does not hold metadata records has no
// cluster id.
func clusterIDOf(fsys fs.FS, dir string, of snapshot.ID) (id string, err error) {
	r, err := snapshot.Open(fsys, dir, of)
	if err != nil {
		return "", err
	}
	defer r.Close()
	var version Version
	err = r.Records(func(value []byte) error {
		switch record, err := Decode(value); {
		case err != nil:
		case record.Feature == VersionFeature:
			version = Version(record.Level)
		case record.ClusterIDAt(version) != "":
			id = record.ClusterID
		}
		return nil
	})
	return id, err
}
