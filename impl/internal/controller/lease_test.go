package controller

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// activeEpoch returns the epoch of the active term, or 0.
func (c *Controller) activeEpoch() int32 {
	if t := c.activeTerm(); t != nil {
		return t.epoch
	}
	return 0
}

// simulatedQuorum starts three controllers, and returns the active one with its address and computer.
func simulatedQuorum(t *testing.T, world *simhost.World) (addr string, computer *simhost.Computer, stop func()) {
	var voters []node.Voter
	for id := range core.ReplicaID(3) {
		voters = append(voters, node.Voter{ID: id, Addr: fmt.Sprintf("node%d.test:9093", id)})
	}
	var nodes []*node.Node
	var computers []*simhost.Computer
	for _, v := range voters {
		computers = append(computers, world.NewComputer(fmt.Sprintf("node%d.test", v.ID)))
		c := New(Config{Node: int32(v.ID), ClusterID: "test"})
		n, err := node.Start(node.Config{
			ID: v.ID, Dir: "/data", Voters: voters, Listen: v.Addr, ClusterID: "test", Host: computers[v.ID].Start().Host,
			Machine: c, Service: c, ShortageTimeout: time.Minute, Logger: slog.New(slog.DiscardHandler),
		})
		require.NoError(t, err)
		c.Use(n)
		nodes = append(nodes, n)
	}
	time.Sleep(10 * time.Second)
	leader := nodes[0].Leader()
	return voters[leader].Addr, computers[leader], func() {
		for _, n := range nodes {
			n.Kill()
		}
	}
}

// A leader that is stuck in a write ends every request within three fetch timeouts, and then answers none as the leader.
func TestStuckLeaderSendsClientsAway(t *testing.T) {
	const limit, outage = 6 * time.Second, 30 * time.Second
	write := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker,
		Configs:      []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "large", Value: new(strings.Repeat("x", 30_000))}},
	}}}
	requests := []kmsg.Request{
		&kmsg.ListPartitionReassignmentsRequest{}, &kmsg.UpdateFeaturesRequest{}, &kmsg.RemoveRaftVoterRequest{VoterID: 1},
		&kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "t"}}},
		wire.DescribeQuorumRequest(),
	}
	for _, fault := range []simhost.Fault{simhost.FullDisk, simhost.HungDisk} {
		synctest.Test(t, func(t *testing.T) {
			world := simhost.NewWorld(1, simhost.Hardware{Latency: time.Millisecond, Flush: time.Millisecond, Window: 1 << 20})
			addr, computer, stop := simulatedQuorum(t, world)
			defer stop()
			defer time.Sleep(outage)
			dialer := client.Dialer{Host: world.NewComputer("client.test").Start().Host}
			ask := func(q kmsg.Request) <-chan kmsg.Response {
				conn, err := dialer.Dial(addr, time.Now().Add(limit))
				require.NoError(t, err)
				conn.SetDeadline(time.Now().Add(limit))
				answered := make(chan kmsg.Response, 1)
				go func() {
					defer conn.Close()
					response, _ := conn.Ask(q)
					answered <- response
				}()
				return answered
			}
			computer.Inject(fault, outage)
			written := ask(write)
			time.Sleep(100 * time.Millisecond)
			var waiting []<-chan kmsg.Response
			for _, q := range requests {
				waiting = append(waiting, ask(q))
			}
			for i, answered := range waiting {
				response := <-answered
				require.NotNil(t, response, "%T has no response", requests[i])
				require.Contains(t, []int16{notController, int16(core.NotLeaderOrFollower)}, wire.FirstError(response), "fault %d, %T", fault, requests[i])
			}
			require.EqualValues(t, requestTimedOut, wire.FirstError(<-written), "the write may still be committed")
			require.EqualValues(t, notController, wire.FirstError(<-ask(&kmsg.BrokerHeartbeatRequest{})))
			require.EqualValues(t, -1, (<-ask(&kmsg.MetadataRequest{})).(*kmsg.MetadataResponse).ControllerID)
			require.EqualValues(t, -1, (<-ask(&kmsg.DescribeClusterRequest{EndpointType: 2})).(*kmsg.DescribeClusterResponse).ControllerID)
		})
	}
}
