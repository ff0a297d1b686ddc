package volumes

// This file has a user who loses, copies and exchanges the storage of stopped nodes, and who imports data again. A node
// must accept any storage of its cluster, and an empty one. It must refuse all others, and leave them as they are.

import (
	"strings"

	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// swap is one action of the user on a node. other is another node, and saved an earlier copy of some node's storage.
type swap struct {
	name    string
	perform func(f *founding, n, other *simcluster.Node, saved rows)
}

var swaps = []swap{
	{"lose the storage", func(f *founding, n, _ *simcluster.Node, _ rows) { delete(f.storages, n) }},
	{"copy a peer's storage", func(f *founding, n, other *simcluster.Node, _ rows) {
		f.mount(n, f.storages[other].durable)
	}},
	{"exchange two storages", func(f *founding, n, other *simcluster.Node, _ rows) {
		own := f.storages[n].durable
		f.mount(n, f.storages[other].durable)
		f.mount(other, own)
	}},
	{"put an older copy back", func(f *founding, n, _ *simcluster.Node, saved rows) { f.mount(n, saved) }},
	{"import again", func(f *founding, n, _ *simcluster.Node, _ rows) {
		f.mountStranger(n, rows{Writes: ownData, Seed: "seed of a second import"})
	}},
	{"mount another cluster's storage", func(f *founding, n, _ *simcluster.Node, _ rows) {
		ids, err := metaprops.Read(n.Computer.Disk(), simcluster.DataDir)
		f.Must(err)
		others := f.storages[n].durable.clone() // so its index and results suit the node's log
		others.Writes, others.Label = ownData, strings.ReplaceAll(others.Label, ids.ClusterID, "other-cluster")
		f.mountStranger(n, others)
	}},
}

const refusedStranger = "checked: refused storage"

// swapStorage creates a cluster on disk, and takes those actions in any order, before and after its first command.
func (r *run) swapStorage() {
	r.plan.logBytes = 1 << 20 // a node refuses storage that is behind a checkpoint
	f := r.drawFounding(true)
	f.create()
	f.compare()
	saved := f.storages[r.Nodes[0]].durable.clone()
	for _, i := range f.random.Perm(len(swaps)) {
		if f.random.OneIn(4) {
			r.commitSome()
		}
		order, s := f.random.Perm(len(r.Nodes)), swaps[i]
		f.crashes = f.random.IntN(3)
		f.restart(s.name, func() { s.perform(f, r.Nodes[order[0]], r.Nodes[order[1]], saved) })
	}
}

// mount gives a stopped node a storage with a copy of some content.
func (f *founding) mount(n *simcluster.Node, content rows) {
	f.storages[n] = &storage{now: content.clone(), durable: content.clone(), outages: n.Computer.Outages()}
}

func (f *founding) mountStranger(n *simcluster.Node, content rows) {
	own := f.storages[n]
	f.mount(n, content)
	f.storages[n].displaced = own
}

// openedWithStranger checks the result of an Open with such data. After a refusal, the user puts the node's own storage
// back, and repeats the call.
func (f *founding) openedWithStranger(n *simcluster.Node, err error) (repeats bool) {
	if err == nil {
		f.Failf("diverged", "node %d serves data that are not its cluster's", n.ID)
	}
	if err == nil || !strings.Contains(err.Error(), "Config.Machine") {
		return false
	}
	f.Counts[refusedStranger]++
	s := f.storages[n]
	*s = *s.displaced
	s.open(f.version, n.Computer.Outages())
	return true
}
