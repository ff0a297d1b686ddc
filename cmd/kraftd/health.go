package main

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/client"
	"github.com/quorate/quorate/internal/cmdline"
)

func newHealth() *cobra.Command {
	var file string
	var timeout time.Duration
	cmd := &cobra.Command{
		Use: "health", Short: "Check that the controller on this machine has a leader",
		Long: `Checks that the controller on this machine is running, knows a leader, and reports no trouble. It
connects to the controller listener with the node's own settings, from --config or KAFKA_ variables.

Exit codes: 0 healthy, 1 not healthy, 2 invalid usage or configuration.`,
		Example: `  kraftd health --config node1.properties
  docker exec controller-1 /kraftd health`,
		Args: cmdline.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := loadConfig(file)
			if err != nil {
				return err
			}
			if !c.Controller {
				return usagef("%s: process.roles does not include controller, so the node has no listener to query", c.File)
			}
			addr := localAddress(c)
			leader, err := leaderAt(addr, c, time.Now().Add(timeout))
			if err != nil {
				return fmt.Errorf("node %d at %s %w", c.NodeID, addr, err)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "node %d is healthy: the leader is node %d\n", c.NodeID, leader)
			return err
		},
	}
	cmd.Flags().StringVar(&file, "config", "", "the node's configuration `FILE`")
	cmd.Flags().DurationVar(&timeout, "timeout", 5*time.Second, "how long to wait for the response")
	return cmd
}

// localAddress returns the address of the quorum's listener for clients on the same machine.
func localAddress(c *config.Config) string {
	host, port, _ := net.SplitHostPort(c.ControllerListener().Addr) // validated
	if !config.Reachable(host) {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port)
}

// leaderAt returns the leader that the node at addr knows.
func leaderAt(addr string, c *config.Config, deadline time.Time) (int32, error) {
	settings := c.Client()
	settings.SSL.AnyHost = true // the certificate need not name the local address
	dialer, err := client.NewDialer(settings)
	if err != nil {
		return 0, fmt.Errorf("cannot be queried: %w", err)
	}
	conn, err := dialer.Dial(addr, deadline)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	resp, err := conn.Ask(wire.DescribeQuorumRequest())
	if err != nil {
		return 0, err
	}
	r := resp.(*kmsg.DescribeQuorumResponse)
	if r.ErrorCode != 0 {
		return 0, client.Refusal(r.ErrorCode, r.ErrorMessage)
	}
	i := slices.IndexFunc(r.Topics, func(t kmsg.DescribeQuorumResponseTopic) bool { return len(t.Partitions) == 1 })
	if i < 0 {
		return 0, errors.New("failed to describe the quorum")
	}
	switch p := r.Topics[i].Partitions[0]; {
	case p.ErrorMessage != nil && *p.ErrorMessage != "":
		return 0, fmt.Errorf("reports: %s", *p.ErrorMessage)
	case p.LeaderID < 0:
		return 0, errors.New("knows no leader")
	default:
		return p.LeaderID, nil
	}
}
