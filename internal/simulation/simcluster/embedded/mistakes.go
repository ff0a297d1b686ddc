package embedded

// This file opens a copy of a node in the ways that the manual forbids, and checks the outcome.

import (
	"context"
	"errors"
	"net"
	"path"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// misuse is a way to open a node that the manual forbids.
type misuse struct {
	name string
	// refusal is a part of the error that Open must return. Any other error, such as a timeout, proves nothing.
	refusal string
	applies bool
	prepare func(disk fs.FS, cfg *replicated.Config) error
}

func (e *Program) misuses(n *simcluster.Node) []misuse {
	return []misuse{
		{"a voter without its log", "has lost its log", n.Voter, func(disk fs.FS, cfg *replicated.Config) error {
			cfg.DisableRepair = true // or it would wait for a leader
			return fs.RemoveAll(disk, path.Join(cfg.Dir, metadata.LogDir))
		}},
		{"a new cluster over a log", "has a log but no", true, func(disk fs.FS, cfg *replicated.Config) error {
			cfg.Bootstrap = true
			return errors.Join(disk.Remove(path.Join(cfg.Dir, metaprops.FileName)), fs.RemoveAll(disk, path.Join(cfg.Dir, metaprops.CopyName)))
		}},
		{"a restore over a node", "already holds a node", true, func(_ fs.FS, cfg *replicated.Config) error {
			cfg.Restore = cfg.Dir
			return nil
		}},
		{"a node on a backup", "is a backup", e.backup != nil, func(disk fs.FS, cfg *replicated.Config) error {
			meta, err := metaprops.Read(e.backup.files, sourceDir)
			cfg.ID, cfg.Dir = int(meta.NodeID), sourceDir
			return errors.Join(err, simhost.Copy(disk, sourceDir, e.backup.files, sourceDir))
		}},
		{"a node with another node's directory", "belongs to another node", true, func(_ fs.FS, cfg *replicated.Config) error {
			cfg.ID++
			return nil
		}},
	}
}

// mistake tries each misuse with a copy of a node, on a computer outside the cluster.
func (e *Program) mistake(r simcluster.Random, n *simcluster.Node) {
	c := e.c
	c.Await(n)
	c.Stop(n)
	stopped := e.copyOf(n, simcluster.DataDir)
	startCopy := func() (fs.FS, *simhost.Process) {
		spare := c.World.NewComputer("spare.test")
		c.Must(simhost.Copy(spare.Disk(), simcluster.DataDir, stopped.files, sourceDir))
		return spare.Disk(), c.Start(spare)
	}
	for _, m := range e.misuses(n) {
		if m.applies {
			disk, p := startCopy()
			cfg := e.detachedConfig(n, p, e.newDatabase())
			c.Must(m.prepare(disk, &cfg))
			e.expectRefusal(m, cfg)
			p.Kill()
		}
	}
	onlyVoter := n.Voter && len(c.VoterNodes()) == 1
	if onlyVoter && e.replicas[n].machine.db.disk != nil {
		_, p := startCopy()
		defer p.Kill()
		e.openOldDirectory(r, n, p)
	}
}

func (e *Program) expectRefusal(m misuse, cfg replicated.Config) {
	err := e.c.Call(openUnits, func(ctx context.Context) error {
		opened, err := replicated.Open(ctx, cfg)
		if err == nil {
			opened.Close()
		}
		return err
	})
	if err == nil || !strings.Contains(err.Error(), m.refusal) {
		e.c.Failf("lost", "Open has not refused %s with %q, but returned: %v", m.name, m.refusal, err)
	}
	e.c.Counts["checked: refused mistake"]++
}

func (e *Program) detachedConfig(n *simcluster.Node, p *simhost.Process, db *database) replicated.Config {
	m := e.newMachine(n, p, db)
	m.detached = true
	m.hasLed.Store(true)
	cfg := e.config(n, m)
	cfg.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }
	return cfg
}

// openOldDirectory lets the only voter run on, and then opens the older copy of its directory with its newer machine.
// A command that this node acknowledges must be executed.
func (e *Program) openOldDirectory(r simcluster.Random, n *simcluster.Node, p *simhost.Process) {
	e.c.Sleep(r.UpTo(5 * e.c.Unit))
	if len(e.ledger.order) == 0 {
		return
	}
	db := e.newDatabase(e.replicas[n].machine.db.changes...)
	cfg, command := e.detachedConfig(n, p, db), withNumber(0, e.ledger.order[0].Input)
	before := db.position
	err := e.c.Call(openUnits, func(ctx context.Context) error {
		opened, err := replicated.Open(ctx, cfg)
		if err != nil {
			return err
		}
		defer opened.Close()
		_, err = opened.Apply(ctx, command)
		return err
	})
	if err == nil && db.position == before {
		e.c.Failf("lost", "a machine that is ahead of its log has skipped an acknowledged command")
	}
	e.c.Counts["checked: refused mistake"]++
}

// openAgain opens a node beside its running process.
func (e *Program) openAgain(n *simcluster.Node, p *simhost.Process) error {
	m := e.newMachine(n, p, e.newDatabase())
	m.detached, m.trace = true, e.c.TraceFile(n)
	cfg := e.config(n, m)
	cfg.Join, cfg.Bootstrap, cfg.Observer = n.Peers, n.Founder && n.Voter, !n.Voter
	return e.c.CallIn(p, 0, func(context.Context) error {
		opened, err := replicated.Open(p.Context, cfg)
		if err == nil {
			opened.Close()
		}
		return err
	})
}
