package supervisor

import (
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
)

// Past is what shows an empty node that a cluster has existed. Such a node only joins, and agrees to no founder.
type Past struct {
	// HasRun is set if this process has run a replica.
	HasRun bool
	// Vote is the path of a leftover vote, or "".
	Vote string
}

// IsVoteFile reports whether a node may write a file of this name before it notices that its directory was emptied.
func IsVoteFile(name string) bool {
	return name == smallfile.StateFile || name == smallfile.StateFile+".tmp"
}

// Past returns the past of a node whose directory is not formatted. Only Prepare may call it.
func (s *Supervisor) Past() (Past, error) {
	past := Past{HasRun: s.Node() != nil}
	names, err := fs.ReadView{FS: s.cfg.System().FS}.List(s.cfg.Dir)
	if i := slices.IndexFunc(names, IsVoteFile); i >= 0 {
		past.Vote = path.Join(s.cfg.Dir, names[i])
	}
	return past, err
}

// HadCluster reports whether anything shows an earlier cluster.
func (p Past) HadCluster() bool { return p != Past{} }

// String names the evidence, and says how to discard it.
func (p Past) String() string {
	if p.Vote != "" {
		return p.Vote + " is left from a cluster (to give that up, delete the file and start the node again)"
	}
	return "this process has been part of a cluster"
}
