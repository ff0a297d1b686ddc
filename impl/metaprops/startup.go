package metaprops

import (
	"errors"
	"fmt"
	"path"
	"slices"
)

// Start holds the facts, besides the log directories, that decide how a node starts.
type Start struct {
	// Node is node.id.
	Node int32
	// Bootstrap is set if the node takes part in electing the first leader, so its directories must be formatted
	// ([IsBootstrap]).
	Bootstrap bool
	// Zero is the cluster id in the zero checkpoint, and Snapshot is the cluster id in the latest committed
	// snapshot. Each is empty if there is no such id.
	Zero, Snapshot string
	// HasLog is set if the metadata directory has a log or a snapshot.
	HasLog bool
	// KeepLog lets a node without a cluster id keep its existing log. It is for unformatted voters (the second
	// revision of KIP-1262).
	KeepLog bool
}

// IsBootstrap reports whether a node is a bootstrap controller as defined by KIP-1262. That is a voter of a static
// quorum, unless voters may start unformatted (the second revision), or a controller with a zero checkpoint. The
// result is conservative, since formatting also writes a zero checkpoint for controllers that are not voters.
func IsBootstrap(controller, staticVoter, hasZero, unformattedVoters bool) bool {
	if staticVoter {
		return !unformattedVoters
	}
	return controller && hasZero
}

// Decision describes how a node starts.
type Decision struct {
	// ClusterID is the node's cluster id. If it is empty, the node must learn it from the quorum.
	ClusterID string
	// Directory is the id of the metadata directory.
	Directory DirectoryID
	// Write lists the directories whose files must be written before the node starts, in order. The metadata log's
	// directory is last, so its file proves that all others were attempted.
	Write []Dir
	// Offline are data directories that cannot be read, each with its Err.
	Offline []Dir
	// Online holds the readable directories, as they will be after the writes. The metadata log's directory is
	// first.
	Online Set
	// DropLog means that the log may belong to another cluster. A broker removes it before anything is
	// fetched. A controller may have acknowledged it as a voter, and must refuse to start instead.
	DropLog bool
	// Row is the matching row of the table in docs/protocol/cluster-id.md.
	Row string
}

// ErrNotFormatted is wrapped by the error for directories that must be formatted first.
var ErrNotFormatted = errors.New("not formatted")

// Decide implements the startup table in docs/protocol/cluster-id.md. The set is the result of [Load], with the metadata log's
// directory first. The function newID generates directory ids. Errors name the files, which are left unchanged.
func (s Set) Decide(o Start, newID func() DirectoryID) (Decision, error) {
	if len(s.Dirs) == 0 {
		return Decision{}, errors.New("no log directory is configured")
	}
	for i, dir := range s.Dirs { // rows 10, 14, 15, 16, 17
		if dir.Err != nil && (i == 0 || errors.Is(dir.Err, ErrReserved)) {
			return Decision{}, dir.Err
		}
	}
	if err := s.readable().Check(o.Node, ""); err != nil { // rows 8, 13, 14
		return Decision{}, err
	}
	var d Decision
	var missing, bare []string
	for _, dir := range s.Dirs {
		switch {
		case dir.Err != nil: // rows 9, 15
			d.Offline = append(d.Offline, dir)
		case !dir.Formatted:
			missing = append(missing, dir.Path)
		case dir.ClusterID == "" && dir.NodeID == NoNode && dir.Directory == DirectoryID{} && len(dir.Other) == 0: // row 12
			return Decision{}, fmt.Errorf("%s is empty, or names neither cluster nor node: its owner is unknown", path.Join(dir.Path, FileName))
		case dir.Version == 0 && dir.ClusterID == "": // row 12
			return Decision{}, fmt.Errorf("%s has version 0 and no cluster.id: its owner is unknown", path.Join(dir.Path, FileName))
		case dir.ClusterID == "":
			bare = append(bare, dir.Path)
		}
	}
	d.ClusterID = s.readable().ClusterID()
	if err := o.refuse(s, d.ClusterID, missing, bare); err != nil {
		return Decision{}, err
	}
	d.Row = row(d.ClusterID, len(missing), len(bare), len(s.Dirs)-len(d.Offline))
	if d.ClusterID == "" && o.Snapshot != "" {
		d.ClusterID, d.Row = o.Snapshot, "18, 21"
	}
	d.DropLog = d.ClusterID == "" && o.HasLog && !o.KeepLog
	if d.DropLog {
		d.Row = "18"
	}
	for i, dir := range slices.Backward(s.Dirs) {
		if dir.Err != nil {
			continue
		}
		if anew, ok := completed(dir, o.Node, d.ClusterID, newID); ok {
			dir.Properties, dir.Formatted = anew, true
			d.Write = append(d.Write, dir)
		}
		d.Online.Dirs = append(d.Online.Dirs, dir)
		if i == 0 {
			d.Directory = dir.Directory
		}
	}
	slices.Reverse(d.Online.Dirs)
	return d, nil
}

// readable returns the set without its unreadable directories.
func (s Set) readable() Set {
	return Set{slices.DeleteFunc(slices.Clone(s.Dirs), func(d Dir) bool { return d.Err != nil })}
}

// refuse returns the errors that do not follow from a single file.
func (o Start) refuse(s Set, id string, missing, bare []string) error {
	switch {
	case o.Bootstrap && len(missing) > 0: // rows 1, 6, 7, 18
		return fmt.Errorf("%s is %w, as a controller that takes part in the first election must be "+
			"(a voter that has lost its disk must not rejoin with an empty one)", missing[0], ErrNotFormatted)
	case o.Bootstrap && id == "": // rows 4, 7, 21
		return fmt.Errorf("%s has no cluster.id, which a controller needs to take part in the first election: write it with format -cluster-id",
			path.Join(bare[0], FileName))
	case id == "":
		return nil
	case o.Snapshot != "" && o.Snapshot != id: // row 20
		return fmt.Errorf("%s is of cluster %q, and the snapshot of the log beside it of cluster %q", s.idFile(id), id, o.Snapshot)
	case o.Zero != "" && o.Zero != id:
		return fmt.Errorf("%s is of cluster %q, and the zero checkpoint of cluster %q", s.idFile(id), id, o.Zero)
	}
	return nil
}

// idFile returns the name of a file that has the given cluster id.
func (s Set) idFile(id string) string {
	for _, d := range s.Dirs {
		if d.Err == nil && d.ClusterID == id {
			return path.Join(d.Path, FileName)
		}
	}
	return FileName
}

// row returns the table row, based on how many directories are missing or have no id.
func row(id string, missing, bare, all int) string {
	switch {
	case missing == all:
		return "1"
	case id == "" && missing == 0:
		return "4"
	case id == "":
		return "7"
	case missing > 0:
		return "6"
	case bare > 0:
		return "5"
	}
	return "2, 3, 11"
}

// completed returns the content that must be written to a file, or false if the file needs no change. An existing
// file keeps its ids.
func completed(d Dir, node int32, id string, newID func() DirectoryID) (Properties, bool) {
	p := d.Properties
	switch {
	case !d.Formatted:
		return Properties{Version: versionFor(id), ClusterID: id, NodeID: node, Directory: newID()}, true
	case p.Version == 0 || p.ClusterID != "" && p.Directory != DirectoryID{}:
		return p, false
	case p.ClusterID == id && p.Directory != DirectoryID{}:
		return p, false
	}
	p.Version, p.ClusterID = versionFor(id), id
	if p.Directory == (DirectoryID{}) {
		p.Directory = newID()
	}
	return p, true
}

// versionFor returns the version in which to write a file with a cluster id, which may be empty. No release of Kafka
// reads version 2, so it is used only while the id is unknown.
func versionFor(id string) int {
	if id == "" {
		return 2
	}
	return 1
}
