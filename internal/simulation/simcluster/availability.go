package simcluster

import (
	"math/bits"
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// This file checks the promises of docs/availability.md during the faults of a random run. While a healthy majority is
// connected, a write must succeed soon after each new fault, and then again and again.
//
// The manual promises nothing beside a slow link, disk or machine, since such a leader is not replaced. During an operator's
// step, the voters may be the old ones or the new ones, so the majority must be one of all of them together.

const (
	// outageUnits is the manual's promise.
	outageUnits = 3
	// looksPerUnit is how often the situation is examined, and a write begun while none has succeeded.
	looksPerUnit = 8
)

// step is the operator's step in progress.
type step struct {
	node   *Node
	voters []*Node // at its beginning
}

// situation is what decides whether the cluster must serve.
type situation struct {
	// setbacks counts the exits, resets and transfers of the leadership so far.
	setbacks int
	// powerFailures counts those of the voters. A short one may begin and end between two looks.
	powerFailures int
	voters        []*Node
	// majority lists healthy voters that all reach each other. It is nil if nothing is promised.
	majority []*Node
	// faults lists the links with a fault. A computer with one has a link to itself.
	faults [][2]*Node
	// lacksNames is set if the name server fails a voter of the majority.
	lacksNames bool
}

func (n *Node) lacksNames() bool {
	return n.Computer.Had(0, simhost.NoNames, simhost.FailingNames, simhost.SlowNames)
}

// trackLookups follows, once in each look, whether a node must know the voters' current addresses without its name server.
// It must once their names have resolved to those addresses for as long as it takes to repeat its lookups.
func (c *Cluster) trackLookups() {
	const refreshUnits = 5
	voters := c.VoterNodes()
	for _, n := range c.Nodes {
		var addresses []netip.Addr
		for _, voter := range voters {
			addresses = append(addresses, n.Computer.AddressFor(voter.Computer))
		}
		hasNewAddress := n.voterAddresses != nil && len(without(addresses, n.voterAddresses)) > 0
		switch {
		case hasNewAddress, n.lookupsDue > 0 && (n.lacksNames() || !n.isServing()):
			n.lookupsDue = refreshUnits*looksPerUnit + 1
		case n.lookupsDue > 0:
			n.lookupsDue--
		}
		n.voterAddresses = addresses
	}
}

// Setback notes an event after which the cluster may need an election, although its voters are healthy.
func (c *Cluster) Setback() { c.setbacks++ }

func (c *Cluster) situation() situation {
	s := situation{setbacks: c.setbacks, voters: c.VoterNodes()}
	for _, n := range s.voters {
		s.powerFailures += n.Computer.Outages()
	}
	isSlow := func(n *Node) bool {
		return n.Computer.IsSlow(c.Unit/2) || n.Computer.Had(c.Unit/2, simhost.FewDescriptors)
	}
	if c.program.IsSlow() || slices.ContainsFunc(c.Nodes, isSlow) {
		return s
	}
	if c.step != nil {
		s.voters = append(s.voters, without(c.step.voters, s.voters)...)
	}
	partners := make([]uint, len(s.voters)) // of each healthy voter, as bits
	for i, n := range s.voters {
		isImpaired := n.Computer.IsOff() || n.Computer.Blocks() || n.Computer.Had(0, simhost.FailingDisk) || n.damaged
		mayKnowPeers := n.hasHadNames && n.lookupsDue == 0 || !n.lacksNames()
		isHealthy := c.isSettledVoter(n) && n.isServing() && !isImpaired && mayKnowPeers
		for j, other := range s.voters {
			switch {
			case i == j && isImpaired, i != j && !n.Computer.Reaches(other.Computer):
				s.faults = append(s.faults, [2]*Node{n, other})
			case isHealthy:
				partners[i] |= 1 << j
			}
		}
	}
	largest := largestMajority(partners)
	for i, n := range s.voters {
		if largest>>i&1 == 1 {
			s.majority, s.lacksNames = append(s.majority, n), s.lacksNames || n.lacksNames()
		}
	}
	return s
}

// isSettledVoter reports whether a node is a voter that the operator is not changing.
func (c *Cluster) isSettledVoter(n *Node) bool {
	isChanging := c.step != nil && (n == c.step.node || !slices.Contains(c.step.voters, n))
	return n.Voter && !isChanging
}

// largestMajority returns the largest set in which each voter has all as partners, or 0 if that is no majority.
func largestMajority(partners []uint) (largest uint) {
	for set := uint(1); set < 1<<len(partners); set++ {
		isConnected := true
		for i, of := range partners {
			isConnected = isConnected && (set>>i&1 == 0 || set&of == set)
		}
		if size := bits.OnesCount(set); isConnected && 2*size > len(partners) && size > bits.OnesCount(largest) {
			largest = set
		}
	}
	return largest
}

// without returns the elements of a list that another lacks.
func without[T comparable](all, some []T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return slices.Contains(some, x) })
}

// isNoWorseThan reports whether the cluster had a majority, and has had no new fault since.
func (s situation) isNoWorseThan(earlier situation) bool {
	keepsMajority := earlier.majority != nil && len(without(earlier.majority, s.majority)) == 0
	return keepsMajority && s.setbacks == earlier.setbacks && len(without(s.faults, earlier.faults)) == 0
}

// period is a time without a new fault.
type period struct {
	situation // the latest
	began     time.Duration
	// grewAt is when the majority last gained a voter, and servedAt when a write of this period has last succeeded, or 0.
	grewAt, servedAt time.Duration
	// exit names the voter whose exit began the period, if that was one of three in a cluster without any other fault.
	exit string
}

// watchOutages checks the outages until stopped is set.
func (c *Cluster) watchOutages(stopped *bool) {
	p, acknowledged := new(period), 0
	for turn := 0; !*stopped; turn++ {
		c.trackLookups()
		s := c.situation()
		if !s.isNoWorseThan(p.situation) {
			p = &period{began: c.Now(), exit: c.onlyExit(p, s)}
		}
		if len(s.majority) > len(p.majority) {
			p.grewAt = c.Now()
		}
		p.situation = s
		if p.servedAt > 0 && c.Counts[AcknowledgedWrites] > acknowledged { // the other clients save most of the writes
			p.servedAt = c.Now()
		}
		acknowledged = c.Counts[AcknowledgedWrites]
		if p.majority != nil && (p.servedAt == 0 || c.Now()-p.servedAt > c.Unit) {
			c.checkOutage(p)
			c.tryWrite(p, p.majority[turn%len(p.majority)])
		}
		c.Sleep(c.Unit / looksPerUnit)
	}
}

// onlyExit names the voter whose process has ended, if nothing else has recently disturbed three voters, and otherwise
// returns "". The others need no timeout to notice that. Five voters may split the vote.
func (c *Cluster) onlyExit(before *period, now situation) string {
	isWhole := func(s situation) bool { return len(s.voters) == 3 && s.faults == nil && !s.lacksNames }
	wasServing := len(before.majority) == 3 && before.servedAt > 0 && c.Now()-before.grewAt > c.Unit
	gone := without(before.majority, now.majority)
	hasClosedSockets := now.powerFailures == before.powerFailures
	isOneExit := now.setbacks == before.setbacks+1 && len(gone) == 1 && hasClosedSockets
	if !wasServing || !isOneExit || !isWhole(before.situation) || !isWhole(now) {
		return ""
	}
	if _, leader := gone[0].Election(); leader == gone[0].ID {
		return "the leader"
	}
	return "a follower"
}

func (c *Cluster) tryWrite(p *period, at *Node) {
	c.Go(func() {
		if c.program.Call(at.ID, EmptyWrite, c.Unit/2) != nil {
			return
		}
		if p.servedAt == 0 {
			c.Counts["checked: outage beside a healthy majority"]++
		}
		p.servedAt = c.Now()
	})
}

// checkOutage fails the run if the period has been without a write for too long.
func (c *Cluster) checkOutage(p *period) {
	// An election and a first commit on new connections take about this long.
	election := 20*c.Hardware.Flush + time.Duration(10+2*c.Network.HandshakeTrips)*2*c.Hardware.Latency
	bound, cause := outageUnits*c.Unit+election, ""
	switch {
	case c.DelaysGoroutines && p.began < c.Duration:
		bound += c.Unit
	case p.exit != "" && p.servedAt == 0:
		bound, cause = c.Unit/3+election, " after "+p.exit+"'s exit"
		if c.Network.Proxy {
			cause += " behind a proxy"
		}
	}
	if p.lacksNames {
		cause = " while names fail or are slow"
	}
	since := p.began
	if p.servedAt > 0 {
		since = p.servedAt + c.Unit // when the first write began
	}
	waited := c.Now() - since
	if waited <= bound {
		return
	}
	c.Failf("unavailable", "no write for %v%s, although the voters at %v are healthy and connected", waited, cause, Addrs(p.majority))
}
