package controllers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/differential"
	"github.com/quorate/quorate/internal/simcluster"
	"github.com/quorate/quorate/internal/simhost"
)

// actions returns the steps that only kraftd has.
func (k *Program) actions() []simcluster.Action {
	static := func(*simcluster.Node) bool { return !k.dynamic }
	votes := func(n *simcluster.Node) bool { return n.Voter }
	return []simcluster.Action{
		{Name: "upgrade-quorum", Step: true, Allowed: static, Do: k.upgradeQuorum},
		{Name: "upgrade-metadata", Step: true, Do: func(simcluster.Random, *simcluster.Node) {
			k.c.Logf("the upgrade returns %v", k.upgrade(metadata.VersionFeature, int16(metadata.ClusterIDVersion)))
		}},
		{Name: "reload", Step: true, Allowed: (*simcluster.Node).Running, Do: func(_ simcluster.Random, n *simcluster.Node) {
			n.Process.Signal(syscall.SIGHUP)
		}},
		{Name: "ban", Step: true, Allowed: votes, Do: k.ban},
		{Name: "back-up", Step: true, Allowed: votes, Do: k.backUp},
		{Name: "recover", Step: true, Allowed: votes, Do: k.recover},
		{Name: "mistake", Step: true, Allowed: votes, Do: k.mistake},
	}
}

// upgrade makes one attempt to raise a feature. If that is refused, it removes the scripted nodes, which may
// not support the level.
func (k *Program) upgrade(feature string, level int16) error {
	k.quiet = true
	defer func() { k.quiet = false }()
	update := &kmsg.UpdateFeaturesRequest{
		TimeoutMillis:  int32(k.c.Unit.Milliseconds()),
		FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: feature, MaxVersionLevel: level, UpgradeType: 1}},
	}
	response, err := k.ask(update)
	if errors.Is(err, kerr.InvalidUpdateVersion) {
		for _, q := range differential.Departures() {
			k.ask(q) // the next attempt shows whether that has worked
		}
		response, err = k.ask(update)
	}
	if r, ok := response.(*kmsg.UpdateFeaturesResponse); ok && err != nil && r.ErrorMessage != nil {
		return fmt.Errorf("%w %s", err, *r.ErrorMessage)
	}
	return err
}

// upgradeQuorum follows "Upgrade a static quorum" in docs/voters.md.
func (k *Program) upgradeQuorum(simcluster.Random, *simcluster.Node) {
	c := k.c
	c.Until("upgrade kraft.version", func() error { return k.upgrade(metadata.KRaftVersionFeature, 1) })
	c.Settle()
	k.dynamic = true
	for _, n := range c.Nodes {
		c.Stop(n)
		c.Await(n)
	}
}

// ban excludes a computer by a dynamic configuration, which a node must apply while it runs.
func (k *Program) ban(_ simcluster.Random, n *simcluster.Node) {
	c, name := k.c, fmt.Sprintf("banned%d.test", len(k.c.Performed))
	banned := k.dialer
	banned.Host = c.Start(c.World.NewComputer(name)).Host
	ips, err := banned.Host.Lookup(context.Background(), name)
	c.Must(err)
	connect := func() error {
		return c.Call(0, func(context.Context) error {
			conn, err := banned.Dial(n.Addr(), time.Now().Add(c.Unit))
			if err == nil {
				conn.Close()
			}
			return err
		})
	}
	k.quiet = true // a script could replace the configuration
	defer func() { k.quiet = false }()
	c.Until("ban a computer", func() error {
		_, err := k.ask(setConfig(kmsg.ConfigResourceTypeBroker, "", "max.connections.per.ip.overrides", ips[0].String()+":0"))
		if err == nil {
			err = c.Probe(n)
		}
		if err == nil && connect() == nil {
			err = fmt.Errorf("node %d still serves it", n.ID)
		}
		return err
	})
}

// mistake starts a copy of a voter in a way that docs/recovery.md forbids, outside the cluster. It must refuse.
func (k *Program) mistake(r simcluster.Random, n *simcluster.Node) {
	c := k.c
	c.Await(n)
	c.Stop(n)
	spare := c.World.NewComputer("spare.test")
	spare.Inject(simhost.NoNames, time.Hour) // so that it disturbs no node if it does start
	disk, p := spare.Disk(), c.Start(spare)
	defer p.Kill()
	c.Must(simhost.Copy(disk, "/", n.Computer.Disk(), "/"))
	flags := []string{"--format=never", "--override=quorate.trace.file=/spare.events"}
	var what string
	switch choice := r.IntN(4); {
	case choice == 0:
		what = "without its vote"
		c.Must(disk.Remove(path.Join(simcluster.DataDir, metadata.LogDir, "quorum-state")))
	case choice == 1:
		what, flags = "with an empty metadata.log.dir", append(flags, "--override=metadata.log.dir=/empty")
	case choice == 2 && !k.dynamic:
		voters := fmt.Sprintf("%d@%s,21@a.test:1,22@b.test:1", n.ID, n.Addr())
		what, flags = "with other static voters", append(flags, "--override=controller.quorum.voters="+voters)
	default:
		what, flags = "with another node's directory", append(flags, fmt.Sprint("--override=node.id=", n.ID+1))
	}
	time.AfterFunc(c.Unit, p.Kill)
	err := c.Call(0, func(context.Context) error { return start(p, io.Discard, flags...) })
	if err == nil || p.Dead() {
		c.Failf("lost", "a voter has started %s", what)
	}
	c.Logf("a voter %s: %v", what, err)
	c.Counts["checked: refused mistake"]++
}
