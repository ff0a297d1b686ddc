package main

import (
	"encoding/base64"
	"fmt"
	"io"
	"math"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/format"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

// voterChanger applies and prints changes to the voter set.
type voterChanger struct {
	quorumFlags
	dryRun      bool
	force       bool
	quorum      *quorumClient
	out, stderr io.Writer
	warned      bool
}

func (c *voterChanger) define(cmd *cobra.Command, fileUsage string) {
	cmd.Flags().BoolVar(&c.dryRun, "dry-run", false, "only print what would be done")
	c.quorumFlags.define(cmd, fileUsage)
}

func (c *voterChanger) open(cmd *cobra.Command) (err error) {
	c.out, c.stderr = cmd.OutOrStdout(), cmd.ErrOrStderr()
	c.quorum, err = c.connect()
	return err
}

func (c *voterChanger) do(doing, done, what string, q kmsg.Request) error {
	if c.dryRun {
		done = "DRY RUN of " + doing
	} else if err := c.quorum.change(q); err != nil {
		return err
	}
	_, err := fmt.Fprintf(c.out, "%s %s\n", done, what)
	return err
}

func (c *voterChanger) remove(id int32, directory [16]byte) error {
	// No request shows which addresses the brokers have, so any voter may be the last that they know.
	if !c.warned {
		c.warned = true
		fmt.Fprintln(c.stderr, "kraftd quorum: warning: brokers must already have the address of a remaining controller in "+
			"controller.quorum.bootstrap.servers. Those that know only removed controllers are fenced (docs/brokers.md)")
	}
	q := kmsg.NewPtrRemoveRaftVoterRequest()
	q.VoterID, q.VoterDirectoryID = id, directory
	if c.force {
		q.UnknownTags.Set(node.ForceTag, []byte{1})
	}
	return c.do("removing", "Removed", fmt.Sprintf("KRaft controller %d with directory id %s", id, uuid(directory)), q)
}

func (c *voterChanger) unregister(id int32) error {
	q := kmsg.NewPtrUnregisterControllerRequest()
	q.ControllerID = id
	return c.do("unregistering", "Unregistered", fmt.Sprintf("KRaft controller %d", id), q)
}

func newAddController() *cobra.Command {
	var c voterChanger
	cmd := &cobra.Command{
		Use: "add-controller", Short: "Add a voter to a dynamic quorum",
		Long: `Makes a controller a voter of a dynamic quorum, as kafka-metadata-quorum does. The controller must
be running and have caught up. Its id and addresses are read from its configuration and directory.`,
		Example: "  kraftd quorum add-controller --bootstrap-controller c1:9093 --command-config node4.properties",
		Args:    cmdline.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case c.controllers == "":
				return usagef("-bootstrap-controller is required")
			case c.file == "":
				return usagef("-command-config is required")
			}
			v, err := newController(c.file)
			if err != nil {
				return err
			}
			if err := c.open(cmd); err != nil {
				return err
			}
			q := kmsg.NewPtrAddRaftVoterRequest()
			q.VoterID, q.VoterDirectoryID, q.TimeoutMillis = v.ID, v.Directory, int32(c.timeout.Milliseconds())
			var endpoints []string
			for _, e := range v.Endpoints {
				q.Listeners = append(q.Listeners, kmsg.AddRaftVoterRequestListener{Name: e.Name, Host: e.Host, Port: e.Port})
				endpoints = append(endpoints, e.Name+"://"+net.JoinHostPort(e.Host, fmt.Sprint(e.Port)))
			}
			return c.do("adding", "Added", fmt.Sprintf("controller %d with directory id %s and endpoints: %s", v.ID, uuid(v.Directory), strings.Join(endpoints, ", ")), q)
		},
	}
	c.define(cmd, "the new controller's configuration `FILE`")
	return cmd
}

// newController returns the voter that a configuration and its directory describe.
func newController(file string) (v log.Voter, err error) {
	c, err := kraftd.LoadConfig(nil, file)
	if err != nil {
		return v, err
	}
	if !c.Controller {
		return v, fmt.Errorf("%s: process.roles does not include controller", file)
	}
	m, err := metaprops.Read(fs.OS{}, c.MetadataLogDir)
	if err != nil {
		return v, err
	}
	if m.Directory == (metaprops.DirectoryID{}) {
		return v, fmt.Errorf("%s: the directory has no id: start the controller first", c.MetadataLogDir)
	}
	v = log.Voter{ID: c.NodeID, Directory: m.Directory}
	for _, name := range c.ControllerListeners { // a combined node also has listeners for clients
		i := slices.IndexFunc(c.Advertised, func(l config.Listener) bool { return l.Name == name })
		if i < 0 {
			return v, fmt.Errorf("%s: %s is in controller.listener.names, but not in listeners", file, name)
		}
		e, err := format.ParseEndpoint(name, kraftd.Reached(c.Advertised[i].Addr))
		if err != nil {
			return v, fmt.Errorf("%s: the voter set needs this node's address, but %w: set advertised.listeners", file, err)
		}
		v.Endpoints = append(v.Endpoints, e)
	}
	return v, nil
}

func newRemoveController() *cobra.Command {
	var c voterChanger
	var id int
	var directory string
	var unregister bool
	cmd := &cobra.Command{
		Use: "remove-controller", Short: "Remove a voter from a dynamic quorum",
		Long: `Turns a voter of a dynamic quorum into an observer. With controller.quorum.auto.join.enable, stop it
first, or it will rejoin. The leader refuses if no majority of the remaining voters is running.`,
		Example: "  kraftd quorum remove-controller --bootstrap-controller c1:9093 -i 4 -d Xb2FpQ0tRkOZ3w1cT9yHdA",
		Args:    cmdline.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			key, err := base64.RawURLEncoding.DecodeString(directory)
			switch {
			case c.controllers == "":
				return usagef("-bootstrap-controller is required")
			case !cmd.Flags().Changed("controller-id"):
				return usagef("-controller-id is required")
			case id < 0 || id > math.MaxInt32:
				return usagef("-controller-id %d: want a number from 0 to %d", id, math.MaxInt32)
			case err != nil || len(key) != 16:
				return usagef("-controller-directory-id %q is not a directory id: quorum describe -replication lists them", directory)
			}
			if err := c.open(cmd); err != nil {
				return err
			}
			if err := c.remove(int32(id), [16]byte(key)); err != nil || !unregister {
				return err
			}
			return c.unregister(int32(id))
		},
	}
	cmd.Flags().IntVarP(&id, "controller-id", "i", 0, "the voter's node `ID`")
	cmd.Flags().StringVarP(&directory, "controller-directory-id", "d", "", "the voter's directory `ID`")
	cmd.Flags().BoolVar(&c.force, "force", false, "remove the voter even if the quorum then has no leader until other voters return")
	cmd.Flags().BoolVar(&unregister, "unregister", false, "also unregister the controller; use this if it will not rejoin")
	c.define(cmd, clientFileUsage)
	return cmd
}

func newKeepControllers() *cobra.Command {
	var c voterChanger
	var ids []int32
	cmd := &cobra.Command{
		Use: "keep-controllers", Short: "Shrink a dynamic quorum to the given voters",
		Long: `Removes and unregisters all voters but the given ones, one at a time and the leader last. Before
each step it waits until all given controllers are voters and have caught up. Repeating it is safe.`,
		Example: "  kraftd quorum keep-controllers --bootstrap-controller c1:9093 --controller-ids 1,2,3",
		Args:    cmdline.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if len(ids) == 0 {
				return usagef("-controller-ids is required")
			}
			if err := c.open(cmd); err != nil {
				return err
			}
			return c.keep(ids)
		},
	}
	cmd.Flags().Func("controller-ids", "the node `IDS` of the voters to keep, separated by commas", appendIDs(&ids))
	c.define(cmd, clientFileUsage)
	return cmd
}

// keep removes the voters that are not among ids.
func (c *voterChanger) keep(ids []int32) error {
	var removed []int32
	for {
		q, err := c.quorum.describe()
		if err != nil {
			return err
		}
		surplus := slices.DeleteFunc(slices.Clone(q.CurrentVoters), func(v replica) bool {
			return slices.Contains(ids, v.ReplicaID) || slices.Contains(removed, v.ReplicaID)
		})
		if len(surplus) == 0 {
			break
		}
		if i := slices.IndexFunc(ids, func(id int32) bool { return !q.caughtUp(id) }); i >= 0 {
			if time.Until(c.quorum.deadline) < time.Second {
				return fmt.Errorf("controller %d is not a voter, or has not caught up: start it before you remove other voters", ids[i])
			}
			time.Sleep(retryAfter)
			continue
		}
		// Remove voters that are down first, so that the others keep a majority. Remove the leader last.
		next := slices.MinFunc(surplus, func(a, b replica) int { return q.rank(a.ReplicaID) - q.rank(b.ReplicaID) })
		if err := c.remove(next.ReplicaID, next.ReplicaDirectoryID); err != nil {
			return err
		}
		removed = append(removed, next.ReplicaID)
	}
	for _, id := range removed {
		if err := c.unregister(id); err != nil { // older metadata.versions do not support unregistration
			fmt.Fprintf(c.stderr, "kraftd quorum: warning: controller %d is still registered: %v\n", id, err)
		}
	}
	return nil
}

// caughtUp reports whether a voter has had the leader's whole log within the last two seconds.
func (q *description) caughtUp(id int32) bool {
	return slices.ContainsFunc(q.CurrentVoters, func(v replica) bool {
		return v.ReplicaID == id && (id == q.LeaderID || v.LastCaughtUpTimestamp > 0 && v.LastCaughtUpTimestamp > q.leader().LastCaughtUpTimestamp-2000)
	})
}

func (q *description) rank(id int32) int {
	switch {
	case id == q.LeaderID:
		return 2
	case q.caughtUp(id):
		return 1
	}
	return 0
}
