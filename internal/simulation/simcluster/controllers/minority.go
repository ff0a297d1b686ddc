package controllers

// This file checks that a broker keeps its session while a minority of the controllers has a lasting fault.

import (
	"cmp"
	"errors"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/node/client"

	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// releaseUnits is the time within which a node with a failing disk must answer a request, or send it elsewhere.
const releaseUnits = 3

// WatchMinority implements [simcluster.Program].
func (k *Program) WatchMinority(victim *simcluster.Node, responds bool) (stop func()) {
	c, stopped := k.c, false
	var beat *kmsg.BrokerHeartbeatRequest
	c.Until("start a broker", func() (err error) {
		beat, err = k.startSteadyBroker()
		return err
	})
	beat.CurrentMetadataOffset = -1 // otherwise a heartbeat would undo a fencing, and hide it
	c.Go(func() { k.keepSession(beat, &stopped) })
	if responds {
		c.Go(func() { k.requireResponses(victim, &stopped) })
	}
	return func() {
		stopped = true
		c.Counts["checked: session beside a lasting fault"]++
	}
}

// These are Kafka's broker.heartbeat.interval.ms, the time limit of a heartbeat, and the delay before a retry.
const heartbeatInterval, heartbeatTimeout, brokerBackoff = 2 * time.Second, sessionTimeout / 2, 100 * time.Millisecond

// fetchLimit is a broker's controller.quorum.request.timeout.ms.
const fetchLimit = 2 * time.Second

// keepSession sends heartbeats, and fails the run if the broker is fenced. Like Kafka's broker, it takes the leader that its
// Raft client knows only after a disconnect, a timeout or NOT_CONTROLLER (NodeToControllerRequestThread.handleResponse).
func (k *Program) keepSession(beat *kmsg.BrokerHeartbeatRequest, stopped *bool) {
	c, leader := k.c, cmp.Or(k.c.Node(k.leader), k.c.VoterNodes()[0])
	c.Go(func() { k.followLeader(stopped, leader, func(n *simcluster.Node) { leader = n }) })
	for controller := leader; !*stopped; {
		response, err := k.sendWithin(heartbeatTimeout, controller.Addr(), beat)
		isDisconnected := response == nil && !errors.Is(err, client.ErrNotServed)
		switch {
		case isDisconnected || errors.Is(err, kerr.NotController):
			c.Sleep(brokerBackoff)
			controller = leader
		case err == nil && response.(*kmsg.BrokerHeartbeatResponse).IsFenced:
			c.Failf("fenced", "node %d has fenced a healthy broker, although a majority of the controllers works", controller.ID)
		default:
			c.Sleep(heartbeatInterval)
		}
	}
}

// followLeader finds the leaders as a broker's Raft client does. It asks other voters only if its leader knows none, or has not
// served a fetch for a fetch timeout (KafkaRaftClient.pollFollowerAsObserver).
func (k *Program) followLeader(stopped *bool, leader *simcluster.Node, found func(*simcluster.Node)) {
	c, voters, epoch := k.c, k.c.VoterNodes(), int32(0)
	for turn, expires := 0, c.Now()+c.Unit; !*stopped; turn++ {
		c.Sleep(2 * brokerBackoff)
		asked := leader
		if c.Now() >= expires {
			asked = voters[turn%len(voters)]
		}
		fetch := firstFetch()
		fetch.Topics[0].Partitions[0].CurrentLeaderEpoch = epoch
		response, _ := k.sendWithin(fetchLimit, asked.Addr(), fetch)
		fetched, ok := response.(*kmsg.FetchResponse)
		if !ok || len(fetched.Topics) == 0 {
			continue
		}
		current := fetched.Topics[0].Partitions[0].CurrentLeader
		succeeded := fetched.Topics[0].Partitions[0].ErrorCode == 0 // a resigned leader still names itself, but with an error
		switch named := c.Node(int(current.LeaderID)); {
		case named == nil:
			expires = 0
		case current.LeaderEpoch > epoch || named == asked && succeeded:
			leader, epoch, expires = named, current.LeaderEpoch, c.Now()+c.Unit
			found(leader)
		}
	}
}

// requireResponses keeps asking a node for something that needs its quorum, and fails the run if a request is not released.
func (k *Program) requireResponses(victim *simcluster.Node, stopped *bool) {
	c := k.c
	for ; !*stopped; c.Sleep(c.Unit / 2) {
		p := victim.Process
		_, err := k.sendWithin(releaseUnits*c.Unit, victim.Addr(), kmsg.NewPtrListPartitionReassignmentsRequest())
		if errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, errNotSent) && p != nil && !p.Dead() {
			c.Failf("stuck", "node %d has a failing disk, and holds a request for %d fetch timeouts", victim.ID, releaseUnits)
		}
	}
}
