package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

func newHealth() *cobra.Command {
	var file string
	var timeout time.Duration
	var voter bool
	cmd := &cobra.Command{
		Use: "health", Short: "Check that the controller on this machine has a leader",
		Long: `Checks that the controller on this machine is running, knows a leader, and reports no trouble. It
connects to the controller listener with the node's own settings, from --config or KAFKA_ variables.
A controller that quorate.format=bootstrap formatted for a new quorum must also have become a voter.

With --voter, the controller must vote and have caught up, so that another one may be stopped. This
needs quorate.metrics.listener.

Exit codes: 0 healthy, 1 not healthy, 2 invalid usage or configuration.`,
		Example: `  kraftd health --config node1.properties
  docker exec controller-1 /kraftd health`,
		Args: cmdline.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := kraftd.LoadConfig(nil, file)
			if err != nil {
				return err
			}
			if !c.Controller {
				return usagef("%s: process.roles does not include controller, so the node has no listener to query", c.File)
			}
			if voter && c.Quorate.MetricsListener == "" {
				return usagef("%s: -voter needs quorate.metrics.listener", c.File)
			}
			addr, deadline := localAddress(c.ControllerListener().Addr), time.Now().Add(timeout)
			leader, err := leaderAt(addr, kraftd.Effective(c), deadline)
			if err == nil {
				err = kraftd.LeftOut(c)
			}
			if err != nil {
				return fmt.Errorf("node %d at %s %w", c.NodeID, addr, err)
			}
			if voter {
				if err := votes(localAddress(c.Quorate.MetricsListener), deadline); err != nil {
					return err
				}
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "node %d is healthy: the leader is node %d\n", c.NodeID, leader)
			return err
		},
	}
	cmd.Flags().StringVar(&file, "config", "", "the node's configuration `FILE`")
	cmd.Flags().DurationVar(&timeout, "timeout", 5*time.Second, "how long to wait for the response")
	cmd.Flags().BoolVar(&voter, "voter", false, "also require that the controller votes and has caught up")
	return cmd
}

// localAddress returns the address of a listener for clients on the same machine.
func localAddress(listen string) string {
	host, port, _ := net.SplitHostPort(listen) // validated
	if !config.Reachable(host) {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port)
}

// votes returns an error unless the node whose metrics listener is at addr votes and has caught up.
func votes(addr string, deadline time.Time) error {
	direct := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: max(time.Until(deadline), time.Millisecond)}
	r, err := direct.Get("http://" + addr + kraftd.VoterPath)
	if err != nil {
		return err
	}
	defer r.Body.Close()
	reason, err := io.ReadAll(io.LimitReader(r.Body, 1<<16))
	if err == nil && r.StatusCode != http.StatusOK {
		err = errors.New(strings.TrimSpace(string(reason)))
	}
	return err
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
