package volumes

// This file draws the plan of a run: how its nodes are set up, and what happens to their volumes.

import (
	"cmp"
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// mode is a way to set up the nodes, which decides what they do with an empty directory.
type mode struct {
	name            string
	library, static bool
	// format is quorate.format. For the library, bootstrap means that Bootstrap stays set.
	format string
	// script runs kraftd format -ignore-formatted before every start, and not only before the first.
	script bool
	// standalone formats node 1 as the only voter. Otherwise a dynamic quorum is formatted with -initial-controllers.
	standalone bool
	// discovers leaves the cluster id to the log, and unformatted sets quorate.unformatted.voters.
	discovers, unformatted bool
}

var modes = []mode{
	{name: "library, Bootstrap and Join", library: true, format: config.FormatBootstrap},
	{name: "library, Join", library: true, format: config.FormatAuto},
	{name: "dynamic, never", format: config.FormatNever},
	{name: "dynamic, discovery", format: config.FormatNever, standalone: true, discovers: true},
	{name: "dynamic, auto", format: config.FormatAuto, standalone: true},
	{name: "dynamic, bootstrap", format: config.FormatBootstrap},
	{name: "dynamic, always", format: config.FormatAlways},
	{name: "dynamic, script with -standalone", format: config.FormatNever, script: true, standalone: true},
	{name: "dynamic, script with -initial-controllers", format: config.FormatNever, script: true},
	{name: "static, never", static: true, format: config.FormatNever},
	{name: "static, auto", static: true, format: config.FormatAuto},
	{name: "static, bootstrap", static: true, format: config.FormatBootstrap},
	{name: "static, always", static: true, format: config.FormatAlways},
	{name: "static, unformatted voters", static: true, format: config.FormatNever, discovers: true, unformatted: true},
}

// createsCluster reports whether empty nodes create a cluster without kraftd format.
func (m mode) createsCluster() bool {
	return m.format == config.FormatBootstrap || m.format == config.FormatAlways || m.unformatted
}

// hasAutoJoin reports whether the nodes are controllers of a dynamic quorum.
func (m mode) hasAutoJoin() bool { return !m.library && !m.static }

// observesWhenEmpty reports whether an empty controller becomes an observer without kraftd format.
func (m mode) observesWhenEmpty() bool {
	return m.hasAutoJoin() && (m.format != config.FormatNever || m.discovers)
}

// action is what happens to a node's directory. Only an emptied volume does not return.
type action string

const (
	empty   action = "empty"
	unmount action = "unmount"
	// mountLate starts the node on its bare mount point, after a power failure.
	mountLate    action = "mount-late"
	otherCluster action = "exchange-for-other-cluster"
	otherNode    action = "exchange-for-other-node"
	olderCopy    action = "exchange-for-older-copy"
	// These are mountLate for a mount point that is not bare. It has the copy that was left when the data moved to the volume, or
	// the files of an earlier cluster with the same id.
	hiddenCopy action = "mount-late-over-old-copy"
	leftover   action = "start-on-earlier-cluster"
	// revealCopy is unmount for a mount point that has the copy of an earlier process.
	revealCopy action = "unmount-over-old-copy"
)

func (a action) beginsWithPowerFailure() bool {
	return a == mountLate || a == hiddenCopy || a == leftover
}

// change is an action on one node.
type change struct {
	node         int
	action       action
	after, lasts time.Duration
	// restarts is set if a process that exits is started again meanwhile. Otherwise the service manager waits for the volume.
	restarts bool
}

func (c change) String() string {
	return fmt.Sprintf("node %d: %s after %.2f s for %.2f s, restarts=%v",
		c.node, c.action, c.after.Seconds(), c.lasts.Seconds(), c.restarts)
}

// plan has the choices of a run.
type plan struct {
	mode
	voters  int
	changes []change // at most one for each node
	// election, if not 0, is when the leader is restarted, so that the nodes write their votes.
	election time.Duration
	// grace is the time between the return of the last volume and the restarts by the operator.
	grace      time.Duration
	checkEvery time.Duration
	logBytes   int  // of a segment, and between snapshots
	autoJoin   bool // stays enabled after the creation of a dynamic quorum
	joinsOnce  bool // quorate.auto.join.once
	keepsLock  bool // emptying leaves the lock file, as rm -r * does
}

func (p plan) String() string {
	return fmt.Sprintf("%s, %d voters, auto-join=%v, check every %v, election after %.2f s, %v",
		p.name, p.voters, p.autoJoin, p.checkEvery, p.election.Seconds(), p.changes)
}

// modeOf takes the modes in turn.
func modeOf(seed uint64) mode { return modes[seed%uint64(len(modes))] }

// IsKraftd reports whether a seed runs kraftd.
func IsKraftd(seed uint64) bool { return !modeOf(seed).library }

// drawPlan draws the number of voters too if that is 0.
func drawPlan(seed uint64, voters int) plan {
	r, m := simcluster.NewRandom(seed).Fork(), modeOf(seed)
	for {
		p := m.drawPlan(r, voters)
		if p.limit() == noLimit {
			return p
		}
		if r.OneIn(4) { // a run within a limit checks little
			return p.withLeftFiles(r)
		}
	}
}

// withLeftFiles turns half of the plans within a limit into ones whose nodes find files under their mount points. A team
// moves the data of all nodes to volumes, but forgets to wipe only one disk. The ids of embedded clusters never repeat.
func (p plan) withLeftFiles(r simcluster.Random) plan {
	if r.OneIn(2) {
		return p
	}
	c := p.changes[0]
	c.action, c.restarts = leftover, true
	if !p.library && p.voters > 1 && r.OneIn(2) {
		p.changes = []change{c}
		return p
	}
	if r.OneIn(3) {
		for i := range p.changes {
			p.changes[i].action, p.changes[i].restarts = revealCopy, true
		}
		p.election = 0 // a restart on the copy would be within a limit
		return p
	}
	c.action, p.changes = hiddenCopy, nil
	for c.node = 1; c.node <= p.voters; c.node++ {
		p.changes = append(p.changes, c)
	}
	return p
}

func (m mode) drawPlan(r simcluster.Random, voters int) plan {
	p := plan{
		mode: m, voters: cmp.Or(voters, simcluster.Pick(r, 1, 3, 3, 3, 3, 3, 3, 5)),
		checkEvery: simcluster.Pick(r, unit/2, unit, 3*unit, node.DefaultCheckEvery),
		logBytes:   simcluster.Pick(r, 1<<10, 1<<20),
		autoJoin:   m.hasAutoJoin() && r.OneIn(2), joinsOnce: r.OneIn(2), keepsLock: r.OneIn(2),
	}
	p.grace = r.UpTo(2*p.checkEvery + 4*unit)
	if r.OneIn(3) {
		p.election = r.UpTo(4 * unit)
	}
	victims := simcluster.Pick(r, 1, 1+r.IntN(p.voters), p.voters)
	isMixed, isStaggered := r.OneIn(4), r.OneIn(2)
	common := p.drawChange(r)
	for _, i := range r.Perm(p.voters)[:victims] {
		c, own := common, p.drawChange(r)
		c.node = i + 1
		if isMixed {
			c.action, c.restarts = own.action, own.restarts
		}
		if isStaggered {
			c.after, c.lasts = own.after, own.lasts
		}
		p.changes = append(p.changes, c)
	}
	if m.script && m.standalone && r.OneIn(3) { // only this change makes a second founder beside a running quorum
		common.node, common.action, common.restarts = 1, mountLate, true
		p.changes = []change{common}
	}
	return p
}

func (p plan) drawChange(r simcluster.Random) change {
	choices := []action{unmount, unmount, unmount, mountLate, mountLate, mountLate, empty, empty, otherCluster}
	if p.voters > 1 {
		choices = append(choices, otherNode)
	}
	if r.OneIn(2) {
		choices = append(choices, olderCopy)
	}
	c := change{action: simcluster.Pick(r, choices...), after: r.UpTo(2 * unit)}
	c.restarts = r.OneIn(2) || c.action == mountLate
	// The volume returns before the node notices, while it reacts, or after it has settled.
	c.lasts = simcluster.Pick(r, r.UpTo(2*unit), r.UpTo(p.checkEvery+6*unit), p.checkEvery+6*unit+r.UpTo(6*unit))
	return c
}

// isHalf reports whether the voters have no majority without some of them.
func (p plan) isHalf(nodes int) bool { return 2*nodes >= p.voters }

func (p plan) count(matches func(change) bool) (n int) {
	for _, c := range p.changes {
		if matches(c) {
			n++
		}
	}
	return n
}

func (p plan) has(matches func(change) bool) bool { return p.count(matches) > 0 }

func is(a action) func(change) bool { return func(c change) bool { return c.action == a } }
