package simcluster

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// A damage trial damages the disks of one to three nodes, perhaps after a change of the voters and while a voter lags. Slow
// links, a lost leader, a crash or further damage then disturb the repair. What must follow is decided from the damage alone
// (damage.go), and never from the outcome.

// The keys of [Cluster].Counts for the outcomes of a trial.
const (
	TrialHealed       = "checked: damage trial, every write on every node"
	trialOthersHealed = "checked: damage trial, every write on the others, but a node lost its identity or a static voter its vote"
	TrialRepaired     = "checked: damage trial, every write after a repair by hand"
	TrialRebuilt      = "checked: damage trial, every write after a rebuild"
	TrialRestored     = "checked: damage trial, every write of the source after a restore"
	TrialLossAccepted = "checked: damage trial, the operator had to accept a loss"
	TrialNothingLeft  = "checked: damage trial, the recovery refuses, since no copy has a usable log"
	trialNotTolerated = "checked: damage trial, not tolerated, since "
)

// trial is the state of a damage trial.
type trial struct {
	victims map[*Node]*harm
	// mustHeal is set if the quorum must recover without an operator.
	mustHeal bool
	outcome  string
	// before has the files of each node before the damage.
	before map[*Node]map[string][]byte
}

// stopping is how a node's process ends before its disk is damaged.
type stopping string

const (
	running      stopping = "running"
	stopped      stopping = "stopped"
	killed       stopping = "killed"
	withoutPower stopping = "without power"
)

// hold ends a node's process in some way, and keeps it down.
func (c *Cluster) hold(n *Node, how stopping) {
	c.Logf("node %d is %s", n.ID, how)
	n.Held = how != running
	switch {
	case how == stopped:
		c.Stop(n)
	case how == killed:
		Kill(n, 0)
	case how == withoutPower:
		n.Computer.PowerOff(c.Unit / 10)
	}
}

// damageTrial performs a trial, up to the checks that end every run.
func (c *Cluster) damageTrial() {
	r := c.Random.Fork()
	c.changeVoters(r)
	nodes := slices.Clone(c.Nodes)
	if r.OneIn(2) { // otherwise the first victim is the oldest node, whose log may begin with it as the only voter
		r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	}
	count := min(Pick(r, 1, 1, 1, 1, 2, 3), len(nodes))
	victims, others := nodes[:count], nodes[count:]
	c.Sleep(c.Duration/2 - c.Now())
	var lagging *Node
	if len(others) > 0 && others[0].Voter && len(c.VoterNodes()) > 2 && r.OneIn(2) {
		c.Counts["action: a voter lags during damage"]++
		lagging = others[0]
		c.hold(lagging, killed)
	}
	c.Sleep(max(c.Unit, c.Duration*2/3-c.Now()))

	c.damageAll(r, victims)
	if first := victims[0]; !c.Refused {
		c.disturbRepair(r, first, lagging)
	}
	if c.Refused {
		return
	}
	for _, n := range nodes {
		n.Held = false
	}
	c.Sleep(max(c.untilCalm(), 2*node.DefaultCheckEvery+c.Unit)) // for the background checks
	if !c.awaitHealing() {
		c.trial.outcome = c.program.Recover(r)
	}
	if !c.Refused {
		c.WhileStopped(func() {})
	}
}

// changeVoters makes some trials begin with other voters than those of the zero checkpoint.
func (c *Cluster) changeVoters(r Random) {
	switch n := Pick(r, c.Nodes...); {
	case !r.OneIn(3):
	case !c.program.Dynamic() || r.OneIn(3):
		c.Await(c.Add(&Node{}))
	case len(c.Nodes) > 1 && r.OneIn(2):
		c.Counts["action: a voter changes before damage"]++
		c.replace(r, n)
	default:
		c.Counts["action: a voter changes before damage"]++
		c.Await(c.Add(&Node{Voter: true}))
	}
}

// damageAll stops some victims, or all nodes, and damages the victims. They start again soon.
func (c *Cluster) damageAll(r Random, victims []*Node) {
	c.trial = &trial{victims: map[*Node]*harm{}, outcome: TrialHealed}
	stopsAll, stops := r.OneIn(4), map[*Node]stopping{}
	for _, n := range c.Nodes {
		how := Pick(r, running, running, stopped, stopped, killed, withoutPower)
		if stopsAll && how == running {
			how = stopped
		}
		if !n.Held && (stopsAll || slices.Contains(victims, n)) {
			stops[n] = how
			c.hold(n, how)
		}
	}
	before, after := map[*Node]map[string][]byte{}, map[*Node]map[string][]byte{}
	onlyRecords := len(victims) > 1 && r.OneIn(2) // the victims can then patch each other
	for _, n := range c.Nodes {
		before[n] = files(n.Computer.Disk())
		if slices.Contains(victims, n) {
			c.Counts["action: damage a node that is "+string(stops[n])]++
			c.damageDisk(r, n, stops[n], onlyRecords)
		}
		if n.Voter { // a voter does not know the addresses of observers
			after[n] = files(n.Computer.Disk())
		}
	}
	for n := range stops {
		n.Held = false
	}
	c.Counts[fmt.Sprintf("action: damage %d of %d nodes", len(victims), len(c.Nodes))]++
	c.trial.before = before
	canPatch := hasIntactCopy(before, after)
	for _, h := range c.trial.victims {
		canPatch = canPatch && h.onlyRecords && h.knowsEnd
	}
	c.trial.mustHeal = c.hasIntactMajority() || canPatch
}

func (c *Cluster) hasIntactMajority() bool {
	voters := c.VoterNodes()
	intact := slices.DeleteFunc(slices.Clone(voters), func(n *Node) bool { return c.trial.victims[n] != nil })
	return 2*len(intact) > len(voters)
}

// disturbRepair adds faults while a victim gets its records back. lagging may be nil.
func (c *Cluster) disturbRepair(r Random, victim, lagging *Node) {
	if !c.hasIntactMajority() {
		return
	}
	if r.OneIn(2) {
		c.Counts["action: slow link during a repair"]++
		victim.Computer.Inject(Pick(r, simhost.Throttled, simhost.Delayed), 15*c.Unit)
	}
	// Faults strike when the victim has stored a floor, or else once it has had time to find the damage.
	limit := c.Now() + 2*c.Unit
	if victim.Running() {
		limit += node.DefaultCheckEvery
	}
	for c.Now() < limit && !hasFloor(victim) {
		c.Sleep(c.Hardware.Latency + c.Hardware.Flush + r.UpTo(c.Unit/200))
	}
	further := Pick(r, "", "crash", "damage", "damage")
	if further == "damage" && !r.OneIn(4) { // the floor then lasts until the damage
		Isolate(victim, 2*c.Unit)
		c.Sleep(c.Unit / 4)
	}
	c.Sleep(r.UpTo(Pick(r, 4*c.Hardware.Latency, c.Unit/10)))
	if leader := c.Node(c.program.Leader()); leader != nil && leader != victim && r.OneIn(2) {
		c.Counts["action: lost leader during a repair"]++
		c.hold(leader, killed)
		if lagging != nil {
			lagging.Held = false
		}
		c.Sleep(r.UpTo(c.Unit))
	}
	switch further {
	case "crash":
		c.Counts["action: crash during a repair"]++
		c.hold(victim, Pick(r, killed, withoutPower))
	case "damage":
		c.Counts["action: further damage during a repair"]++
		how := Pick(r, stopped, stopped, killed)
		c.hold(victim, how)
		c.damageDisk(r, victim, how, r.OneIn(2))
	}
	victim.Held = false
	c.Sleep(r.UpTo(6 * c.Unit))
}

// awaitHealing waits for the outcome of a trial, and reports whether the quorum has recovered.
func (c *Cluster) awaitHealing() bool {
	for _, n := range c.Nodes {
		harm := c.trial.victims[n]
		switch {
		case c.trial.mustHeal && (harm == nil || !harm.needsOperator()), c.Recovers(n):
		case c.trial.mustHeal:
			c.abandon(n)
			c.trial.outcome = trialOthersHealed
		default:
			return false
		}
	}
	c.Settle()
	return true
}

// Recovers reports whether a node makes progress within the time that a repair may take.
func (c *Cluster) Recovers(n *Node) bool {
	for limit := c.Now() + 15*c.Unit; c.Now() < limit; c.Sleep(c.Unit / 2) {
		if (!n.Voter || c.program.Promote(n) == nil) && c.Probe(n) == nil {
			return true
		}
	}
	return false
}

// IsVictim reports whether the trial has damaged a node.
func (c *Cluster) IsVictim(n *Node) bool { return c.trial != nil && c.trial.victims[n] != nil }

// HasFile reports whether a node's directory has a file.
func (n *Node) HasFile(name string) bool {
	return fs.Exists(n.Computer.Disk(), path.Join(DataDir, name))
}

// HadInLog reports whether a node's segments had some bytes before the trial's damage.
func (c *Cluster) HadInLog(n *Node, record []byte) bool {
	for name, content := range c.trial.before[n] {
		for it := log.NewBatches(content); isSegment(name) && it.Next(); {
			if bytes.Contains(it.Batch().Bytes, record) {
				return true
			}
		}
	}
	return false
}

// abandon takes a node out of the run. A static quorum keeps it in its configuration.
func (c *Cluster) abandon(n *Node) {
	c.Logf("node %d stays down", n.ID)
	if n.Voter && !c.program.Dynamic() {
		c.absent = append(c.absent, n)
	}
	c.Nodes = n.Others()
	n.Computer.PowerOff(time.Hour)
}

// EndTrial ends the run before its last checks. Its recording and its history are still checked.
func (c *Cluster) EndTrial(outcome string) {
	if c.Refused { // a trial has one outcome, although its steps continue after the end
		return
	}
	c.Logf("%s", outcome)
	c.Counts[outcome]++
	c.Refused = true
	c.end()
}

// WhileStopped stops every node, calls f, and lets them start again. They then have only what is on their disks.
func (c *Cluster) WhileStopped(f func()) {
	for _, n := range c.Nodes {
		n.Held = true
		c.Stop(n)
	}
	f()
	for _, n := range c.Nodes {
		n.Held = false
	}
}

// mayRefuse reports whether the damage of a trial justifies the error with which a node has exited.
func (c *Cluster) mayRefuse(n *Node, err error) bool {
	if c.trial == nil || c.trial.victims[n] == nil {
		return false
	}
	return c.trial.victims[n].needsOperator() || !c.trial.mustHeal && CausedBy(err, Equals(recovery.ErrNoCopy))
}
