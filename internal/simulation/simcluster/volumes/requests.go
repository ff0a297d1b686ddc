package volumes

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// A write to kraftd creates a client metrics subscription with its name.
const (
	resourceType = kmsg.ConfigResourceTypeClientMetrics
	key, value   = "interval.ms", "12345"
)

// ask sends requests on one connection, and so to one replica. It returns the last response, or the first error in any.
func (k *controllers) ask(n *simcluster.Node, requests ...kmsg.Request) (response kmsg.Response, err error) {
	p, deadline := n.Process, time.Now().Add(2*unit)
	conn := k.idle[p]
	delete(k.idle, p)
	var refusal error
	err = k.Call(0, func(context.Context) (err error) {
		if conn == nil {
			conn, err = k.dialer.Dial(n.Addr(), deadline)
			if err != nil {
				return err
			}
		}
		conn.SetDeadline(deadline)
		for _, q := range requests {
			response, err = conn.Ask(q)
			if err != nil {
				conn.Close()
				return err
			}
			refusal = kerr.ErrorForCode(int16(wire.FirstError(response)))
			if refusal != nil {
				break
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if other := k.idle[p]; other != nil {
		other.Close()
	}
	k.idle[p] = conn
	return response, refusal
}

func readRequest(names ...string) kmsg.Request {
	q := new(kmsg.DescribeConfigsRequest)
	for _, name := range names {
		q.Resources = append(q.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: resourceType, ResourceName: name, ConfigNames: []string{key},
		})
	}
	return q
}

func missingIn(response kmsg.Response, names ...string) []string {
	found := map[string]bool{}
	for _, r := range response.(*kmsg.DescribeConfigsResponse).Resources {
		for _, c := range r.Configs {
			found[r.ResourceName] = c.Value != nil && *c.Value == value
		}
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return found[name] })
}

func (k *controllers) write(n *simcluster.Node, name, first string) (hasFirst bool, err error) {
	write := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: resourceType, ResourceName: name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: new(value)}},
	}}}
	response, err := k.ask(n, write, readRequest(first))
	return err == nil && len(missingIn(response, first)) == 0, err
}

func (k *controllers) missing(names []string) ([]string, error) {
	leader := k.leader()
	if leader == nil {
		return nil, errNoLeader
	}
	response, err := k.ask(leader, readRequest(names...))
	if err != nil {
		return nil, err
	}
	return missingIn(response, names...), nil
}

// describe returns a leader's description of its quorum, or nil.
func (k *controllers) describe() *kmsg.DescribeQuorumResponseTopicPartition {
	for _, n := range k.Nodes {
		if response, err := k.ask(n, wire.DescribeQuorumRequest()); err == nil {
			return &response.(*kmsg.DescribeQuorumResponse).Topics[0].Partitions[0]
		}
	}
	return nil
}

func (k *controllers) leader() *simcluster.Node {
	if q := k.describe(); q != nil {
		return k.Node(int(q.LeaderID))
	}
	return nil
}

func (k *controllers) allVote() error {
	since := time.Now().UnixMilli()
	k.Sleep(unit) // for a fetch of each node
	q := k.describe()
	if q == nil {
		return errNoLeader
	}
	for _, n := range k.Nodes {
		meta, err := metaprops.Read(n.Computer.Disk(), simcluster.DataDir)
		if err != nil {
			return fmt.Errorf("node %d: %w", n.ID, err)
		}
		hasCaughtUp := func(v kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
			isNode := int(v.ReplicaID) == n.ID && (k.plan.static || v.ReplicaDirectoryID == meta.Directory)
			return isNode && v.LastCaughtUpTimestamp > since
		}
		if meta.ClusterID == "" || !slices.ContainsFunc(q.CurrentVoters, hasCaughtUp) {
			return fmt.Errorf("node %d has not caught up as a voter of leader %d", n.ID, q.LeaderID)
		}
	}
	return nil
}
