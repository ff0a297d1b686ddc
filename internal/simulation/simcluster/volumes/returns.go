package volumes

// This file has the situations in which a node comes to its cluster with less or more than the others have.

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/node/leaderless"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// situation is a way in which a node comes to its cluster with less or more than the others have. No limit excuses a run of one.
type situation struct {
	name string
	// suits selects the modes in which it is drawn.
	suits   func(mode) bool
	perform func(*run)
}

var situations = []situation{
	{"an emptied voter starts beside a lagging one", keepsItsIdentity, (*run).emptyBesideLagging},
	{"a voter misses the first election", keepsItsIdentity, (*run).startLate},
	{"restored voters start beside an intact one", func(mode) bool { return true }, (*run).restoreMajority},
	{"a node is opened again with its machine", isLibrary, (*run).reopen},
	{"machines in memory create a cluster", isLibrary, (*run).foundInMemory},
	{"machines on disk create a cluster", isLibrary, (*run).foundOnDisk},
	{"a user exchanges the storage of machines", isLibrary, (*run).swapStorage},
}

// keepsItsIdentity reports whether a controller that is formatted again counts as the same voter.
func keepsItsIdentity(m mode) bool {
	return m.static && !m.createsCluster() || m.script && !m.standalone
}

func isLibrary(m mode) bool { return m.library }

const explainedWait = "checked: wait of a new voter"

// ExpectedOfReturns returns the counts that a few runs of each situation reach.
func ExpectedOfReturns() []string {
	keys := []string{servedWrites, explainedWait, refusedStranger}
	for _, s := range situations {
		keys = append(keys, "action: "+s.name)
	}
	return keys
}

// RunReturn is [Run] for the situations, which the seeds take in turn. It also reports whether the run was one of kraftd.
func RunReturn(cfg simcluster.Config) (_ *simcluster.Cluster, isKraftd bool) {
	s, random := situations[cfg.Seed%uint64(len(situations))], simcluster.NewRandom(cfg.Seed).Fork()
	suitable := slices.DeleteFunc(slices.Clone(modes), func(m mode) bool { return !s.suits(m) })
	voters := max(3, cfg.Voters, simcluster.Pick(random, 3, 3, 5))
	r := &run{plan: simcluster.Pick(random, suitable...).drawPlan(random, voters), changed: map[*simcluster.Node]bool{}}
	r.plan.changes, r.plan.election = nil, 0
	cfg.Unit = unit
	c := simcluster.RunScript(cfg, r.serve, func(c *simcluster.Cluster) {
		r.begin(c)
		r.Logf("%s", s.name)
		r.Counts["action: "+s.name]++
		s.perform(r)
		r.Until("make every node a voter", r.program.allVote)
		r.commit()
		r.checkQuorum()
	})
	if c.Failure != nil {
		c.Failure.Message += fmt.Sprintf("\n%s: %v", s.name, r.plan)
	}
	return c, !r.plan.library
}

// split returns a random minority of the largest size, and the other nodes.
func (r *run) split() (minority, majority []*simcluster.Node) {
	var all []*simcluster.Node
	for _, i := range r.Random.Perm(len(r.Nodes)) {
		all = append(all, r.Nodes[i])
	}
	half := len(all) / 2
	return all[:half:half], all[half:]
}

// takeDown keeps nodes down until they are released. They all stop in the same way.
func (r *run) takeDown(nodes ...*simcluster.Node) {
	end := simcluster.Pick(r.Random, r.Stop, r.powerOff, func(n *simcluster.Node) { simcluster.Kill(n, 0) })
	for _, n := range nodes {
		n.Held = true
		end(n)
	}
	r.Sleep(unit / 4) // a killed process of the simulator still finishes its recording
}

// release lets nodes start, at most a gap apart.
func (r *run) release(gap time.Duration, nodes ...*simcluster.Node) {
	for _, i := range r.Random.Perm(len(nodes)) {
		nodes[i].Held = false
		r.Sleep(r.Random.UpTo(gap))
	}
}

func (r *run) commitSome() {
	for range 1 + r.Random.IntN(5) {
		r.acknowledged = append(r.acknowledged, r.commit())
	}
}

// emptyBesideLagging starts a majority that lacks the latest writes. It must wait for the other voters, and say so.
func (r *run) emptyBesideLagging() {
	r.Record = true
	r.acknowledged = r.create(ownID)
	r.Until("fill every log", r.program.allVote)
	lagging, others := r.split()
	r.takeDown(lagging...)
	r.commitSome()
	r.takeDown(others...)
	emptied := others[0]
	r.EmptiedVoters = []int32{int32(emptied.ID)}
	r.empty(emptied)
	if !r.plan.script {
		r.operated.replaceDisk(emptied)
	}
	r.release(2*unit, append(lagging, emptied)...)
	if r.Random.OneIn(2) { // the floor must survive
		r.Sleep(r.Random.UpTo(4 * unit))
		r.takeDown(emptied)
		r.release(0, emptied)
	}
	r.AwaitThat("the emptied voter says what it waits for", unit, 30*unit, func() bool {
		return r.HasWarned(emptied, "cause="+leaderless.NewVoter) && r.HasWarned(lagging[0], "its disk is new") || r.servesWrites()
	})
	r.Counts[explainedWait]++
	r.release(unit, others[1:]...)
}

// servesWrites reports whether a leader takes a write. It must then have all earlier ones.
func (r *run) servesWrites() bool {
	leader, name := r.program.leader(), r.nextWrite()
	if leader == nil {
		return false
	}
	if _, err := r.program.write(leader, name, name); err != nil {
		return false
	}
	r.checkQuorum()
	return true
}

// startLate forms the quorum with a bare majority, and interrupts the arrival of the others. They must then replace a leader.
func (r *run) startLate() {
	r.Record = true
	late, early := r.split()
	for _, n := range late {
		n.Held = true
	}
	r.clusterID, r.creating = ownID, true
	r.program = newKraftd(r)
	r.commitSome()
	r.release(unit, late...)
	r.AwaitThat("a late voter runs", unit/200, 4*unit, late[0].Running)
	r.Sleep(r.Random.UpTo(unit / 8))
	interrupted := simcluster.Pick(r.Random, late[0], early[0])
	r.takeDown(interrupted)
	r.release(0, interrupted)
	r.Until("make every node a voter", r.program.allVote)
	r.takeDown(early[:len(late)]...)
	r.commitSome()
	r.release(unit, early...)
}

// restoreMajority returns a majority to older copies of their disks, while the other voters keep running.
func (r *run) restoreMajority() {
	_, restored := r.split()
	for _, n := range restored {
		r.plan.changes = append(r.plan.changes, change{node: n.ID, action: olderCopy})
	}
	r.acknowledged = r.create(ownID)
	r.makeCopies()
	if r.Random.OneIn(3) { // the copies then also have an earlier epoch
		r.WhileStopped(func() {})
	}
	r.commitSome()
	r.Until("fill every log", r.program.allVote)
	r.takeDown(restored...)
	for _, n := range restored {
		r.Must(n.Computer.Exchange(simcluster.DataDir, spareDir(olderCopy)))
	}
	r.volumes = nil
	r.Sleep(r.Random.UpTo(6 * unit))
	for _, n := range restored { // together, since the intact voters would otherwise elect with the first
		r.Launch(n)
		r.Sleep(r.Random.UpTo(unit / 100))
	}
	r.commitSome()
}

// reopen closes nodes and opens them again in their processes, with the same Config.
func (r *run) reopen() {
	a := &application{run: r}
	a.startMachine = func(*simcluster.Node, *simhost.Process) replicated.StateMachine { return new(journal) }
	if r.Random.OneIn(2) { // only the first record then replaces the machine's state, and no snapshot
		r.plan.logBytes = 1 << 20
	}
	a.create()
	for range 1 + r.Random.IntN(4) {
		r.commitSome()
		a.reopen(simcluster.Pick(r.Random, r.Nodes...))
	}
}
