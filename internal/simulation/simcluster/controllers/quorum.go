package controllers

// This file uses a leader's description of its quorum to tell whether a node has caught up, and to add and remove voters.

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/simulation/differential"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// replicaState is what a leader reports about one voter or observer.
type replicaState = kmsg.DescribeQuorumResponseTopicPartitionReplicaState

// quorum is a leader's description of its quorum.
type quorum struct {
	kmsg.DescribeQuorumResponseTopicPartition
	addrs     map[int]string // of the voters
	listeners map[int]int    // their number, by voter
}

func (k *Program) describe() (quorum, error) {
	response, err := k.ask(wire.DescribeQuorumRequest())
	if err != nil {
		return quorum{}, fmt.Errorf("no leader describes the quorum: %w", err)
	}
	r := response.(*kmsg.DescribeQuorumResponse)
	q := quorum{r.Topics[0].Partitions[0], map[int]string{}, map[int]int{}}
	for _, n := range r.Nodes {
		q.listeners[int(n.NodeID)] = len(n.Listeners)
		for _, l := range n.Listeners {
			if l.Name == ListenerName {
				q.addrs[int(n.NodeID)] = fmt.Sprint(l.Host, ":", l.Port)
			}
		}
	}
	return q, nil
}

// checkListeners requires a dynamic quorum to name all listeners of its voters, as Kafka does. The operator adds a voter
// with one listener, and the voter then updates its own entry.
func (k *Program) checkListeners(q quorum) {
	if !k.twoListeners || !k.dynamic {
		return
	}
	for _, n := range k.c.VoterNodes() {
		if q.listeners[n.ID] == 1 {
			k.c.Failf("rejected", "the description of voter %d names only one of its two listeners", n.ID)
		}
	}
}

// describeCommitted returns a description whose voters are committed: the same leader has committed a write after it.
func (k *Program) describeCommitted() (before, after quorum, err error) {
	if before, err = k.describe(); err != nil {
		return before, after, err
	}
	if err = k.write(registerClients, 0); err != nil {
		return before, after, fmt.Errorf("no leader commits: %w", err)
	}
	if after, err = k.describe(); err != nil {
		return before, after, err
	}
	leader, _ := find(slices.Concat(before.CurrentVoters, before.Observers), int(before.LeaderID))
	if after.LeaderEpoch != before.LeaderEpoch || after.HighWatermark <= max(leader.LogEndOffset, before.HighWatermark) {
		err = errors.New("the leader has changed")
	}
	return before, after, err
}

func find(replicas []replicaState, id int) (replicaState, bool) {
	i := slices.IndexFunc(replicas, func(r replicaState) bool { return int(r.ReplicaID) == id })
	if i < 0 {
		return replicaState{}, false
	}
	return replicas[i], true
}

func directoryOf(n *simcluster.Node) ([16]byte, error) {
	meta, err := metaprops.Read(n.Computer.Disk(), simcluster.DataDir)
	return meta.Directory, err
}

// Probe implements [simcluster.Program]. The node must be ready by its own account, and by the leader's.
func (k *Program) Probe(n *simcluster.Node) error {
	path := "/readyz"
	if n.Voter {
		path = kraftd.VoterPath
	}
	if _, err := k.get(n, path); err != nil {
		return err
	}
	directory, err := directoryOf(n)
	if err != nil {
		return err
	}
	before, after, err := k.describeCommitted()
	if err != nil {
		return err
	}
	replicas := after.Observers
	if n.Voter {
		replicas = after.CurrentVoters
	}
	caughtUp := func(r replicaState) bool {
		isNode := int(r.ReplicaID) == n.ID && (r.ReplicaDirectoryID == directory || !k.dynamic)
		return isNode && r.LogEndOffset >= before.HighWatermark
	}
	if !slices.ContainsFunc(replicas, caughtUp) {
		return fmt.Errorf("the leader does not list it at offset %d among %+v", before.HighWatermark, replicas)
	}
	if n.Voter && before.addrs[n.ID] != n.Addr() {
		return fmt.Errorf("it is at %s, but the voters have %q", n.Addr(), before.addrs[n.ID])
	}
	if !n.Voter {
		if _, err := k.get(n, kraftd.VoterPath); err == nil {
			return errors.New("it reports that it votes")
		}
	}
	return nil
}

// checkApplied returns nil if a node's controller has applied the log below an offset.
func (k *Program) checkApplied(n *simcluster.Node, offset int64) error {
	page, err := k.get(n, "/metrics")
	if err != nil {
		return err
	}
	var applied float64
	_, value, _ := strings.Cut(page, "\nquorate_applied_offset ")
	if _, err := fmt.Sscan(value, &applied); err != nil || int64(applied) < offset {
		return fmt.Errorf("it has applied %v of %d records", applied, offset)
	}
	return nil
}

// Promote implements [simcluster.Program]. Without auto-join, it does what kraftd quorum add-controller does.
func (k *Program) Promote(n *simcluster.Node) error {
	if !k.dynamic || k.autoJoin {
		return nil
	}
	directory, err := directoryOf(n)
	if err != nil {
		return err
	}
	q, err := k.describe()
	voter, listed := find(q.CurrentVoters, n.ID)
	if err != nil || voter.ReplicaDirectoryID == directory {
		return err
	}
	if listed {
		return k.remove(voter)
	}
	add := AddVoter(n, directory, k.c.Unit)
	add.ClusterID = new(differential.ClusterID)
	_, err = k.ask(add)
	return err
}

func (k *Program) remove(voter replicaState) error {
	_, err := k.ask(&kmsg.RemoveRaftVoterRequest{
		ClusterID: new(differential.ClusterID), VoterID: voter.ReplicaID, VoterDirectoryID: voter.ReplicaDirectoryID,
	})
	return err
}

// Demote implements [simcluster.Program].
func (k *Program) Demote(n *simcluster.Node) error {
	q, _, err := k.describeCommitted()
	if voter, listed := find(q.CurrentVoters, n.ID); listed && err == nil {
		return k.remove(voter)
	}
	return err
}
