package kraftd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/controller"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
)

// discovery joins a node to its cluster. Only a static voter can still lack the cluster id (revision 2 of KIP-1262), and
// learns it from its own log:
//
//	unknown ─ committed ClusterIdRecord ─► every meta.properties durable ─► in memory
type discovery struct {
	log   *slog.Logger
	o     *options
	begun chan struct{} // closed when node is set
	node  *node.Node
	// controllers is the node's state machine, or nil if it replicates plain values.
	controllers *controller.Controller
	rejection   sync.Once
}

// join waits until an observer has found its cluster, and registers the node. It stops the node if that fails.
func (d *discovery) join(ctx context.Context, deadline time.Time) {
	voter, err := !d.o.observes(), error(nil)
	if !voter {
		voter, err = d.awaitLeader(deadline)
	}
	if err == nil && d.controllers != nil {
		err = d.register(ctx, deadline, voter)
	}
	if errors.Is(err, ErrNotAdmitted) {
		d.noteRejection()
		d.o.recordTimeout(err)
	}
	if err != nil {
		d.node.Fail(err)
	}
}

// controller creates the node's state machine.
func (d *discovery) controller(legacy controller.Legacy, decided func(waited, took time.Duration)) *controller.Controller {
	o := d.o
	cfg := controller.Config{
		Node: int32(o.node.ID), ClusterID: o.node.ClusterID, Nodes: o.node.Voters, Voters: d.voters, Learn: d.learn, Decided: decided,
		StableFeatures: o.file == nil || !o.file.UnstableFeatures,
		Trace:          o.setup, Legacy: legacy, ZeroName: filepath.Join(o.node.Dir, metadata.LogDir, metadata.ZeroID.FileName()),
	}
	if o.file == nil {
		return controller.New(cfg)
	}
	if o.access != nil {
		cfg.CheckNode = o.access.check
	}
	b := o.file.Brokers
	cfg.FetchTimeout = time.Duration(o.node.Core.WithTimes().FetchTimeout) * time.Millisecond
	cfg.MaxIdle, cfg.SessionTimeout, cfg.Balance = o.file.Log.MaxIdle, b.SessionTimeout, b.Balance
	cfg.UncleanInterval, cfg.Static = o.file.UncleanInterval, o.file.Static
	cfg.Authorizer, cfg.AllowWithoutACL = o.file.Authorizer, o.file.AllowWithoutACL
	cfg.Defaults = brokers.Defaults{
		NumPartitions: b.Partitions, ReplicationFactor: b.ReplicationFactor, MinInsyncReplicas: o.file.MinInsyncReplicas,
		UncleanLeaderElection: b.Unclean, KeepTopics: b.KeepTopics, KeepLeaders: b.KeepLeaders,
	}
	cfg.Settings = &brokers.Settings{Node: cfg.Node, Static: o.file.Inherited, Tokens: brokers.TokenSettings(o.file.Tokens), QuotaWindow: o.file.QuotaWindow}
	if o.node.ClusterID == "" && o.file.IsVoter() {
		cfg.DrawsClusterID, cfg.GivenClusterID, cfg.DefaultVersion = true, o.givenID, metadata.ClusterIDVersion
	}
	if o.file.Quorate.DeleteLegacy {
		cfg.Loaded = func() error { return o.deleteLegacy(d.fsys(), d.log) }
	}
	return controller.New(cfg)
}

// voters returns the addresses of a dynamic voter set, or false if the quorum is static.
func (d *discovery) voters() (nodes []node.Voter, dynamic bool) {
	select {
	case <-d.begun:
	default:
		return nil, false
	}
	voters, dynamic := d.node.Voters()
	if !dynamic {
		return nil, false
	}
	for _, v := range voters {
		to := node.Voter{ID: core.ReplicaID(v.ID), Directory: v.Directory}
		for _, e := range v.Endpoints {
			if to.Addr == "" || e.Name == d.o.node.ListenerName {
				to.Addr = net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port)))
			}
		}
		nodes = append(nodes, to)
	}
	return nodes, true
}

// fsys returns the file system for a write whose failure stops the node. Once that runs, the write outlasts a shortage.
func (d *discovery) fsys() fs.FS {
	select {
	case <-d.begun:
		return d.node.FS()
	default:
		return d.o.host().FS
	}
}

// learn stores a committed cluster id, and only then passes it to the node. The state machine blocks until learn returns.
func (d *discovery) learn(id string) error {
	<-d.begun
	if err := d.o.checkGivenID(id); err != nil {
		return err
	}
	if d.o.file != nil {
		if err := d.o.storeID(d.fsys(), id, d.log); err != nil {
			return err
		}
	}
	if d.o.file != nil && d.o.node.Repair {
		// A second copy without the id could not restore the file.
		if _, err := metaprops.SaveCopy(d.o.host().FS, d.o.node.Dir, id); err != nil {
			d.log.Warn("cannot write the second copy of "+metaprops.FileName+", and will retry", "error", err)
		}
	}
	d.node.LearnClusterID(id)
	d.log.Info("learned the cluster id", "cluster", id)
	return nil
}

// deleteLegacy removes bootstrap.checkpoint, which is obsolete once a committed snapshot sets metadata.version.
func (o *options) deleteLegacy(fsys fs.FS, log *slog.Logger) error {
	dir := o.node.Dir
	name := filepath.Join(dir, metadata.LegacyFile)
	if err := fsys.Remove(name); err != nil {
		if errors.Is(err, os.ErrNotExist) {
			return nil
		}
		return err
	}
	o.legacyDeleted()
	log.Info("deleted the obsolete bootstrap.checkpoint", "file", name)
	return fsys.SyncDir(dir)
}

// awaitLeader waits until an observer knows the high watermark. At the deadline, it returns an
// error that explains what is missing. A voter of a dynamic quorum does not wait.
func (d *discovery) awaitLeader(deadline time.Time) (voter bool, err error) {
	n := d.node
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for n.State().HighWatermark < 0 {
		if set := n.State().VoterSet; set.Dynamic() {
			if v, ok := set.Find(d.o.node.ID); ok && v.Key.Directory == d.o.node.Directory {
				return true, nil
			}
		}
		select {
		case <-n.Done():
			return false, nil
		case <-tick.C:
		}
		if !time.Now().Before(deadline) && (!d.o.waitsForPeers() || n.Inconsistent()) {
			err := d.late()
			if why := n.Trouble(); why != "" {
				err = fmt.Errorf("%w: %s", err, why)
			}
			return false, err
		}
	}
	return false, nil
}

// late returns the error for an observer that has not joined in time.
func (d *discovery) late() error {
	from, timeout := strings.Join(d.o.quorumAddrs(), ", "), d.o.file.Quorum.Registration
	id := d.node.ClusterID()
	if d.node.Inconsistent() {
		return fmt.Errorf("%w: this node is of cluster %q, and %s answers INCONSISTENT_CLUSTER_ID", ErrNotAdmitted, id, from)
	}
	return fmt.Errorf("%w: timed out after %v: none of %s responded as the leader of cluster %q", ErrNotAdmitted, timeout, from, id)
}

// ErrNotAdmitted is wrapped by the errors of an observer that could not join.
var ErrNotAdmitted = errors.New("not admitted to the cluster in time (initial.broker.registration.timeout.ms)")

// legacy reads the bootstrap.checkpoint file that Kafka 4.3 and earlier write. An unreadable file is an error only
// if it is needed. It counts as unreadable if two attempts fail, and the directory lists it.
func (o *options) legacy() (controller.Legacy, error) {
	var b metadata.Bootstrap
	var ok bool
	fsys := o.host().FS
	err := smallfile.RetryOnce(func() (err error) {
		b, ok, err = metadata.ReadLegacy(fsys, o.node.Dir)
		return err
	})
	if !ok && err == nil {
		return controller.Legacy{}, nil
	}
	if fs.IsInconclusive(err) {
		if exists, err := fs.Has(fsys, b.File); !exists {
			return controller.Legacy{}, err
		}
	}
	return controller.Legacy{Name: b.File, Records: b.Records, Err: err}, nil
}
