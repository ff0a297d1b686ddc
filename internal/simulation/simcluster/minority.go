package simcluster

// This file checks that a fault which never ends does not stop the cluster, as long as only a minority has it.

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const (
	// A lasting fault takes lastingUnits. The other voters must serve within servesUnits.
	lastingUnits, servesUnits = 20, 12
	// A victim without progress must say why between these times.
	asksUnits, explainsUnits = 4, 16
)

// lastingFault is a fault that a minority may have for ever.
type lastingFault struct {
	name   string
	inject Fault
	// says is what the victim's explanation must contain.
	says string
}

func (c *Cluster) lastingFaults() []lastingFault {
	restart := func(victim *Node, _ time.Duration) { Kill(victim, 0) }
	return []lastingFault{
		{"restart-with-full-disk", Together(Inject(simhost.FullDisk), restart), ""},
		{"restart-with-slow-disk", Together(Inject(simhost.SlowDisk), restart), ""},
		{"isolate-with-hung-disk", Together(Inject(simhost.HungDisk), Isolate), ""},
		{"all-slow-disks", Everywhere(FlushesTake(c.Unit * 7 / 20)), ""},
		{"kill", Kill, ""},
		{"pause", Inject(simhost.Paused), ""},
		{"power", PowerOff, ""},
		{"deaf", Deaf, ""},
		{"mute", Mute, ""},
		{"isolate", Isolate, ""},
		{"no-names", WithoutNames, ""},
		{"hung-disk", Inject(simhost.HungDisk), node.CauseSlowDisk},
		{"full-disk", Inject(simhost.FullDisk), node.CauseDiskFull},
		{"failing-disk", Inject(simhost.FailingDisk), ""},
		{"few-descriptors", FewDescriptors(-2), node.CauseDescriptors},
	}
}

// outlastMinority gives one voter a lasting fault, in half of the runs. The others must serve meanwhile, and the victim must
// either make progress or say why not.
func (c *Cluster) outlastMinority() {
	r, voters := c.Random.Fork(), c.VoterNodes()
	if len(voters) < 3 || r.OneIn(2) {
		return
	}
	victim, fault := Pick(r, voters...), Pick(r, c.lastingFaults()...)
	if leader := c.Node(c.program.Leader()); leader != nil && leader.Voter && r.OneIn(2) {
		victim = leader
	}
	c.outlast(victim, fault)
}

// OutlastEach gives the leader each lasting fault in turn.
func (c *Cluster) OutlastEach() {
	for _, fault := range c.lastingFaults() {
		c.outlast(cmp.Or(c.Node(c.program.Leader()), c.Nodes[0]), fault)
	}
}

func (c *Cluster) outlast(victim *Node, fault lastingFault) {
	others := slices.DeleteFunc(c.VoterNodes(), func(n *Node) bool { return n == victim })
	stopWatching := c.program.WatchMinority(victim, fault.says == node.CauseSlowDisk || fault.says == node.CauseDiskFull)
	began, lasts := c.Now(), lastingUnits*c.Unit
	c.Logf("node %d gets a lasting fault: %s", victim.ID, fault.name)
	c.Counts["action: lasting "+fault.name]++
	c.Disturb(lasts)
	fault.inject(victim, lasts)
	for _, n := range others {
		c.within(began+servesUnits*c.Unit, func() error {
			// Clients try the victim first. If it still leads, and the others follow it, then it must serve them.
			victim.Shunned = !victim.Shunned && c.Now() > began
			return c.Probe(n)
		}, "the majority does not serve while node %d has the fault %s", victim.ID, fault.name)
	}
	victim.Shunned = false
	c.Counts["checked: majority beside a lasting fault"]++
	c.Sleep(began + asksUnits*c.Unit - c.Now())
	if !slices.Contains([]string{"kill", "pause", "power"}, fault.name) {
		c.checkExplanation(victim, fault, began)
	}
	if fault.name == "all-slow-disks" { // no election might succeed, so the leader must stay
		c.Sleep(began + servesUnits*c.Unit - c.Now())
		c.within(began+lasts-c.Unit, func() error { return c.Probe(others[0]) }, "the quorum stops serving on slow disks")
	}
	c.Sleep(began + lasts - c.Now())
	c.Settle()
	stopWatching()
	c.Disturb(0)
}

// within repeats an attempt until it succeeds. The run fails after a deadline.
func (c *Cluster) within(deadline time.Duration, attempt func() error, format string, args ...any) {
	for err := attempt(); err != nil; err = attempt() {
		if c.Now() > deadline {
			c.Failf("stuck", format+": %v", append(args, err)...)
		}
		c.Sleep(c.Unit / 4)
	}
}

// checkExplanation requires a node without progress to say why: in its status, in a warning, or as it exits.
func (c *Cluster) checkExplanation(victim *Node, fault lastingFault, since time.Duration) {
	p := victim.Process
	for c.Probe(victim) != nil {
		said := c.warningsSince(p, since)
		if fault.says == "" {
			said += c.program.Trouble(victim)
		}
		if p.Dead() || said != "" && strings.Contains(said, fault.says) { // Cluster.exited has judged an exit
			c.Counts["checked: explanation of a node without progress"]++
			return
		}
		if c.Now() > since+explainsUnits*c.Unit {
			c.Failf("silent", "node %d makes no progress with the fault %s, and does not say why: %.500q", victim.ID, fault.name, said)
		}
		c.Sleep(c.Unit)
	}
}
