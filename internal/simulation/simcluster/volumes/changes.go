package volumes

// This file changes what is mounted at a node's directory: nothing, an older copy, or the volume of another node or
// cluster.

import (
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// spareDir returns the place of the directory that an action mounts. It holds the node's own volume meanwhile.
func spareDir(a action) string { return "/" + string(a) }

// setVolumesAside keeps the volumes as those of another cluster, and leaves empty directories.
func (r *run) setVolumesAside(a action) {
	for _, n := range r.Nodes {
		r.exchange(n, spareDir(a))
	}
}

// makeCopies prepares the older copies, and the volumes of other nodes.
func (r *run) makeCopies() {
	r.Sleep(r.Random.UpTo(unit)) // no node runs at a random instant, so the copies are atomic
	for _, c := range r.plan.changes {
		n, dir := r.Node(c.node), spareDir(c.action)
		switch c.action {
		case olderCopy, hiddenCopy, revealCopy:
			r.Must(simhost.Copy(n.Computer.Disk(), dir, n.Computer.Disk(), simcluster.DataDir))
		case otherNode:
			next := r.Node(c.node%r.plan.voters + 1)
			r.Must(simhost.Copy(n.Computer.Disk(), dir, next.Computer.Disk(), simcluster.DataDir))
			r.watch(n, dir)
		}
	}
	if r.plan.has(is(revealCopy)) {
		r.WhileStopped(func() {})
		r.Until("restart on the volumes", r.program.allVote)
		r.acknowledged = append(r.acknowledged, r.commit())
	}
}

// changeDirectories performs the plan. Then it restarts the processes that have met a change, and replaces the emptied disks.
func (r *run) changeDirectories() {
	ranAtReturn := r.ranAtReturn
	for _, c := range r.plan.changes {
		r.Go(func() {
			r.change(c)
			ranAtReturn[c.node] = r.Node(c.node).Process
		})
	}
	if r.plan.election > 0 {
		r.Sleep(r.plan.election)
		if leader := r.program.leader(); leader != nil {
			r.Counts["action: restart the leader"]++
			r.Stop(leader)
		}
	}
	for len(ranAtReturn) < len(r.plan.changes) {
		r.Sleep(unit / 2)
	}
	r.Sleep(r.plan.grace)
	for _, n := range r.Nodes {
		if n.Running() && n.Process == ranAtReturn[n.ID] {
			r.Logf("the operator restarts node %d", n.ID)
			r.Stop(n)
		}
	}
	for _, c := range r.plan.changes {
		if c.action == empty {
			r.commit() // the manual requires a leader
			r.Logf("the operator replaces the disk of node %d", c.node)
			r.operated.replaceDisk(r.Node(c.node))
			r.Node(c.node).Held = false
		}
	}
}

func (r *run) change(c change) {
	n := r.Node(c.node)
	r.Sleep(c.after)
	r.Logf("%v", c)
	r.Counts["action: "+string(c.action)]++
	r.changed[n], n.Held = true, !c.restarts
	n.ExpectDamage()
	switch {
	case c.action == empty:
		r.empty(n)
		r.Sleep(c.lasts)
		return
	case c.action.beginsWithPowerFailure():
		r.powerOff(n)
	}
	r.exchange(n, spareDir(c.action))
	r.Sleep(c.lasts)
	r.Logf("the volume of node %d is back", n.ID)
	r.exchange(n, spareDir(c.action))
	n.Held = false
}

// powerOff may lose what the node has not flushed, even if the others have committed it.
func (r *run) powerOff(n *simcluster.Node) {
	r.checkVolumes()
	n.Computer.PowerOff(0)
	for _, v := range r.volumes {
		v.held = readContent(v.node.Computer.Disk(), v.dir)
	}
}

// exchange mounts another directory in place of the node's.
func (r *run) exchange(n *simcluster.Node, spare string) {
	r.checkVolumes()
	r.Must(n.Computer.Exchange(simcluster.DataDir, spare))
	for _, v := range r.volumes {
		switch {
		case v.node != n:
		case v.dir == spare:
			v.dir = simcluster.DataDir
		case v.dir == simcluster.DataDir:
			v.dir = spare
		}
	}
}

// empty deletes the files of a node.
func (r *run) empty(n *simcluster.Node) {
	r.volumes = slices.DeleteFunc(r.volumes, func(v *volume) bool { return v.node == n && v.dir == simcluster.DataDir })
	disk := n.Computer.Disk()
	names, err := disk.List(simcluster.DataDir)
	r.Must(err)
	for _, name := range names {
		if name != ".lock" || !r.plan.keepsLock {
			r.Must(fs.RemoveAll(disk, path.Join(simcluster.DataDir, name)))
		}
	}
}

// installEmptyDisk stops a node, keeps it down, and discards whatever it has left in its emptied directory.
func (r *run) installEmptyDisk(n *simcluster.Node) {
	n.Held = true
	r.Stop(n)
	r.empty(n)
}
