package supervisor

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
)

// A volume that is detached may reveal an old copy under its mount point. The guard then stops the replica. But if the process
// exited too, a service manager would start the next one on that copy, which would vote without the latest records. So
// the process stays, as it does on a bare mount point. It writes nothing, so a wrong guess only costs a restart by hand.

// outlastOldCopy returns once a new process would not start on such a copy, or the user stops the node.
func (s *Supervisor) outlastOldCopy() {
	g := s.guards.of(s.cfg.Dir)
	if g == nil || s.abandoned.Err() != nil {
		return
	}
	if g.check() == nil || !s.isOldCopy(g) {
		return
	}
	why := fmt.Sprintf("%s now holds what seems to be an older copy of the node's directory: its volume may be detached. "+
		"The node has left the copy unchanged, and waits for the volume. Restart it only on the directory with its latest data "+
		"(docs/repair.md)", g.dir)
	s.log.Warn("the node is impaired", "cause", node.CauseDamage, "why", why)
	s.impair(node.CauseDamage, why)
	for !s.hasOtherDirectory(g) {
		select {
		case <-time.After(watchInterval):
		case <-s.abandoned.Done():
			return
		}
	}
}

// isOldCopy reports whether the path leads to a directory of the same replica that has seen fewer starts.
func (s *Supervisor) isOldCopy(g *guard) bool {
	meta, err := metaprops.Read(g.system.FS, g.dir)
	if err != nil || meta.Directory != s.lastDirectory {
		return false
	}
	last, err := lastrun.Read(g.system.FS, g.dir)
	return err != nil || last.Incarnation < s.Node().State().Incarnation
}

// hasOtherDirectory reports whether a formatted directory has replaced the old copy.
func (s *Supervisor) hasOtherDirectory(g *guard) bool {
	_, err := metaprops.Read(g.system.FS, g.dir)
	return err == nil && !s.isOldCopy(g)
}
