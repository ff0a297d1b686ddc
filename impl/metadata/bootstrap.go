package metadata

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

// LogDir is the directory of the metadata log, below metadata.log.dir.
const LogDir = "__cluster_metadata-0"

// LegacyFile is the file in metadata.log.dir in which Kafka 4.3 and earlier store a cluster's initial records. It
// is read but never written.
const LegacyFile = "bootstrap.checkpoint"

// ZeroID is the id of the zero checkpoint, the snapshot before the first record of the log.
var ZeroID = snapshot.ID{End: 0, Epoch: 0}

// Bootstrap is the content of a zero checkpoint or a legacy file. It is written during formatting, and is not
// committed.
type Bootstrap struct {
	// File is the file that the bootstrap was read from.
	File string
	// KRaftVersion and Voters are for the replica: the level of kraft.version, and the initial voters of a dynamic
	// quorum. A static quorum has none.
	KRaftVersion int16
	Voters       []log.Voter
	// Records are the framed metadata records for the controller, in order. A zero checkpoint of Kafka up to 4.3
	// has none.
	Records [][]byte
	// Version is the level of metadata.version in Records, even if no such version exists. It is 0 if Records is
	// empty.
	Version Version
	// ClusterID is the id in the ClusterIdRecord of Records, or empty.
	ClusterID string
}

// ReadZero reads the zero checkpoint under metadata.log.dir. It returns false if there is none, or if a newer
// snapshot supersedes it.
func ReadZero(fsys fs.FS, metadataLogDir string) (b Bootstrap, ok bool, err error) {
	dir := path.Join(metadataLogDir, LogDir)
	id, ok, err := snapshot.Latest(fsys, dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return b, false, nil
	case err != nil || !ok || id != ZeroID:
		return b, false, err
	}
	b, err = read(fsys, path.Join(dir, ZeroID.FileName()))
	return b, err == nil, err
}

// ReadLegacy reads bootstrap.checkpoint in metadata.log.dir. It returns false if there is none.
func ReadLegacy(fsys fs.FS, metadataLogDir string) (b Bootstrap, ok bool, err error) {
	b, err = read(fsys, path.Join(metadataLogDir, LegacyFile))
	if errors.Is(err, fs.ErrNotExist) {
		return b, false, nil
	}
	return b, err == nil, err
}

// read reads a bootstrap file. If it has records, they must set metadata.version (BootstrapMetadata.fromRecords).
// Errors name the file.
func read(fsys fs.FS, name string) (Bootstrap, error) {
	b := Bootstrap{File: name}
	r, err := snapshot.OpenFile(fsys, name, ZeroID)
	if err != nil {
		return b, fmt.Errorf("%s: %w", name, err)
	}
	defer r.Close()
	b.KRaftVersion, b.Voters = r.KRaftVersion(), r.Voters()
	err = r.Records(func(value []byte) error {
		record, err := Decode(value)
		if err != nil {
			return fmt.Errorf("record %d: %w", len(b.Records), err)
		}
		switch {
		case record.Feature == VersionFeature:
			b.Version = Version(record.Level)
		case record.ClusterIDAt(b.Version) == "":
		case b.ClusterID != "" && record.ClusterID != b.ClusterID:
			return fmt.Errorf("record %d: cluster id %q differs from the earlier %q", len(b.Records), record.ClusterID, b.ClusterID)
		default:
			b.ClusterID = record.ClusterID
		}
		b.Records = append(b.Records, slices.Clone(value))
		return nil
	})
	if err == nil && len(b.Records) > 0 && b.Version == 0 {
		err = fmt.Errorf("none of its %d records sets %s", len(b.Records), VersionFeature)
	}
	if err != nil {
		return b, fmt.Errorf("%s: %w", name, err)
	}
	return b, nil
}

// IsVoter reports whether a node is an initial voter of a dynamic quorum.
func (b Bootstrap) IsVoter(node int32) bool {
	return slices.ContainsFunc(b.Voters, func(v log.Voter) bool { return v.ID == node })
}
