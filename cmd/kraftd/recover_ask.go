package main

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/client"
)

// askTimeout limits the connection to an old voter, and again its response.
const askTimeout = 3 * time.Second

// askVoters returns a function that queries a controller with the security settings of a node's configuration.
func askVoters(file string, ignored []string) func(addr string) recovery.Answer {
	var dialer client.Dialer
	settings, unusable := clientSettings(file)
	if unusable == nil {
		dialer, unusable = client.NewDialer(settings)
	}
	return func(addr string) recovery.Answer {
		if slices.Contains(ignored, addr) {
			return recovery.Answer{}
		}
		// A node that is frozen, or that refuses this node's credentials, is running too.
		conn, err := net.DialTimeout("tcp", addr, askTimeout)
		if err != nil {
			return recovery.Answer{}
		}
		conn.Close()
		a := recovery.Answer{Running: true}
		if unusable != nil {
			err = fmt.Errorf("was not asked, because the security settings in %s cannot be used", cmp.Or(file, config.Environment))
		} else {
			err = askVoter(dialer, addr, &a)
		}
		if err != nil {
			a.Text = fmt.Sprintf("accepts connections, but %v (if it is not a controller of this cluster, pass it to -ignore-address)", err)
		}
		return a
	}
}

func askVoter(dialer client.Dialer, addr string, a *recovery.Answer) error {
	c, err := dialer.Dial(addr, time.Now().Add(askTimeout))
	if err != nil {
		return err
	}
	defer c.Close()
	if c.Serves(kmsg.DescribeCluster) >= 1 {
		request := kmsg.NewPtrDescribeClusterRequest()
		request.EndpointType = 2 // controllers
		response, err := c.Ask(request)
		if err != nil {
			return err
		}
		if r := response.(*kmsg.DescribeClusterResponse); r.ErrorCode == 0 {
			a.Cluster = r.ClusterID
		}
	}
	response, err := c.Ask(wire.DescribeQuorumRequest())
	if err != nil {
		return err
	}
	r := response.(*kmsg.DescribeQuorumResponse)
	if r.ErrorCode != 0 {
		return client.Refusal(r.ErrorCode, r.ErrorMessage)
	}
	a.Text = "answers, and is not the leader"
	if len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 && r.Topics[0].Partitions[0].ErrorCode == 0 {
		p := r.Topics[0].Partitions[0]
		a.Leads, a.Epoch, a.Text = true, p.LeaderEpoch, fmt.Sprintf("answers that node %d leads epoch %d", p.LeaderID, p.LeaderEpoch)
	}
	return nil
}
