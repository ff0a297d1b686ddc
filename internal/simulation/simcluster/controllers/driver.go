package controllers

// This file configures, formats and starts kraftd on simulated computers.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// Driver formats and starts kraftd, and is its client (client.go). Every schedule reaches kraftd through one.
type Driver struct {
	// OnServing, if not nil, is called when a process has finished its start.
	OnServing func(*simcluster.Node, *simhost.Process)
	// OnLog, if not nil, gets each line of a process's log.
	OnLog func(n *simcluster.Node, p *simhost.Process, line []byte)
	// OnRequest, if not nil, is called before each request. Its result is called with the outcome.
	OnRequest func(addr string, q kmsg.Request) (returned func(kmsg.Response, error))

	c *simcluster.Cluster
	// dialer connects from the computer of the clients, which has no faults.
	dialer client.Dialer
	idle   map[endpoint][]*client.Conn
	// clusterID, unless it is empty, keeps the clients away from the nodes of other clusters.
	clusterID string
	// responseTime is that of the latest response. It excludes a new connection, whose login takes several round trips.
	responseTime time.Duration
	steadyWrites int

	leadsSince map[*simhost.Process]time.Time
	// elected is closed and replaced when a node begins to lead, which last happened at electedAt.
	elected   chan struct{}
	electedAt time.Time
}

// NewDriver returns a driver whose client has no credentials.
func NewDriver(c *simcluster.Cluster) *Driver {
	c.Must(fs.WriteFile(c.World.Shared, keyFile, []byte(simcluster.TraceKey)))
	return &Driver{
		c: c, dialer: client.Dialer{Host: c.Start(c.World.NewComputer("clients.test")).Host},
		idle: map[endpoint][]*client.Conn{}, leadsSince: map[*simhost.Process]time.Time{}, elected: make(chan struct{}),
	}
}

// Configure writes a node's configuration file.
func (d *Driver) Configure(n *simcluster.Node, s Settings) {
	d.c.Must(fs.WriteFile(n.Computer.Disk(), configFile, s.render()))
}

// Format runs kraftd format -ignore-formatted with the file of [Driver.Configure], a cluster id and any other flags.
func (d *Driver) Format(p *simhost.Process, clusterID string, flags ...string) error {
	flags = append(ConfigFlags(), append([]string{"--ignore-formatted", "--cluster-id", clusterID}, flags...)...)
	return d.c.CallIn(p, 0, func(context.Context) error { return run(kraftd.FormatCommand(), p, d.c.Output(p), io.Discard, flags) })
}

// Start runs kraftd start until it exits.
func (d *Driver) Start(n *simcluster.Node, p *simhost.Process) error {
	return d.StartWith(n, p, ConfigFlags())
}

// ConfigFlags returns the flags that select the file of [Driver.Configure].
func ConfigFlags() []string { return []string{"--config", configFile} }

// StartWith is Start with any flags.
func (d *Driver) StartWith(n *simcluster.Node, p *simhost.Process, flags []string) error {
	stdout := writerFunc(func(line []byte) {
		if bytes.Contains(line, []byte(" serves ")) {
			d.c.Locked(func() { d.serving(n, p) })
		}
	})
	stderr := writerFunc(func(line []byte) { d.c.Locked(func() { d.logged(n, p, line) }) })
	return d.c.CallIn(p, 0, func(context.Context) error { return start(p, stdout, stderr, flags) })
}

func (d *Driver) serving(n *simcluster.Node, p *simhost.Process) {
	d.c.Serving(n, p)
	if d.OnServing != nil {
		d.OnServing(n, p)
	}
}

var roleChange = regexp.MustCompile(`is (Leader|Follower|Resigned|Unattached|Prospective|Candidate)\b`)

func (d *Driver) logged(n *simcluster.Node, p *simhost.Process, line []byte) {
	d.c.Output(p).Write(line)
	switch role := roleChange.FindSubmatch(line); {
	case role == nil:
	case string(role[1]) == "Leader":
		close(d.elected)
		d.elected, d.electedAt, d.leadsSince[p] = make(chan struct{}), time.Now(), time.Now()
	default:
		delete(d.leadsSince, p)
	}
	if d.OnLog != nil {
		d.OnLog(n, p, line)
	}
}

// LoggedLeader returns the running node whose log shows that it leads, or of several the latest, or nil.
func (d *Driver) LoggedLeader() (leader *simcluster.Node) {
	var latest time.Time
	for _, n := range d.c.Nodes {
		if since := d.leadsSince[n.Process]; n.Running() && since.After(latest) {
			leader, latest = n, since
		}
	}
	return leader
}

func start(p *simhost.Process, stdout, stderr io.Writer, flags []string) error {
	return run(kraftd.StartCommand(), p, stdout, stderr, flags)
}

// run runs a command of kraftd, and returns the error with which it exits.
func run(cmd *cobra.Command, p *simhost.Process, stdout, stderr io.Writer, flags []string) (err error) {
	cmd.SetContext(host.NewContext(context.Background(), p.Host))
	body := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err = body(cmd, args)
		return err
	}
	code := cmdline.Run(cmd, flags, stdout, stderr)
	// Cobra keeps flags with completions in a global map, which would keep the nodes of all runs in memory.
	cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Value = nil })
	if code == 0 {
		return nil
	}
	if exit := (cmdline.Exit{}); errors.As(err, &exit) {
		err = exit.Err
	}
	return fmt.Errorf("exit code %d: %w", code, err)
}

// writerFunc is an io.Writer that passes each write to a function.
type writerFunc func(line []byte)

func (w writerFunc) Write(line []byte) (int, error) {
	w(line)
	return len(line), nil
}
