package kraftd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
)

// keepDataDirs restores the meta.properties of the other log directories until ctx ends. The next start needs them, and the
// node checks only the directory of the metadata log.
func (p *program) keepDataDirs(ctx context.Context, n *node.Node) {
	impaired := false
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(p.node.CheckEvery):
		}
		if n.ClusterID() == "" { // until then, the node may be writing the files, and changing p.dirs
			continue
		}
		failures := p.restoreDataDirs(n.FS())
		if failures != nil && !impaired {
			p.log.Warn("a log directory is damaged, and the next start may fail", "error", failures)
		}
		impaired = failures != nil
	}
}

// restoreBeforeRestart restores the directories that were emptied since the last check. If the metadata log's is empty
// too, they must stay so: only then can the node be formatted again.
func (p *program) restoreBeforeRestart(previous *node.Node) {
	fsys := p.host().FS
	isEmpty, err := allEmpty(fsys, []string{p.node.Dir})
	if previous.ClusterID() != "" && !isEmpty && err == nil {
		p.restoreDataDirs(fsys) // the start reports a directory that it cannot use
	}
}

func (p *program) restoreDataDirs(fsys fs.FS) (failures error) {
	for _, dir := range p.dirs {
		if dir.Formatted && dir.Path != p.node.Dir {
			failures = errors.Join(failures, p.restoreProperties(fsys, dir))
		}
	}
	return failures
}

// restoreProperties writes a directory's file again if it is missing or invalid. A valid file may be that of another volume.
func (p *program) restoreProperties(fsys fs.FS, dir metaprops.Dir) error {
	found, err := metaprops.Read(fsys, dir.Path)
	if err == nil && found.Directory == (metaprops.DirectoryID{}) { // almost any text is a valid file of version 0
		err = fmt.Errorf("%s has no directory.id", filepath.Join(dir.Path, metaprops.FileName))
	}
	if err == nil || !p.node.Repair || node.ShortageCause(err) != "" {
		return err
	}
	if err := metaprops.Write(fsys, dir.Path, dir.Properties); err != nil {
		return err
	}
	p.log.Warn("restored a damaged file", "file", filepath.Join(dir.Path, metaprops.FileName))
	p.supervisor.CountRepair()
	return nil
}
