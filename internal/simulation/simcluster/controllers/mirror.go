package controllers

// This file follows the committed metadata with an observer, so that the scripted brokers know what real ones would.

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/differential"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
	"github.com/quorate/quorate/kafka/records"
)

// follow runs the observer that feeds the mirror. It records no trace, like a broker of Kafka. It starts again with an
// empty disk whenever the voters' addresses change, and after a recovery.
func (k *Program) follow() {
	c := k.c
	for !c.Calm() {
		era, addrs := c.Era, simcluster.Addrs(c.VoterNodes())
		p := c.Start(c.World.NewComputer("brokers.test"))
		k.mirror = &mirror{c: c, image: image.New(), process: p}
		observer := k.startObserver(p, mirrorID, metaprops.NewDirectoryID(), k.mirror)
		for !c.Calm() && era == c.Era && slices.Equal(addrs, simcluster.Addrs(c.VoterNodes())) {
			if observer != nil {
				k.mirror.trim(observer)
			}
			c.Sleep(c.Unit)
		}
		p.Kill()
	}
}

// startObserver starts a broker's replica, which ends with its process. It returns nil if that has already ended.
func (k *Program) startObserver(p *simhost.Process, id core.ReplicaID, directory [16]byte, m node.Machine) (observer *node.Node) {
	cfg := node.Config{
		ID: id, Directory: directory, Dir: simcluster.DataDir, Host: p.Host, Machine: m,
		ClusterID: differential.ClusterID, Bootstrap: simcluster.Addrs(k.c.VoterNodes()),
		TLS: k.dialer.TLS, Login: k.dialer.Login, Logger: slog.New(slog.DiscardHandler),
	}
	err := k.c.Call(0, func(context.Context) (err error) {
		observer, err = node.Start(cfg)
		if err == nil {
			context.AfterFunc(p.Context, observer.Kill)
		}
		return err
	})
	if !p.Dead() {
		k.c.Must(err)
	}
	return observer
}

// mirror is the committed metadata as the scripted brokers know it. It implements [node.Machine].
type mirror struct {
	c       *simcluster.Cluster
	process *simhost.Process
	image   *image.Image
	next    int64
	latest  node.Record // a copy of the last record that Apply got
}

// trim uses the observer as the schema registry uses its journal. It reads the latest record back, and then deletes
// the log before it. The observer never restarts, so its snapshots need no content.
func (m *mirror) trim(observer *node.Node) {
	want := m.latest
	var batches []node.Batch
	err := m.c.Call(requestUnits, func(ctx context.Context) (err error) {
		if batches, _, err = observer.Committed(want.Offset, 1); err != nil {
			return err
		}
		_, err = observer.TrimTo(ctx, want.Offset, func(node.SnapshotWriter) error { return nil })
		return err
	})
	if err != nil || len(batches) == 0 || want.Value == nil { // for example, a snapshot has replaced the log
		return
	}
	if got := batches[0].Records; !bytes.Equal(got[len(got)-1].Value, want.Value) {
		m.c.Failf("diverged", "a journal has another record at offset %d than its machine applied", want.Offset)
	}
}

// needs returns a kind of step that keeps enough brokers and partitions for the other requests to matter.
func (m *mirror) needs() string {
	active := 0
	for _, b := range m.image.Brokers {
		if !b.Fenced {
			active++
		}
	}
	switch {
	case active < 3:
		return "startBroker"
	case m.image.Counts().Topics < 2:
		return "createTopic"
	}
	return "alterPartition"
}

func replay(m *image.Image, value []byte, offset int64) error {
	switch r, _, _ := records.Decode(value); r.(type) {
	case nil, *records.BeginTransactionRecord, *records.EndTransactionRecord, *records.AbortTransactionRecord:
		return nil // the scripts need no cluster id, and only the bootstrap is a transaction
	default:
		return m.Replay(r, offset)
	}
}

func (m *mirror) Apply(b node.Batch) error {
	m.c.Locked(func() {
		for _, r := range b.Records {
			harmless := badSetting(m.image) == "" && m.image.Releases() != 0
			err := replay(m.image, r.Value, r.Offset)
			if name := badSetting(m.image); harmless && name != "" {
				err = errors.New("it has an invalid " + name)
			}
			if err != nil {
				m.c.Failf("diverged", "a broker cannot replay offset %d: %v", r.Offset, err)
			}
			m.latest = node.Record{Offset: r.Offset, Value: bytes.Clone(r.Value)}
		}
		m.next = b.End
	})
	return nil
}

func (m *mirror) Load(r node.SnapshotReader) error {
	loaded := image.New()
	err := r.Records(func(value []byte) error { return replay(loaded, value, r.ID().End-1) })
	m.c.Locked(func() { m.image, m.next = loaded, r.ID().End })
	return err
}

func (*mirror) Snapshot() (func(node.SnapshotWriter) error, error) { return nil, node.ErrNoSnapshot }

func (*mirror) LeaderChange(node.Leadership) {}
