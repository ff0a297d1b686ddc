package volumes

// This file carries out one plan on a simulated cluster.

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// unit is the fetch timeout. It is short, since each tick of a node's timers costs real time.
const unit = 500 * time.Millisecond

// The keys of [simcluster.Cluster].Counts.
const (
	outsideLimits = "checked: run outside the limits"
	volumeWrites  = "checked: write on a volume"
	servedWrites  = "checked: write that the quorum serves"
)

// Expected returns the counts that a few dozen runs reach.
func Expected() []string {
	keys := []string{outsideLimits, volumeWrites, servedWrites}
	for _, a := range []action{empty, unmount, mountLate, otherCluster, otherNode} { // an older copy is rare
		keys = append(keys, "action: "+string(a))
	}
	return keys
}

// program is kraftd, the library or the application.
type program interface {
	serve(*simcluster.Node, *simhost.Process) error
	// write commits a write at a node, and reports whether it went to the cluster with a certain first write.
	write(n *simcluster.Node, name, first string) (hasFirst bool, err error)
	// missing returns the writes that a linearizable read does not find.
	missing(names []string) ([]string, error)
	// allVote returns nil if each node is a voter with its present directory, and has caught up.
	allVote() error
	// leader returns a node that leads, or nil.
	leader() *simcluster.Node
}

// operated is a program whose disks are replaced, and whose resources are checked.
type operated interface {
	// goroutines is [simcluster.Program.Goroutines].
	goroutines() int
	// replaceDisk takes the manual's steps for a lost disk, if the node needs any.
	replaceDisk(*simcluster.Node)
}

// run is one seed in progress.
type run struct {
	*simcluster.Cluster
	plan     plan
	program  program
	operated operated // the same, or nil for the application
	// clusterID is the configured id. creating is set until that cluster has formed.
	clusterID string
	creating  bool
	volumes   []*volume
	// changed has the nodes whose directory has changed. Only they may exit.
	changed map[*simcluster.Node]bool
	// ranAtReturn has the process of each node at the end of its change, by id.
	ranAtReturn map[int]*simhost.Process

	writes int
	// acknowledged has the writes of the cluster under test, and ofOther those of the other cluster's volumes.
	acknowledged, ofOther []string
}

// Run performs one run, and takes over the default logger. The result has Record set if its recording can be validated.
func Run(cfg simcluster.Config) *simcluster.Cluster {
	r := &run{plan: drawPlan(cfg.Seed, cfg.Voters), changed: map[*simcluster.Node]bool{}, ranAtReturn: map[int]*simhost.Process{}}
	limit := r.plan.limit()
	cfg.Unit = unit
	c := simcluster.RunScript(cfg, r.serve, r.perform)
	switch {
	case limit == noLimit:
		c.Counts[outsideLimits]++
	case c.Failure == nil:
		c.Counts[fmt.Sprintf("excuse: limit (%s), unharmed", limit)]++
	case len(r.changed) > 0 && limit.excuses(c.Failure.Kind):
		c.Counts[fmt.Sprintf("excuse: limit (%s), %s", limit, c.Failure.Kind)]++
		c.Failure = nil
	}
	if c.Failure != nil {
		c.Failure.Message += fmt.Sprint("\nplan: ", r.plan)
	}
	return c
}

// ownID is the id of the cluster under test.
const ownID = "own-cluster"

// begin adds the nodes, which start once the script releases the cluster's lock.
func (r *run) begin(c *simcluster.Cluster) {
	r.Cluster = c
	r.TakeDefaultLogger()
	r.ShiftSchedule()
	r.Logf("%v, limit: %q", r.plan, r.plan.limit())
	for range r.plan.voters {
		r.Add(&simcluster.Node{Voter: true})
	}
}

func (r *run) perform(c *simcluster.Cluster) {
	r.begin(c)
	for a, id := range map[action]string{otherCluster: "other-cluster", leftover: ownID} { // no plan has both
		if r.plan.has(is(a)) {
			r.ofOther = r.create(id)
			r.WhileStopped(func() { r.setVolumesAside(a) })
		}
	}
	r.Record = r.plan.isSpecified()
	r.acknowledged = r.create(ownID)
	r.makeCopies()
	r.Go(r.keepWriting)
	r.Sleep(r.Random.UpTo(2 * unit))

	r.changeDirectories()
	r.Until("make every node a voter", r.program.allVote)
	r.commit()
	r.checkQuorum()
	r.CheckResourcesAtRest(r.operated.goroutines())
	r.WhileStopped(r.checkVolumes)
	for _, v := range r.volumes {
		r.Counts[volumeWrites] += len(v.held.writes)
	}
}

func (r *run) serve(n *simcluster.Node, p *simhost.Process) error {
	err := r.program.serve(n, p)
	if err != nil && r.changed[n] {
		return simcluster.Excused{Name: "directory-changed", Err: err}
	}
	return err
}

// create forms a cluster on empty directories, which become volumes. It returns the cluster's first writes.
func (r *run) create(id string) (writes []string) {
	r.clusterID, r.creating = id, true
	if r.plan.library {
		l := newLibrary(r)
		r.program, r.operated = l, l
	} else {
		k := newKraftd(r)
		r.program, r.operated = k, k
	}
	r.Until("create the cluster", r.program.allVote)
	r.creating = false
	if r.plan.hasAutoJoin() && !r.plan.autoJoin {
		r.commit() // and with it the last voter
		r.WhileStopped(func() {})
		r.Until("restart without auto-join", r.program.allVote)
	}
	for range 2 + r.Random.IntN(10) {
		writes = append(writes, r.commit())
	}
	for _, n := range r.Nodes {
		r.watch(n, simcluster.DataDir)
	}
	return writes
}

var errNoLeader = errors.New("no node leads")

func (r *run) nextWrite() string {
	r.writes++
	return writeName(r.writes)
}

// commit waits until a new write is acknowledged.
func (r *run) commit() string {
	name := r.nextWrite()
	r.Until("write", func() error {
		leader := r.program.leader()
		if leader == nil {
			return errNoLeader
		}
		_, err := r.program.write(leader, name, name)
		return err
	})
	return name
}

// keepWriting writes at all nodes in turn, since two clusters may each have a leader. It also checks the volumes.
func (r *run) keepWriting() {
	random := r.Random.Fork()
	for {
		for _, n := range r.Nodes {
			r.Sleep(random.UpTo(unit / 4))
			name := r.nextWrite()
			isOwn, err := r.program.write(n, name, r.acknowledged[0])
			switch {
			case err != nil:
			case isOwn:
				r.acknowledged = append(r.acknowledged, name)
			case r.plan.mayServeOther():
				r.Counts["action: write to a second cluster"]++
			default:
				r.Failf("lost", "node %d acknowledges a write, but lacks %s", n.ID, r.acknowledged[0])
			}
		}
		r.Sleep(random.UpTo(unit / 4)) // no node runs at a random instant, so the files do not change during the check
		r.checkVolumes()
	}
}

func (r *run) watch(n *simcluster.Node, dir string) {
	r.volumes = append(r.volumes, &volume{n, dir, readContent(n.Computer.Disk(), dir)})
}

func (r *run) checkVolumes() {
	acknowledged := slices.Concat(r.acknowledged, r.ofOther)
	for _, v := range r.volumes {
		now := readContent(v.node.Computer.Disk(), v.dir)
		switch err := now.lostSince(v.held, acknowledged); {
		case r.plan.has(is(leftover)) && now.hasAny(r.ofOther) && now.hasAny(r.acknowledged):
			r.Failf("mixed", "node %d has appended records to the log of an earlier cluster with the same id", v.node.ID)
		case err != nil && r.startedOnHiddenCopy(v.node):
			r.Failf("overwritten", "node %d has overwritten a volume that hid an old copy: %v", v.node.ID, err)
		case err != nil:
			r.Failf("lost", "the volume at %s of node %d: %v", v.dir, v.node.ID, err)
		}
		v.held = now
	}
}

// startedOnHiddenCopy reports whether a node's process has had its volume mounted over the copy on which it started. No
// limit excuses a write of that process to the volume.
func (r *run) startedOnHiddenCopy(n *simcluster.Node) bool {
	hidesCopy := func(c change) bool { return c.node == n.ID && c.action == hiddenCopy }
	return r.plan.has(hidesCopy) && n.Process == r.ranAtReturn[n.ID]
}

func (r *run) checkQuorum() {
	acknowledged := r.acknowledged
	r.Until("read", func() error {
		missing, err := r.program.missing(acknowledged)
		if len(missing) > 0 {
			r.Failf("lost", "the quorum lacks %d of %d writes, such as %s", len(missing), len(acknowledged), missing[0])
		}
		return err
	})
	r.Counts[servedWrites] += len(acknowledged)
}
