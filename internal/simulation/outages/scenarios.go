package outages

// This file lists the rows of the table of outages.

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// Scenario is a row of the table.
type Scenario struct {
	// Name is the program, the number of voters, their distance and the fault, such as "kraftd/3/near/leader-killed".
	Name string
	// Limits holds the promises that every run must keep, and Goals those for the median. They apply beside the measured bounds.
	Limits, Goals Measures

	isKraftd     bool
	isDynamic    bool // a quorum of kraftd; an embedded one always is
	voters       int
	network      simhost.Network
	idles        time.Duration // between the formation and the first client
	mayExit      bool          // the fault may stop its node
	roundTrip    time.Duration
	bandwidth    int // bytes per second on each connection; 0: no limit
	timeouts     simcluster.Timeouts
	kinds        []simcluster.CallKind
	oneAtATime   bool // a steady client waits for each call
	watchesVotes bool // see hearsNoVotes
	hasReports   bool // see reportingMachine
	// transaction, if not nil, makes the machine a BatchMachine, and draws the time of each transaction.
	transaction   func(simcluster.Random) time.Duration
	needsElection bool // a run without one has not had its fault
	// fault must call [run.begin]. The run ends when it has returned, and lasts has passed since that call.
	fault func(*run)
	lasts time.Duration
}

// Scenarios returns all rows, sorted by name.
func Scenarios() []Scenario {
	var t table
	t.addFaultsOfNodes()
	t.addGraphs()
	t.addElections()
	t.addReads()
	t.addWaits()
	t.addLoads()
	t.addProduction()
	slices.SortFunc(t, func(a, b Scenario) int { return strings.Compare(a.Name, b.Name) })
	return t
}

func (t *table) addFaultsOfNodes() {
	t.add("*/*/*/healthy", atLeader(healthy), limit(Elections, 0), limit(Failed, 0))
	for name, f := range map[string]fault{
		"killed": killed, "stopped": stopped, "without-power": withoutPower, "hung": lasting(simhost.Paused),
		"slow-disk": flushesTake(300 * time.Millisecond), "hung-disk": lasting(simhost.HungDisk), "full-disk": lasting(simhost.FullDisk),
	} {
		t.add("*/*/*/leader-"+name, atLeader(f))
		t.add("*/*/*/follower-"+name, atFollower(f), limit(Elections, 0))
	}
	t.change("*/*/near/leader-*", mustRecover)
	t.change("*/3/near/follower-*", mustRecover)
	for _, name := range []string{"killed", "stopped", "without-power", "hung"} {
		t.change("*/*/*/leader-"+name, needsElection)
	}
	t.change("*/3/near/leader-killed", goal(NoWrite, 27), limit(NoWrite, 999))
	t.change("*/3/near/leader-stopped", goal(NoWrite, 18), limit(NoWrite, 999))
	t.change("*/3/distant/leader-without-power", goal(NoWrite, 2400))
	t.add("*/*/*/rolling-restart", rolling(restarted, 0))
	t.add("*/*/*/rolling-new-addresses", rolling(moved, 0))
	t.add("*/3/near/rolling-new-addresses-with-pauses", rolling(moved, staleName))
	// The peers ask at the silent address before they admit the new process, and wait longer for a leader under another name.
	t.add("*/3/near/vanished-leader-returns", atLeader(vanished(true), pause(100*ms), started), mustRecover)
	t.add("*/3/near/vanished-leader-returns-under-another-name", atLeader(vanished(false), pause(100*ms), started), mustRecover)
	t.add("*/3/near/rolling-reused-addresses", rolling(movedToUsedAddress, 0))
}

func (t *table) addGraphs() {
	for name, filter := range map[string]simhost.Filter{"drop": simhost.Drop, "refuse": simhost.Refuse} {
		for _, g := range graphsOfThree() {
			t.add(fmt.Sprintf("*/3/near/%s-%v", name, g), atLeader(g.fault(filter)), mustRecover)
		}
		for _, text := range graphsOfFive {
			g := parseGraph(text)
			t.add(fmt.Sprintf("*/5/near/%s-%v", name, g), atLeader(g.fault(filter)), mustRecover)
		}
		// In these graphs, one or two voters can win elections although no majority can fetch from them.
		row := "embedded/5/near/unfit-leaders-" + name
		for _, text := range []string{"LB,LD,AL,AD,CL,CD,DL", "AL,CL,DL,LA,CA,DA", "BL,CL,DL,BA,CA,DA", "LA,LB,LC,LD,BL,CL,DL,CA,DA"} {
			t.add(row+"-"+text, atLeader(parseGraph(text).fault(filter)), mustRecover)
		}
		t.add(row+"-after-power-loss", atLeader(parseGraph("AB,CA,DA").fault(filter), withoutPower), mustRecover)
	}
	// Here two such voters can win in turn. In rare runs that exceeds the promise, so only the stored bounds apply.
	t.add("embedded/5/near/two-unfit-leaders-in-turn", atLeader(parseGraph("LC,AD,BL,BD,CL,CD,DL,DA").fault(simhost.Drop)),
		mustRecover, func(s *Scenario) { delete(s.Limits, Recovery) })
}

// addElections adds the scenarios that a quick election makes worse, or would with a simpler rule. Both programs have the same core.
func (t *table) addElections() {
	for name, loss := range map[string]fault{"killed": killed, "stopped": stopped} {
		row := "embedded/5/*/leader-" + name + "-favourite-"
		t.add(row+"without-power", atLeader(favourite(withoutPower), loss))
		t.add(row+"full-disk", atLeader(favourite(lasting(simhost.FullDisk)), loss))
		t.add(row+"hung-disk", atLeader(favourite(lasting(simhost.HungDisk)), loss))
		t.add(row+"slow-disk", atLeader(favourite(flushesTake(200*time.Millisecond)), loss))
		t.add(row+"unreachable", atLeader(favourite(incoming(simhost.Drop)), loss))
		t.add(row+"cannot-connect", atLeader(favourite(outgoing(simhost.NoRoute)), loss))
		t.add(row+"reaches-one", atLeader(favourite(apartFrom(2, 3)), loss))
		t.add(row+"apart-from-rival", atLeader(favourite(apartFrom(1)), loss))
		t.add(row+"reached-only-by-leader", atLeader(parseGraph("BA,CA,DA").fault(simhost.Drop), loss))
		t.add(row+"removed", atLeader(favourite(removedUnawares), loss))
		t.add(row+"hears-no-votes", atLeader(favourite(hearsNoVotes), loss), func(s *Scenario) { s.watchesVotes = true })
	}
	// The only follower of the leader rejects all pre-votes, until the leader finds that it has lost its majority.
	t.add("embedded/5/near/leader-keeps-one-follower", atLeader(parseGraph("BL,CL").fault(simhost.Drop), followersFrom(3, withoutPower)))
	// Two of the followers time out together, cannot hear each other, and often split the vote.
	t.add("embedded/5/distant/split-vote", atLeader(favourite(apartFrom(1)), withoutPower))
	t.add("kraftd/5/near/two-slow-disks-leader-killed", atLeader(followersFrom(2, flushesTake(200*ms)), after(second), killed))
	t.add("kraftd/5/near/three-slow-disks-leader-killed", atLeader(followersFrom(1, flushesTake(150*ms)), after(second), killed))
	// The nearest follower notices the loss late, and rejects the first pre-vote long before the distant ones grant it.
	slowDisk := func(r *run, _ *member) { flushesTake(200*ms)(r, r.followers[1]) }
	t.add("embedded/5/near/slow-disk-and-two-distant-leader-killed",
		atLeader(slowDisk, followersFrom(2, farAway(300*ms)), after(second), killed))
	t.add("embedded/3/*/leader-resets", atLeader(refusesFor(0)), limit(Elections, 0))
	t.add("embedded/3/near/leader-refuses-5ms", atLeader(refusesFor(5*time.Millisecond)), limit(Elections, 0))
	t.add("embedded/3/near/leader-refuses-30ms-on-slow-disks",
		atLeader(everywhere(flushesTake(300*time.Millisecond)), after(2*time.Second), refusesFor(30*time.Millisecond)))
	t.add("embedded/3/near/20ms-flushes-leader-refuses-30ms",
		atLeader(everywhere(flushesTake(20*time.Millisecond)), after(2*time.Second), refusesFor(30*time.Millisecond)))
	t.add("embedded/3/*/leader-refuses-50ms", atLeader(refusesFor(50*time.Millisecond)))
	t.add("embedded/3/*/leader-refuses-10ms-beside-dead-voter", atLeader(favourite(withoutPower), refusesFor(10*time.Millisecond)))
	t.add("embedded/*/*/transfer", atLeader(transfersToFavourite), needsElection)
	t.add("embedded/5/near/transfer-to-distant-voter", atLeader(favourite(farAway(200*time.Millisecond)), transfersToFavourite))
	t.add("embedded/3/near/transfer-to-dead-voter", atLeader(favourite(withoutPower), after(2*time.Second), transfersToFavourite))

	t.add("embedded/*/near/transfer-300ms-trips", atLeader(everywhere(farAway(300*time.Millisecond)), transfersToFavourite))
	t.add("embedded/3/near/300ms-trips-leader-killed", atLeader(everywhere(farAway(300*time.Millisecond)), killed))
	// The two that start wait for the third voter's answer, in case its log is the longest.
	t.add("*/3/near/cold-start-beside-dead-voter", atLeader(favourite(withoutPower), killed, followersFrom(1, restarted), started))
	// Only the former leader can win here, although it has lost its majority once.
	t.add("embedded/3/near/leader-refuses-4s-beside-dead-voter",
		atLeader(favourite(withoutPower), refusesFor(4*time.Second)), lasts(12*time.Second))

	onSlowDisks := atLeader(everywhere(flushesTake(300*time.Millisecond)), killed)
	advised := simcluster.Timeouts{Fetch: 6 * time.Second, Request: 6 * time.Second, Election: 6 * time.Second}
	t.add("embedded/*/near/100ms-flushes-leader-killed", atLeader(everywhere(flushesTake(100*time.Millisecond)), killed))
	t.add("*/3/near/slow-disks-leader-killed", onSlowDisks, lasts(30*time.Second), goal(NoWrite, 4500))
	t.add("embedded/5/near/slow-disks-leader-killed", onSlowDisks, lasts(30*time.Second))
	t.add("*/3/near/slow-disks-leader-killed-long-timeouts", onSlowDisks, lasts(30*time.Second), with(advised))
}

func (t *table) addReads() {
	t.add("*/*/near/leader-without-names", atLeader(withoutNames), mustRecover)
	t.add("*/3/near/leader-without-route", atLeader(outgoing(simhost.NoRoute)), mustRecover)
	t.add("*/3/near/leader-cannot-connect-then-stopped", atLeader(outgoing(simhost.Drop), stopped), mustRecover)
	t.add("*/3/near/leader-slow-links", atLeader(farAway(600*time.Millisecond)))

	onlyReads := func(s *Scenario) { s.kinds = []simcluster.CallKind{read} }
	row := "embedded/3/near/only-reads-"
	t.add(row+"healthy", countingRecords(healthy), onlyReads, limit(Records, 0))
	t.add(row+"300ms-trips", countingRecords(farAway(300*time.Millisecond)), onlyReads, limit(Records, 0))
	t.add(row+"900ms-trips", countingRecords(farAway(900*time.Millisecond)), onlyReads, limit(Records, 0))
	t.add(row+"follower-killed", countingRecords(favourite(killed)), onlyReads, limit(Records, 0))
	t.add(row+"leader-without-route", countingRecords(outgoing(simhost.NoRoute)), onlyReads)
	t.add("*/3/near/only-reads-leader-briefly-without-route-on-slow-disks", atLeader(everywhere(flushesTake(time.Second)),
		outgoing(simhost.NoRoute), after(0), outgoing(simhost.Accept)), onlyReads)
	t.add(row+"leader-dropped", countingRecords(outgoing(simhost.Drop)), onlyReads)
}

func (t *table) addWaits() {
	oneAtATime := func(s *Scenario) { s.oneAtATime = true } // many calls would use up the dead connections together
	t.add("embedded/3/near/follower-connections-forgotten", connectionsEnd(simhost.Drop), oneAtATime, lasts(20*time.Second))
	t.add("embedded/3/*/follower-connections-reset", connectionsEnd(simhost.Refuse), oneAtATime)

	for name, f := range map[string]fault{"healthy": healthy, "killed": killed, "restarted": restarted, "without-power": withoutPower} {
		row := "kraftd/3/near/dead-broker-leader-" + name
		t.add(row, deadBroker(f))
		t.add(row+"-20s-timeout", deadBroker(f), with(simcluster.Timeouts{Fetch: 20 * time.Second}))
	}
	// Once the former leader follows, a long fetch timeout no longer delays the fencing.
	const twoSessions = 18_000
	t.change("*/*/*/dead-broker-leader-restarted*", limit(Unfenced, twoSessions))
}

// addProduction adds the circumstances that random runs draw, and a dynamic quorum of kraftd.
func (t *table) addProduction() {
	for name, f := range map[string]simhost.Fault{"down": simhost.FailingNames, "slow": simhost.SlowNames} {
		scenario := func(r *run) {
			// After the reset, the followers are connected only to the leader. It also hits the clients, so it is not measured.
			inTurn(everywhere(during(0, simcluster.Reset)), pause(second))(r, r.leader)
			atLeader(everywhere(lasting(f)), killed)(r)
		}
		t.add("*/3/near/name-server-"+name+"-leader-killed", scenario, mustRecover, goal(NoWrite, 100))
	}
	// The other follower has had no reason to connect to the new address.
	afterMove := atLeader(followersFrom(1, moved), after(staleName+10*second), everywhere(lasting(simhost.FailingNames)), killed)
	t.add("embedded/3/near/name-server-down-after-move", afterMove, lasts(22*second), goal(NoWrite, 100))
	t.add("*/3/near/proxies-leader-killed", atLeader(killed), behind(simhost.Network{Proxy: true}),
		goal(NoWrite, 100), limit(NoWrite, 999))
	t.add("*/3/distant/long-handshakes-leader-killed", atLeader(killed), behind(simhost.Network{HandshakeTrips: 4}))
	// A node closes a connection that has been idle for ten minutes, and a load balancer may forget it sooner.
	t.add("*/3/distant/idle-leader-killed", atLeader(killed), idles(11*time.Minute))
	t.add("*/3/near/forgotten-links-leader-killed", atLeader(killed), behind(simhost.Network{IdleLimit: 5 * second}), idles(10*second))
	t.add("embedded/3/near/800ms-dials-leader-killed", atLeader(everywhere(dialsTake(800*ms)), killed))
	t.add("embedded/5/near/two-slow-dialers-leader-killed", atLeader(followersFrom(2, dialsTake(800*ms)), killed))
	t.add("*/3/near/unmounted-leader", atLeader(untilEnd(simcluster.Unmount)), mustRecover, func(s *Scenario) { s.mayExit = true })

	isDynamic := func(s *Scenario) { s.isDynamic = true }
	for name, f := range map[string]fault{"killed": killed, "stopped": stopped, "without-power": withoutPower} {
		t.add("kraftd/3/*/dynamic-leader-"+name, atLeader(f), isDynamic, needsElection)
	}
	t.change("kraftd/3/near/dynamic-leader-*", mustRecover)
	t.add("kraftd/3/near/dynamic-rolling-restart", rolling(restarted, 0), isDynamic)
}
