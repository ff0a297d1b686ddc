package controllers

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simcluster"
	"github.com/quorate/quorate/internal/simhost"
)

// newBrokerID is the id of the brokers that only send their first fetch.
const newBrokerID = 12

// askForLeader sends a new broker's first fetch to a node that has just started, and so may know little. A broker of
// Kafka exits if the response names a leader without its address.
func (k *Program) askForLeader(n *simcluster.Node, p *simhost.Process) {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.CurrentLeaderEpoch, partition.LastFetchedEpoch, partition.PartitionMaxBytes = 0, 0, 1
	fetch := kmsg.NewPtrFetchRequest()
	fetch.ReplicaState.ID = newBrokerID
	fetch.Topics = []kmsg.FetchRequestTopic{{TopicID: [16]byte{15: 1}, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	for wait := k.c.Hardware.Flush; !p.Dead() && wait < k.c.Unit; wait += wait / 2 {
		k.c.Sleep(wait)
		response, _ := k.send(n.Addr(), fetch)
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
