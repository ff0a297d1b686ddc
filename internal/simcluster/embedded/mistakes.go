package embedded

import (
	"context"
	"net"
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simcluster"
	"github.com/quorate/quorate/internal/simhost"
)

// mistake starts a copy of a node in a way that the manual forbids, on a computer outside the cluster. Open must refuse.
func (e *Program) mistake(r simcluster.Random, n *simcluster.Node) {
	c := e.c
	c.Await(n)
	c.Stop(n)
	spare := c.World.NewComputer("spare.test")
	disk, p := spare.Disk(), c.Start(spare)
	defer p.Kill()
	c.Must(simhost.Copy(disk, simcluster.DataDir, n.Computer.Disk(), simcluster.DataDir))
	onlyVoter := n.Voter && len(c.VoterNodes()) == 1
	if onlyVoter && e.replicas[n].machine.db.disk != nil {
		e.openOldDirectory(r, n, p)
		return
	}
	cfg := e.detachedConfig(n, p, e.newDatabase())
	what := "a node with another node's directory"
	switch choice := r.IntN(5); {
	case choice == 0 && n.Voter:
		what = "a voter without its log"
		c.Must(fs.RemoveAll(disk, path.Join(cfg.Dir, metadata.LogDir)))
	case choice == 1:
		what, cfg.Bootstrap = "a new cluster over a log", true
		c.Must(disk.Remove(path.Join(cfg.Dir, metaprops.FileName)))
	case choice == 2:
		what, cfg.Restore = "a restore over a node", cfg.Dir
	case choice == 3 && e.backup != nil:
		what, cfg.Dir = "a node on a backup", sourceDir
		c.Must(simhost.Copy(disk, sourceDir, e.backup.files, sourceDir))
	default:
		cfg.ID++
	}
	err := c.Call(0, func(ctx context.Context) error {
		opened, err := replicated.Open(ctx, cfg)
		if err == nil {
			opened.Close()
		}
		return err
	})
	if err == nil {
		c.Failf("lost", "Open has accepted %s", what)
	}
	c.Counts["checked: refused mistake"]++
}

func (e *Program) detachedConfig(n *simcluster.Node, p *simhost.Process, db *database) replicated.Config {
	m := e.newMachine(p, db)
	m.detached = true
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
