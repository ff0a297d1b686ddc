package controllers

import (
	"context"
	"log/slog"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/differential"
	"github.com/quorate/quorate/internal/simcluster"
	"github.com/quorate/quorate/internal/simhost"
	"github.com/quorate/quorate/kafka/records"
)

// The scripts send the requests of the differential test, most of them valid. No oracle predicts their responses under
// faults. The log that they leave is checked by the rules of quorate metadata check.

// mirrorID is the id with which the scripted brokers fetch the log.
const mirrorID = 11

func (k *Program) startScripts(r simcluster.Random) {
	c := k.c
	k.mirror = &mirror{c: c, image: image.New()}
	c.Go(k.follow)
	episode := differential.NewEpisode(differential.Profiles[0], c.Seed)
	c.Go(func() {
		for ; !c.Calm(); c.Sleep(r.UpTo(c.Unit / 2)) {
			if k.leader < 0 || k.mirror.next == 0 {
				continue
			}
			k.sendAll(differential.Requests(differential.Step{Kind: k.mirror.needs(), Seed: r.Uint64()}, k.mirror.image, k.mirror.next))
			for range simcluster.Pick(r, 0, 1, 1, 5) { // several at once fill the controller's pipeline
				step := differential.Step{Kind: episode[0].Kind, Seed: r.Uint64()}
				episode = append(episode[1:], step)
				c.Go(func() { k.sendAll(differential.Requests(step, k.mirror.image, k.mirror.next)) })
			}
		}
	})
	c.Go(func() {
		for ; !c.Calm(); c.Sleep(c.Unit) {
			k.sendAll(differential.Heartbeats(k.mirror.image, k.mirror.next))
		}
	})
}

func (k *Program) sendAll(requests []kmsg.Request) {
	for _, q := range requests {
		if k.quiet {
			return
		}
		if registration, ok := q.(*kmsg.BrokerRegistrationRequest); ok {
			if k.c.Node(int(registration.BrokerID)) != nil {
				continue // it would take the id of a node
			}
			for i, f := range registration.Features {
				if f.Name == metadata.VersionFeature { // Kafka's brokers lack the level for cluster ids
					registration.Features[i].MaxSupportedVersion = int16(metadata.MaxVersion)
				}
			}
		}
		if _, err := k.ask(q); err == nil {
			k.c.Counts["checked: scripted request"]++
		}
	}
}

// follow runs the observer that feeds the mirror. It records no trace, like a broker of Kafka. It starts again with an
// empty disk whenever the voters' addresses change, and after a recovery.
func (k *Program) follow() {
	c := k.c
	for !c.Calm() {
		era, addrs := c.Era, simcluster.Addrs(c.VoterNodes())
		p := c.Start(c.World.NewComputer("brokers.test"))
		k.mirror = &mirror{c: c, image: image.New(), process: p}
		cfg := node.Config{
			ID: mirrorID, Directory: core.DirectoryID(metaprops.NewDirectoryID()), Dir: simcluster.DataDir, Host: p.Host,
			ClusterID: differential.ClusterID, Bootstrap: addrs, Machine: k.mirror,
			TLS: k.dialer.TLS, Login: k.dialer.Login, Logger: slog.New(slog.DiscardHandler),
		}
		err := c.Call(0, func(context.Context) error {
			observer, err := node.Start(cfg)
			if err == nil {
				context.AfterFunc(p.Context, observer.Kill)
			}
			return err
		})
		if !p.Dead() {
			c.Must(err)
		}
		for !c.Calm() && era == c.Era && slices.Equal(addrs, simcluster.Addrs(c.VoterNodes())) {
			c.Sleep(c.Unit)
		}
		p.Kill()
	}
}

// mirror is the committed metadata as the scripted brokers know it. It implements [node.Machine].
type mirror struct {
	c       *simcluster.Cluster
	process *simhost.Process
	image   *image.Image
	next    int64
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
			if err := replay(m.image, r.Value, r.Offset); err != nil {
				m.c.Failf("diverged", "a broker cannot replay offset %d: %v", r.Offset, err)
			}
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
