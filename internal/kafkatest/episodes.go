package kafkatest

// This file has the episodes that random faults seldom produce. Each needs a quorum that works, so it follows the first
// check of progress, and ends with another.

// finalEpisode runs one of them in about half of the seeds.
func (g *generator) finalEpisode() {
	c := g.cluster
	leader := c.leader()
	if !c.outcome.Progress || c.judge.Stopped() || leader == nil {
		return
	}
	setup := c.script.Setup
	switch choice := g.IntN(3); {
	case setup.get("chunk") == smallChunk && !setup.hasController(): // a controller's snapshot has too many chunks
		g.slowTransfer(leader)
	case choice == 0 && len(g.followers(leader)) >= 2:
		g.divergingLeaders()
	case choice == 1 && setup.get("dynamic") == 1:
		g.requestsDuringChange(leader)
	}
}

// followers returns the other running voters of a leader.
func (g *generator) followers(leader *node) (ids []int) {
	for _, n := range g.cluster.nodes {
		if n != leader && n.up() && n.in(leader.state.Voters) {
			ids = append(ids, int(n.Node))
		}
	}
	return ids
}

// slowTransfer makes a node download a snapshot for longer than its fetch timeout, and than the leader's check of its
// quorum. If another voter stops, the leader may depend on those requests to stay in office.
func (g *generator) slowTransfer(leader *node) {
	var others []int
	for _, n := range g.cluster.nodes {
		if n != leader && n.up() {
			others = append(others, int(n.Node))
		}
	}
	if len(others) == 0 {
		return
	}
	receiver := pick(g, others...)
	g.do("crash", receiver)
	for range 2 { // Kafka cleans its log only if it has two snapshots
		g.do("append", Leader, 3)
		g.do("catchup")
		for _, id := range append(others, int(leader.Node)) { // any of them may lead next
			g.do("snapshot", id)
			g.do("clean", id)
		}
	}
	g.do("throttle", receiver, slowestChunk)
	if voters := g.followers(leader); len(voters) > 0 && g.chance(60) {
		g.do("settle", pick(g, voters...))
	} else {
		g.do("settle")
	}
}

// divergingLeaders cuts off each of several leaders with records that no other node has. Their logs then diverge in
// different epochs, and either the leader's or the follower's end of an epoch may be the truncation point.
func (g *generator) divergingLeaders() {
	for range 1 + g.IntN(3) {
		g.do("heal")
		g.do("isolate", Leader)
		g.do("append", Leader, pick(g, 1, 2, 5))
		g.do("elect")
	}
	g.do("settle")
}

// requestsDuringChange keeps a voter change from committing, and sends the leader other requests meanwhile.
func (g *generator) requestsDuringChange(leader *node) {
	for _, id := range g.followers(leader) {
		g.do("hold", id, int(leader.Node))
	}
	change := func() { g.askForChange(30) }
	change()
	requests := []func(){
		change, change, change,
		func() { g.do("append", Leader, 1) },
		func() { g.do("snapshot", Leader) },
		func() { g.do("stray", Leader) },
		func() { g.do("resign", Leader) },
	}
	for range 2 + g.IntN(3) {
		g.do("run", pick(g, 1, 30, 100, 600))
		pick(g, requests...)()
	}
	g.do("settle")
}
