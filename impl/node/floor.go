package node

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/internal/lastrun"
)

// floorCheck is how often a node with a floor looks whether its log has reached it.
const floorCheck = 20 * time.Millisecond

// InitialFloor returns the floor with which the node started, or the zero value if it lacked no records. A leader may have
// refilled the log, and so ended the floor in [Node.State], by the time that [Start] returns.
func (n *Node) InitialFloor() core.Position { return n.initialFloor }

func (n *Node) hasFloor() bool { return n.loop.State().Floor != core.Position{} }

// hasFloorOfRepair reports whether the directory has a floor that a repair has stored. A new voter stores the same kind of floor,
// but leaves no trace of a repair. An embedded cluster begins with one voter, so its nodes are never new voters.
func (n *Node) hasFloorOfRepair(justRepaired bool) (bool, error) {
	if n.storage.Disk().Floor == (core.Position{}) {
		return false, nil
	}
	names, err := n.fsys.List(n.logDir())
	isAside := func(name string) bool { return strings.HasSuffix(name, lastrun.AsideSuffix) }
	return justRepaired || n.cfg.Embedded || slices.ContainsFunc(names, isAside), err
}

// isRefilled reports whether the node can do without what a repair has cut off. One that has taken a new directory id has no
// floor, and waits until a leader has removed the former id from the voters.
func (n *Node) isRefilled() bool {
	state := n.loop.State()
	self, listed := state.VoterSet.Find(n.cfg.ID)
	isReplaced := listed && self.Key.Directory != n.cfg.Directory && self.Key.Directory != core.DirectoryID{}
	return !n.hasFloor() && state.HighWatermark >= 0 && !isReplaced
}

// reportFloor reports the node as impaired until it has the records again that it lost.
func (n *Node) reportFloor() {
	floor := n.loop.State().Floor
	goal := fmt.Sprintf("offset %d of epoch %d", floor.End, floor.Epoch)
	if floor.End == core.Beyond {
		goal = fmt.Sprintf("the end of epoch %d", floor.Epoch)
	}
	n.impair(CauseDamage, "the node has lost records, and does not stand for election until a leader has refilled its log up to "+goal)
	n.group.Go(func() {
		for range n.group.Every(floorCheck) {
			if n.hasFloor() {
				continue
			}
			if n.damage.Load() == nil {
				n.impair(CauseDamage, "")
			}
			return
		}
	})
}

// removeDamagedFiles deletes the files that a repair has set aside.
func (n *Node) removeDamagedFiles() error {
	names, err := n.fsys.List(n.logDir())
	if err != nil {
		return err
	}
	for _, name := range names {
		if !strings.HasSuffix(name, lastrun.AsideSuffix) {
			continue
		}
		if err := n.fsys.Remove(path.Join(n.logDir(), name)); err != nil {
			return err
		}
	}
	kept := path.Join(n.cfg.Dir, copies.KeptDir)
	if hasKept, err := fs.Has(n.fsys, kept); !hasKept {
		return err
	}
	return fs.RemoveAll(n.fsys, kept)
}
