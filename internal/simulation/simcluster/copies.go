package simcluster

import (
	"errors"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// A team starts snapshots of its voters' volumes on other computers, while the cluster runs. A copy looks like a voter that has moved
// if its original is silent, so that is drawn only after the faults. A real move of a host that has vanished is drawn among them.

// Copy is a node on a copy of a voter's disk. It is no member.
type Copy struct {
	// Run runs it in a process until that exits.
	Run func(*simhost.Process) error
	// IsServed reports whether another node has given it new records, or has written for it.
	IsServed func() bool
}

// startCopies starts copies of some voters. In a dynamic quorum each must stop, also at its next start. In a static one it must stay
// outside.
func (c *Cluster) startCopies() {
	r, voters := c.Source("copies"), c.VoterNodes()
	if len(voters) == 1 && !c.program.Dynamic() { // such a copy has no peers, and no address in its log
		return
	}
	c.latencies.actions++
	defer func() { c.latencies.actions-- }()
	originals := Pick(r, voters, []*Node{Pick(r, voters...)}, []*Node{Pick(r, voters...)})
	var nodes []*Node
	for _, n := range originals {
		name := c.newName()
		nodes = append(nodes, &Node{ID: n.ID, Name: name, Voter: true, Computer: c.World.NewComputer(name)})
	}
	var copies []Copy
	for i, n := range originals {
		n.Computer.Inject(simhost.Paused, time.Millisecond)
		c.Must(simhost.Copy(nodes[i].Computer.Disk(), "/", n.Computer.Disk(), "/"))
		if len(voters) > 1 && r.OneIn(2) { // only the other voters can see the original
			nodes[i].Computer.Cut(n.Computer, time.Hour)
		}
		copies = append(copies, c.program.PrepareCopy(nodes[i], n, nodes))
	}
	c.Logf("copies of %d voters start on %v", len(nodes), Addrs(nodes))
	c.All(len(nodes), func(i int) { c.checkCopy(nodes[i], copies[i], len(voters) > 1) })
	c.Settle()
}

func (c *Cluster) checkCopy(n *Node, copied Copy, hasPeers bool) {
	const staticUnits, dynamicUnits = 4, 20
	run := func(units time.Duration) error {
		p := c.Start(n.Computer)
		defer p.Kill()
		defer time.AfterFunc(units*c.Unit, p.Kill).Stop()
		return copied.Run(p)
	}
	var err error
	if c.program.Dynamic() {
		err = run(dynamicUnits)
	} else {
		run(staticUnits)
	}
	if hasPeers && copied.IsServed() {
		c.Failf("lost", "a copy of node %d has taken part in the cluster beside its original", n.ID)
	}
	if c.program.Dynamic() && errors.Is(err, node.ErrCopy) {
		for _, other := range c.Nodes {
			n.Computer.Cut(other.Computer, time.Hour) // as while the original restarts
		}
		err = run(dynamicUnits)
	}
	if c.program.Dynamic() && !errors.Is(err, node.ErrCopy) {
		c.Failf("lost", "a copy of node %d was not refused for good, but has ended with: %v", n.ID, err)
	}
	c.Counts["checked: copy of a running voter"]++
}

// moveVanished returns the step that starts a node's disk under a new name, after its host has failed without closing a connection.
func (c *Cluster) moveVanished() Action {
	isAllowed := func(*Node) bool { return c.program.Dynamic() }
	return Action{Name: "move-vanished", Step: true, OneRunIn: 3, Allowed: isAllowed, Do: func(_ Random, n *Node) {
		PowerOff(n, 0)
		n.Name = c.newName()
		n.Computer.Move(n.Name, 0)
		c.Await(n)
	}}
}
