package format

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/snapshot"
)

// Formatted is a directory that was formatted.
type Formatted struct {
	metaprops.Dir
	// Kind describes the directory's role.
	Kind string
}

// Check validates the options against the directories, and changes nothing. It returns the number of directories to
// format: those without meta.properties, and those of version 2 without a cluster id.
func (p *Plan) Check(fsys fs.FS) (todo int, err error) {
	dirs, err := p.todo(fsys)
	return len(dirs), err
}

// todo returns the directories to write, with their contents. The metadata log's directory comes last.
func (p *Plan) todo(fsys fs.FS) ([]metaprops.Dir, error) {
	set, err := metaprops.Load(fsys, p.o.Dirs)
	if err != nil {
		return nil, err
	}
	for _, d := range set.Dirs {
		// A start without formatting leaves a file that lacks only the id. It cannot become an initial voter's.
		getsID := d.ClusterID == "" && d.Version == 2 && p.o.ClusterID != "" && p.voter() < 0
		if d.Formatted && !getsID && !p.o.IgnoreFormatted {
			return nil, fmt.Errorf("%s is already formatted, for node %d of cluster %q; use -ignore-formatted to skip it and format the other directories",
				d.Path, d.NodeID, d.ClusterID)
		}
	}
	if err := set.Check(p.o.Node, p.o.ClusterID); err != nil {
		return nil, err
	}
	if id := set.ClusterID(); p.o.ClusterID == "" && id != "" {
		return nil, fmt.Errorf("the directories belong to cluster %q: -cluster-id must match", id)
	}
	var todo []metaprops.Dir
	for i, d := range slices.Backward(set.Dirs) {
		switch {
		case !d.Formatted:
			d.Properties = metaprops.Properties{Version: p.metaVersion(), ClusterID: p.o.ClusterID, NodeID: p.o.Node, Directory: p.directory(i)}
		case d.Version == 2 && d.ClusterID != p.o.ClusterID:
			d.Version, d.ClusterID = p.metaVersion(), p.o.ClusterID
		default:
			continue
		}
		set.Dirs[i] = d
		todo = append(todo, d)
	}
	// Check again, since a voter's metadata directory has a preassigned id, which could collide with another.
	return todo, set.Check(p.o.Node, p.o.ClusterID)
}

// metaVersion returns the version of meta.properties: 1, which older software also reads, unless there is no
// cluster id.
func (p *Plan) metaVersion() int {
	if p.o.ClusterID == "" {
		return 2
	}
	return 1
}

// directory returns the id for a directory. An initial voter's metadata directory gets its id from the voter set.
func (p *Plan) directory(i int) metaprops.DirectoryID {
	if v := p.voter(); i == 0 && v >= 0 {
		return metaprops.DirectoryID(p.voters[v].Directory)
	}
	return p.o.NewID()
}

func (p *Plan) voter() int {
	return slices.IndexFunc(p.voters, func(v log.Voter) bool { return v.ID == p.o.Node })
}

// Run formats the directories that Check selects, and calls done for each once it is durable. It also flushes those
// that were already formatted.
func (p *Plan) Run(fsys fs.FS, done func(Formatted)) error {
	todo, err := p.todo(fsys)
	if err != nil {
		return err
	}
	// An earlier process may have formatted a directory and been killed before the flush.
	for _, dir := range p.o.Dirs {
		if slices.ContainsFunc(todo, func(d metaprops.Dir) bool { return d.Path == dir }) {
			continue
		}
		if err := fsys.SyncDir(dir); err != nil {
			return fmt.Errorf("flush directory %s: %w", dir, err)
		}
	}
	for _, d := range todo {
		metadataDir := d.Path == p.o.Dirs[0]
		if err := fs.MkdirAll(fsys, d.Path); err != nil {
			return err
		}
		if metadataDir && !d.Formatted {
			if err := lastrun.Forget(fsys, d.Path); err != nil {
				return err
			}
		}
		if metadataDir && p.o.Controller && !d.Formatted {
			if err := p.writeZero(fsys, d.Path); err != nil {
				return err
			}
		}
		if err := metaprops.Write(fsys, d.Path, d.Properties); err != nil {
			return err
		}
		d.Formatted = true
		done(Formatted{d, p.kind(metadataDir)})
	}
	return nil
}

// kind returns kafka-storage's term for a directory.
func (p *Plan) kind(metadataDir bool) string {
	switch {
	case !metadataDir:
		return "data"
	case p.voter() >= 0:
		return "dynamic metadata voter"
	case p.voters != nil:
		return "dynamic metadata"
	}
	return "metadata"
}

// writeZero writes the zero checkpoint, replacing any existing one.
func (p *Plan) writeZero(fsys fs.FS, dir string) error {
	dir = path.Join(dir, metadata.LogDir)
	if err := fs.MkdirAll(fsys, dir); err != nil {
		return err
	}
	var controls []log.ControlRecord
	if p.kraft > 0 {
		controls = append(controls, log.KRaftVersionControl(p.kraft))
	}
	if p.voters != nil {
		controls = append(controls, log.KRaftVotersControl(p.voters))
	}
	w, err := snapshot.Replace(fsys, dir, metadata.ZeroID, p.o.Timestamp, controls...)
	if err != nil {
		return err
	}
	if err := w.Append(p.records); err != nil {
		return errors.Join(err, w.Abort())
	}
	if err := w.Freeze(); err != nil {
		return errors.Join(err, w.Abort())
	}
	return nil
}
