package supervisor

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/shared/host"
)

// guard stops the node if the path of one of its directories no longer leads to its lock, but to another formatted
// directory, as after a late mount. The repair would take that directory for damage, and overwrite it.
//
// An empty directory, or a copy of the node's own, is left to the repair. Only this process knows what they lack: the
// next one might create a cluster, or lead without the latest records.
type guard struct {
	system  *host.Host
	dir     string
	stop    func(error)
	opened  atomic.Pointer[openedDir] // nil before the first start
	failure atomic.Pointer[error]
}

// openedDir is the directory on which the node's state is based.
type openedDir struct {
	lockInPlace func() bool
	wasLocked   bool // false until the node has locked the directory
	// id is its identity. former is the one before the node last replaced meta.properties, which may not have succeeded yet.
	id, former dirIdentity
}

func notLocked() bool { return false }

// check returns an error if the node must not use the path. It stops the node, unless the error is a shortage.
func (g *guard) check() error {
	for {
		opened := g.opened.Load()
		if opened == nil || opened.lockInPlace() {
			return nil // beside the lock, another id is an edit or damage
		}
		found, err := readIdentity(g.system.FS, g.dir)
		if err != nil {
			return err
		}
		if g.opened.Load() == opened { // otherwise the node may have written that identity itself
			return g.compare(opened, found)
		}
	}
}

// compare stops the node if it has found another formatted directory.
func (g *guard) compare(opened *openedDir, found dirIdentity) error {
	if slices.Contains([]dirIdentity{unformatted, opened.id, opened.former}, found) {
		return nil
	}
	err := fmt.Errorf("%s now holds %v, but the node has opened %v: a volume may have been mounted late. "+
		"The node has left it unchanged. Check that the right volume is mounted, and start the node again", g.dir, found, opened.id)
	if !opened.wasLocked && g.isLockedByOther() { // that process has won the race for the directory, and formatted it
		err = fmt.Errorf("%s: another process is using it", g.dir)
	}
	g.failure.CompareAndSwap(nil, &err)
	g.stop(err)
	return err
}

// isLockedByOther reports whether another process holds the lock at the path. This one may have taken it a moment ago.
func (g *guard) isLockedByOther() bool {
	return g.system.InUse(g.dir) && !g.system.TrackLock(g.dir)()
}

// beginStart notes a directory that is not locked. A start may find it empty long before it locks it, and would not read a
// volume that is mounted in between.
func (g *guard) beginStart() error {
	opened := g.opened.Load()
	if opened != nil && opened.lockInPlace() {
		return nil
	}
	found, err := readIdentity(g.system.FS, g.dir)
	if err != nil {
		return err
	}
	if opened != nil {
		if err := g.compare(opened, found); err != nil {
			return err
		}
	}
	if found != unformatted || lacksProperties(g.system.FS, g.dir) { // an unreadable file may be read at the next attempt
		g.opened.Store(&openedDir{lockInPlace: notLocked, id: found})
	}
	return nil
}

// lock locks the directory, and notes its identity. The holdings keep the lock, also after an error.
func (g *guard) lock() (unlock func(), err error) {
	if err := g.check(); err != nil { // locking creates a file
		return nil, err
	}
	unlock, err = g.system.Lock(g.dir)
	if err != nil {
		return nil, err
	}
	locked := &openedDir{lockInPlace: g.system.TrackLock(g.dir), wasLocked: true}
	locked.id, err = readIdentity(g.system.FS, g.dir)
	if err != nil {
		return nil, err
	}
	if err := g.check(); err != nil { // a volume may have been mounted since the first check
		return nil, err
	}
	g.opened.Store(locked)
	return unlock, nil
}

// expect notes the identity in a file that the node is about to rename to meta.properties.
func (g *guard) expect(name string) error {
	content, err := fs.ReadFile(g.system.FS, name)
	if err != nil {
		return err
	}
	if opened := g.opened.Load(); opened != nil {
		next := *opened
		next.id, next.former = identityOf(metaprops.Decode(content)), opened.id
		g.opened.Store(&next)
	}
	return nil
}

// dirIdentity is the ids in a meta.properties. The files of older Kafka releases have no directory id.
type dirIdentity struct {
	directory metaprops.DirectoryID
	cluster   string
	node      int32
}

// unformatted is the identity of a directory without a valid meta.properties.
var unformatted dirIdentity

func (i dirIdentity) String() string {
	if i == unformatted {
		return "an unformatted directory"
	}
	return fmt.Sprintf("directory %s (node %d, cluster %q)", cmp.Or(i.directory.String(), "without an id"), i.node, i.cluster)
}

// readIdentity reads meta.properties, or its second copy if the file is damaged. It fails only for a shortage.
func readIdentity(fsys fs.FS, dir string) (dirIdentity, error) {
	second, err := metaprops.Replacement(fsys, dir, func(string) bool { return false })
	if second != nil {
		return identityOf(metaprops.Decode(second)), nil
	}
	if node.ShortageCause(err) != "" {
		return unformatted, err
	}
	p, err := metaprops.Read(fsys, dir)
	if node.ShortageCause(err) != "" {
		return unformatted, err
	}
	return identityOf(p, err), nil
}

func identityOf(p metaprops.Properties, err error) dirIdentity {
	hasID := p.Directory != (metaprops.DirectoryID{}) || p.ClusterID != "" // almost any text is a valid file of version 0
	if err != nil || !hasID {
		return unformatted
	}
	return dirIdentity{p.Directory, p.ClusterID, p.NodeID}
}

// lacksProperties reports whether a directory is known to have neither meta.properties nor its second copy.
func lacksProperties(fsys fs.FS, dir string) bool {
	names, err := fs.ReadView{FS: fsys}.List(dir)
	return err == nil && !slices.Contains(names, metaprops.FileName) && !slices.Contains(names, metaprops.CopyName)
}
