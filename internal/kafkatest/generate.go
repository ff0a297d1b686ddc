package kafkatest

// This file draws the random schedule of a seed.

import (
	"math/rand/v2"
	"slices"

	"github.com/quorate/quorate/internal/kafkatest/peer"
)

// Random runs the schedule of a seed. Each seed enables a random subset of the faults and operations. The schedule is
// a series of episodes: a fault, a few operations soon after it, and usually a repair. It is drawn while it runs, so
// that commands fit the cluster's state, and the outcome has it as a script.
func (l *Lab) Random(seed int) (*Outcome, error) {
	g := &generator{Rand: random(Setup{"seed": seed}, 3<<40)}
	if slow := random(Setup{"seed": seed}, 4<<40); slow.IntN(4) == 0 {
		g.slow = slow
	}
	setup := g.setup(seed, len(l.Builds))
	setup["crashpoints"] = sampledCrashPoints * count(!l.NoCrashes)
	if random(setup, 5<<40).IntN(100) < l.ControllerPercent && l.checkController() == nil {
		g.addController(setup)
	}
	return l.run(setup, func(c *cluster) {
		g.cluster = c
		g.schedule()
		g.finalEpisode()
	})
}

// sampledCrashPoints is the setting with which the crashes of a seed add about a fifth to its CPU time.
const sampledCrashPoints = 4

// smallChunk is a size of responses with which every snapshot takes several.
const smallChunk = 100

// generator draws the commands of one schedule while it runs.
type generator struct {
	*rand.Rand
	cluster *cluster
	// victim is the node of the latest fault.
	victim int
	// slow is a random stream of its own for slow snapshots, or nil if the seed has none.
	slow *rand.Rand
}

func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

func (g *generator) setup(seed, builds int) Setup {
	s := Setup{"seed": seed, "dynamic": count(g.chance(70)), "voters": pick(g, 1, 2, 3, 3, 3, 3, 3, 4, 5)}
	s["nodes"] = min(s["voters"]+pick(g, 0, 1, 1, 2, 2), 6)
	if s["nodes"] > s["voters"] && g.chance(25) {
		s["brokers"] = 1
	}
	if g.chance(15) {
		s["autojoin"] = 1
	}
	if s["dynamic"] == 1 && s["voters"] > 2 && g.chance(20) {
		s["bootstrap"] = 2
	}
	if g.chance(50) {
		s["segment"] = 1500
	}
	if g.chance(30) {
		s["chunk"] = smallChunk
	}
	for range s["nodes"] * count(builds > 1) {
		s["builds"] = 10*s["builds"] + g.IntN(builds)
	}
	return s
}

func (g *generator) do(name string, args ...int) { g.cluster.execute(Command{name, args}) }

func (g *generator) anyNode() int { return 1 + g.IntN(len(g.cluster.nodes)) }

// target returns the leader or any node.
func (g *generator) target() int {
	if l := g.cluster.leader(); l != nil && g.chance(50) {
		return int(l.Node)
	}
	return g.anyNode()
}

// gap lets some time pass, mostly little.
func (g *generator) gap() {
	if most := pick(g, 0, 10, 10, 60, 60, 600, 600, 3000); most > 0 {
		g.do("run", 1+g.IntN(most))
	}
}

// subset returns some of the choices, and at least one.
func subset(g *generator, percent int, choices ...func()) []func() {
	some := slices.DeleteFunc(slices.Clone(choices), func(func()) bool { return !g.chance(percent) })
	if len(some) == 0 {
		return []func(){pick(g, choices...)}
	}
	return some
}

func (g *generator) schedule() {
	faults, operations := g.faults(), g.operations()
	g.do("tick", 1+g.IntN(g.cluster.script.Setup.get("voters")), 2000)
	if g.cluster.script.Setup.hasController() {
		g.interruptBootstrap()
	}
	if g.chance(90) {
		g.do("catchup")
	}
	for range 3 + g.IntN(8) {
		if g.cluster.judge.Stopped() {
			break // further faults would not be validated
		}
		g.victim = g.target()
		if g.slow != nil && g.slow.IntN(2) == 0 {
			g.do("slowsnapshot", g.victim)
		}
		pick(g, faults...)()
		if g.chance(50) {
			pick(g, operations...)()
			g.do("append", g.victim, pick(g, 1, 2, 3, 20))
		}
		if l := g.cluster.leader(); (l == nil || int(l.Node) == g.victim) && g.chance(60) {
			g.do("elect")
		}
		for range g.IntN(5) {
			g.gap()
			pick(g, operations...)()
		}
		g.gap()
		if g.chance(75) {
			g.do("heal")
			g.do("startall")
			g.gap()
			if g.chance(50) {
				g.do("catchup")
			}
			g.finishSnapshot()
			g.pursue()
		}
	}
	if g.chance(20) {
		g.do("settle", g.target())
	} else {
		g.do("settle")
	}
}

func (g *generator) faults() []func() {
	on := func(name string) func() { return func() { g.do(name, g.victim) } }
	link := func(name string) func() {
		return func() {
			for range 1 + g.IntN(3) {
				if other := g.anyNode(); g.chance(50) {
					g.do(name, g.victim, other)
				} else {
					g.do(name, other, g.victim)
				}
			}
		}
	}
	return append(subset(g, 30,
		on("crash"), on("restart"), on("shutdown"), on("pause"), on("poweroff"), on("failflush"), g.move, on("resign"), on("corrupt"), on("stall"),
		link("cut"), link("hold"), link("reset"), link("drop"), link("dup"), g.wipe,
		func() { g.do("tick", g.victim, pick(g, 500, 2000, 3000)) },
		func() { g.do("latency", pick(g, 3, 30, 300), pick(g, 0, 5, 20)) },
		func() { g.do("loss", pick(g, 0, 2, 10), pick(g, 0, 5, 20)) },
	), subset(g, 70, on("isolate"), on("isolate"), g.split)...)
}

// split separates the smallest majority of some node's voter set from the rest, and lets both sides try to commit.
// It prefers a node whose set is not the leader's.
func (g *generator) split() {
	c := g.cluster
	n := c.nodes[g.victim-1]
	for _, o := range c.nodes {
		if l := c.leader(); l != nil && o.isVoter() && !slices.Equal(o.state.Voters, l.state.Voters) {
			n = o
		}
	}
	group := []int{int(n.Node)}
	for _, i := range g.Perm(len(n.state.Voters)) {
		if id := int(n.state.Voters[i].Node); id != group[0] && 2*len(group) <= len(n.state.Voters) {
			group = append(group, id)
		}
	}
	g.do("isolate", group...)
	if g.chance(50) {
		g.do("append", Leader, 1)
		g.do("elect")
		g.do("catchup")
	}
}

// finishSnapshot lets the victim finish a slow snapshot. If that is outdated by now, it tries to make the victim lead.
func (g *generator) finishSnapshot() {
	if g.slow == nil || g.slow.IntN(3) == 0 {
		return
	}
	g.do("snapshot", g.victim)
	if g.cluster.nodes[g.victim-1].state.Outdated.End > 0 {
		g.do("resign", Leader)
		g.do("tick", g.victim, 3000)
	}
}

// pursue looks for the harm of a wrong voter set. If a voter has the leader's log but another set, it changes the
// voters further, and splits the cluster for long enough that both sides can elect a leader.
func (g *generator) pursue() {
	l := g.cluster.leader()
	if l == nil || !slices.ContainsFunc(g.cluster.nodes, func(n *node) bool {
		return n.isVoter() && n.state.LogEnd == l.state.LogEnd && n.state.LastEpoch == l.state.LastEpoch && !slices.Equal(n.state.Voters, l.state.Voters)
	}) {
		return
	}
	for range g.IntN(3) {
		g.changeVoters(30)
	}
	g.split()
	g.do("append", Leader, 1)
	g.do("run", 6000)
	g.do("heal")
}

// move gives the victim a new address. A static quorum could not learn it, so there the victim only restarts.
func (g *generator) move() {
	if g.cluster.script.Setup.get("dynamic") == 1 {
		g.do("move", g.victim)
	} else {
		g.do("restart", g.victim)
	}
}

// wipe replaces a disk, unless that would leave a voter set without a majority.
func (g *generator) wipe() {
	c := g.cluster
	for _, n := range c.nodes {
		intact := 0
		for _, o := range c.nodes {
			intact += count(o.in(n.state.Voters) && int(o.Node) != g.victim)
		}
		if len(n.state.Voters) > 0 && 2*intact <= len(n.state.Voters) {
			return
		}
	}
	g.do("wipe", g.victim)
	if g.chance(50) {
		g.do("start", g.victim)
	}
}

func (g *generator) operations() []func() {
	write := func() { g.do("append", Leader, pick(g, 1, 1, 2, 3)) }
	list := []func(){write}
	if g.chance(5) {
		list = append(list, func() { g.do("stray", g.target()) })
	}
	if g.chance(60) {
		snapshot := func() { g.do("snapshot", g.target(), pick(g, 0, 0, 0, 1, 2)) }
		compact := func() {
			n := g.target()
			g.do("snapshot", n, pick(g, 0, 0, 1, 2))
			g.do("clean", n)
		}
		list = append(list, write, snapshot, compact)
		if g.chance(5) {
			list = append(list, func() { g.do("midbatch", g.target()) })
		}
	}
	if g.cluster.script.Setup.get("dynamic") == 1 && g.chance(85) || g.chance(40) {
		removes := pick(g, 0, 30, 30, 60)
		change := func() { g.changeVoters(removes) }
		list = append(list, change, change, change)
	}
	return list
}

// changeVoters asks for a change, and mostly lets the nodes catch up before and after it.
func (g *generator) changeVoters(removePercent int) {
	patient := g.chance(60)
	if patient {
		g.do("catchup")
	}
	if hasLeader := g.askForChange(removePercent); hasLeader && patient {
		g.do("catchup")
	}
}

// askForChange asks a leader to add or remove a voter, or to upgrade a static quorum.
func (g *generator) askForChange(removePercent int) (hasLeader bool) {
	c := g.cluster
	l := c.leader()
	if l == nil || len(l.state.Voters) == 0 {
		return false
	}
	var outsiders []int
	for _, n := range c.nodes {
		if !n.broker && !slices.ContainsFunc(l.state.Voters, func(k peer.Key) bool { return k.Node == n.Node }) {
			outsiders = append(outsiders, int(n.Node))
		}
	}
	switch {
	case l.state.Voters[0].Disk == 0:
		g.do("upgrade", Leader)
	case len(outsiders) > 0 && !g.chance(removePercent):
		g.do("add", Leader, pick(g, outsiders...))
	case len(l.state.Voters) > 2 || g.chance(30):
		g.do("remove", Leader, int(pick(g, l.state.Voters...).Node))
	}
	return true
}
