package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

func newQuorum() *cobra.Command {
	cmd := &cobra.Command{
		Use: "quorum", Short: "Describe a running quorum, or add and remove voters",
		Args: cobra.ArbitraryArgs, SuggestionsMinimumDistance: 2,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return unknownCommand(cmd, args[0])
			}
			return usagef(`want "quorum describe", "quorum add-controller", "quorum remove-controller" or "quorum keep-controllers"`)
		},
	}
	cmd.AddCommand(newDescribe(), newAddController(), newRemoveController(), newKeepControllers())
	return cmd
}

// subcommandFirst moves the subcommand of quorum before its flags, since kafka-metadata-quorum takes the flags
// first.
func subcommandFirst(args []string) []string {
	if len(args) == 0 || args[0] != "quorum" {
		return args
	}
	for _, sub := range newQuorum().Commands() {
		if i := slices.Index(args, sub.Name()); i > 0 && strings.HasPrefix(args[1], "-") {
			return slices.Concat([]string{"quorum", sub.Name()}, args[1:i], args[i+1:])
		}
	}
	return args
}

// quorumFlags are the flags that all subcommands of quorum have.
type quorumFlags struct {
	controllers, file string
	timeout           time.Duration
}

const clientFileUsage = "a `FILE` with security.protocol, ssl.* and sasl.* keys, or a node's configuration (default: the node's KAFKA_ variables, or PLAINTEXT)"

func (f *quorumFlags) define(cmd *cobra.Command, fileUsage string) {
	cmdline.Group(cmd, "Connection", func(s *pflag.FlagSet) {
		s.StringVar(&f.controllers, "bootstrap-controller", "", "`HOST:PORT` of one or more controllers, separated by commas")
		cmdline.Alias(s, "bootstrap-server", "bootstrap-controller")
		s.StringVar(&f.file, "command-config", "", fileUsage)
		s.DurationVar(&f.timeout, "timeout", 10*time.Second, "limit for the whole command, including the wait for a leader")
	})
}

// quorumClient sends requests to the leader of a quorum.
type quorumClient struct {
	addrs    []string
	dialer   client.Dialer
	deadline time.Time
}

// connect validates the flags and loads the security settings.
func (f *quorumFlags) connect() (*quorumClient, error) {
	c := &quorumClient{deadline: time.Now().Add(f.timeout)}
	if f.controllers == "" {
		return nil, usagef("-bootstrap-controller is required")
	}
	for addr := range strings.SplitSeq(f.controllers, ",") {
		host, port, err := net.SplitHostPort(strings.TrimSpace(addr))
		if n, err2 := strconv.ParseUint(port, 10, 16); err != nil || err2 != nil || host == "" || n == 0 {
			return nil, usagef("-bootstrap-controller %s: %q is not host:port", f.controllers, addr)
		}
		c.addrs = append(c.addrs, strings.TrimSpace(addr))
	}
	settings, err := clientSettings(f.file)
	if err != nil {
		return nil, err
	}
	c.dialer, err = client.NewDialer(settings)
	return c, err
}

// clientSettings reads the security settings from a file or, without one, from the environment.
func clientSettings(file string) (*config.Client, error) {
	if file == "" {
		return config.EnvironmentClient(os.Environ())
	}
	return config.LoadClient(file)
}

// change sends a request to the leader, and resends it to the new leader if leadership changes.
func (c *quorumClient) change(q kmsg.Request) error {
	for {
		d, err := c.describe()
		if err != nil {
			return err
		}
		if err = c.changeAt(d.by, q); err == nil {
			return nil
		}
		if !errors.Is(err, errNotLeader) || time.Until(c.deadline) < retryAfter {
			return fmt.Errorf("%s %w", d.by, err)
		}
		time.Sleep(retryAfter)
	}
}

func (c *quorumClient) changeAt(addr string, q kmsg.Request) error {
	conn, err := c.dialer.Dial(addr, c.deadline)
	if err != nil {
		return err
	}
	defer conn.Close()
	resp, err := conn.Ask(q)
	if err != nil {
		return err
	}
	var code int16
	var message *string
	switch r := resp.(type) {
	case *kmsg.AddRaftVoterResponse:
		code, message = r.ErrorCode, r.ErrorMessage
	case *kmsg.RemoveRaftVoterResponse:
		code, message = r.ErrorCode, r.ErrorMessage
	case *kmsg.UnregisterControllerResponse:
		code, message = r.ErrorCode, r.ErrorMessage
	}
	switch code {
	case 0:
		return nil
	case kerr.NotLeaderForPartition.Code, kerr.NotController.Code:
		return errNotLeader
	}
	return client.Refusal(code, message)
}
