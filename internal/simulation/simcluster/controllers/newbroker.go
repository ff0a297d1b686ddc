package controllers

// This file sends the fetches of brokers that know too little or too much about the quorum.

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// newBrokerID is the id of the brokers that only send their first fetch.
const newBrokerID = 12

// firstFetch returns a fetch of epoch 0. A node refuses it, and names its leader.
func firstFetch() *kmsg.FetchRequest {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.CurrentLeaderEpoch, partition.LastFetchedEpoch, partition.PartitionMaxBytes = 0, 0, 1
	fetch := kmsg.NewPtrFetchRequest()
	fetch.ReplicaState.ID = newBrokerID
	fetch.Topics = []kmsg.FetchRequestTopic{{TopicID: [16]byte{15: 1}, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	return fetch
}

// askForLeader sends a new broker's first fetch to a node that has just started, and so may know little. A broker of
// Kafka exits if the response names a leader without its address.
func (k *Program) askForLeader(n *simcluster.Node, p *simhost.Process) {
	fetch := firstFetch()
	for wait := k.c.Hardware.Flush; !p.Dead() && wait < k.c.Unit; wait += wait / 2 {
		k.c.Sleep(wait)
		response, _ := k.Send(n.Addr(), fetch)
		r, ok := response.(*kmsg.FetchResponse)
		if !ok || len(r.Topics) == 0 {
			continue
		}
		leader := r.Topics[0].Partitions[0].CurrentLeader.LeaderID
		hasAddress := slices.ContainsFunc(r.Brokers, func(b kmsg.FetchResponseBroker) bool { return b.NodeID == leader })
		if leader >= 0 && !hasAddress {
			k.c.Failf("rejected", "node %d names leader %d to a new broker, without an address", n.ID, leader)
		}
		k.c.Counts["checked: first fetch of a broker"]++
		return
	}
}

// aheadBrokerID is the id of the broker of [Program.brokerAhead].
const aheadBrokerID = 13

// brokerAhead restarts a broker that has heard of a later epoch, from a candidate that was then lost. With Pre-Vote,
// faults alone almost never cause that, so the step writes the epoch into the broker's quorum-state.
func (k *Program) brokerAhead(r simcluster.Random, _ *simcluster.Node) {
	c, directory := k.c, metaprops.NewDirectoryID()
	computer := c.World.NewComputer("ahead.test")
	follow := func() core.Epoch {
		p := c.Start(computer)
		defer p.Kill()
		observer := k.startObserver(p, aheadBrokerID, directory, nil)
		c.Until("feed a broker", func() error {
			if s := observer.State(); s.Applied == 0 || s.HighWatermark < 0 {
				return fmt.Errorf("it gets no records in epoch %d: %s", s.Epoch, observer.Trouble())
			}
			return nil
		})
		return observer.State().Epoch
	}
	epoch := int(follow()) + 1 + r.IntN(20)
	name := path.Join(logDir, "quorum-state")
	state, err := fs.ReadFile(computer.Disk(), name)
	state = storedLeader.ReplaceAll(state, fmt.Appendf(nil, `"leaderId":-1,"leaderEpoch":%d`, epoch))
	c.Must(errors.Join(err, fs.WriteFile(computer.Disk(), name, state)))
	if int(follow()) < epoch {
		c.Must(fmt.Errorf("the broker has not started in epoch %d: %s", epoch, state))
	}
}

var storedLeader = regexp.MustCompile(`"leaderId":-?\d+,"leaderEpoch":\d+`)
