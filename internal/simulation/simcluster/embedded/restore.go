package embedded

// This file takes backups and restores clusters from them, and requires that no observed command is lost.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// sourceDir is where a source is mounted.
const sourceDir = "/source"

// source is a backup, or the directory and the machine of a stopped node.
type source struct {
	files   *fs.Double
	changes []change // of a stopped node's DiskMachine
	// least is the number of commands that a restore must keep.
	least int64
	// observer is set for a node outside the voters, which may have fetched nothing yet.
	observer bool
	// damaged is set if Open may refuse the source, and acceptLoss once the operator has no other left.
	damaged, acceptLoss bool
}

func (e *Program) copyOf(n *simcluster.Node, dir string) *source {
	s := &source{files: fs.NewDouble()}
	e.c.Must(simhost.Copy(s.files, sourceDir, n.Computer.Disk(), dir))
	return s
}

// backUp takes a backup. It must hold every command that a client had observed before.
func (e *Program) backUp(_ simcluster.Random, n *simcluster.Node) {
	dir, seen := fmt.Sprint("/backup", len(e.c.Performed)), e.ledger.seen
	if r := e.open(n); r != nil {
		r.machine.wasBackedUp = true
	}
	err := e.call(n, 2*attemptUnits, func(ctx context.Context, r *replica) error { return r.Backup(ctx, dir) })
	e.c.Logf("the backup returns %v", err)
	if err == nil {
		e.backup = e.copyOf(n, dir)
		e.backup.least = seen
	}
}

func (e *Program) restoreBackup(r simcluster.Random, n *simcluster.Node) {
	if e.backup == nil {
		e.backUp(r, n)
	}
	if e.backup != nil {
		e.recover(r, []*source{e.backup})
	}
}

// restoreSurvivor restores from a node as a crash leaves it. If Open refuses that, the operator tries the other voters.
func (e *Program) restoreSurvivor(r simcluster.Random, n *simcluster.Node) {
	var sources []*source
	for _, survivor := range append([]*simcluster.Node{n}, e.c.VoterNodes()...) {
		if !survivor.Voter && e.open(survivor) == nil {
			continue // it may never have joined
		}
		var least int64
		if survivor.Running() && r.OneIn(2) {
			survivor.Process.Kill()
			least = e.replicas[survivor].seen
		} else {
			survivor.Computer.PowerOff(0)
		}
		s := e.copyOf(survivor, simcluster.DataDir)
		s.least, s.changes, s.observer = least, e.databaseOf(survivor).changes, !survivor.Voter
		sources = append(sources, s)
	}
	e.recover(r, sources)
}

// Recover implements [simcluster.Program]. It restores from the voters' directories, and tries the damaged ones first.
func (e *Program) Recover(r simcluster.Random) string {
	var sources []*source
	e.c.WhileStopped(func() {
		for _, n := range e.c.VoterNodes() {
			s := e.copyOf(n, simcluster.DataDir)
			s.changes, s.damaged = e.databaseOf(n).changes, e.c.IsVictim(n)
			for _, o := range e.ledger.order {
				if o.answer != nil && e.c.HadInLog(n, o.numbered()) {
					s.least = o.position
				}
			}
			if s.damaged {
				sources = slices.Insert(sources, 0, s)
			} else {
				sources = append(sources, s)
			}
		}
	})
	if e.recover(r, sources).acceptLoss {
		return simcluster.TrialLossAccepted
	}
	return simcluster.TrialRestored
}

// recover replaces the cluster by a new one, from the first source that Open accepts, and returns that.
func (e *Program) recover(r simcluster.Random, sources []*source) *source {
	c, old := e.c, e.c.VoterNodes()
	for _, n := range c.Nodes {
		c.Retire(r, n)
	}
	c.Era++
	e.backup, e.ledger.recovering = nil, true
	first := c.Add(&simcluster.Node{Voter: true, Held: true, Name: old[0].Name})
	c.Until("restore", func() error {
		err := e.restore(first, sources[0])
		switch {
		case err == nil || errors.Is(err, simcluster.ErrInterrupted) || errors.Is(err, errStorage):
		case sources[0].damaged && errors.Is(err, replicated.ErrLoss):
			sources = append(sources[1:], &source{files: sources[0].files, changes: sources[0].changes, damaged: true, acceptLoss: true})
		case sources[0].damaged && (errors.Is(err, recovery.ErrNoRecords) || simcluster.CausedBy(err, simcluster.Is[*replicated.ShortSourceError])):
			sources = sources[1:]
			if len(sources) == 0 {
				c.Era-- // nothing has run in it
				c.EndTrial(simcluster.TrialNothingLeft)
			}
		case len(sources) > 1 && simcluster.CausedBy(err, simcluster.Is[*replicated.ShortSourceError]):
			c.Excuse("survivor-ahead-of-its-log")
			sources = slices.Delete(sources, 0, 1)
		case sources[0].observer && sources[0].least == 0 && simcluster.CausedBy(err, simcluster.Equals(recovery.ErrNoRecords)):
			c.Excuse("survivor-without-records")
			sources = slices.Delete(sources, 0, 1)
		default:
			c.Must(simhost.Copy(c.World.Shared, simhost.SharedDir+sourceDir, sources[0].files, sourceDir)) // for the run's directory
			c.Failf("lost", "cannot restore: %v", err)
		}
		return err
	})
	e.ledger.recovering, e.states.first, first.Held = false, nil, false
	for _, n := range old[1:] {
		c.Add(&simcluster.Node{Voter: true, Name: n.Name})
	}
	c.Settle()
	return sources[0]
}

// restore makes one attempt at a restore, into a new directory, and stops the node again.
func (e *Program) restore(n *simcluster.Node, s *source) error {
	disk := n.Computer.Disk()
	e.c.Must(errors.Join(fs.RemoveAll(disk, simcluster.DataDir), fs.RemoveAll(disk, sourceDir)))
	e.c.Must(simhost.Copy(disk, sourceDir, s.files, sourceDir))
	m := e.newMachine(n, nil, e.newDatabase(s.changes...))
	m.db.outages = n.Computer.Outages()
	m.hasLed.Store(true)
	err := e.c.Tool(n, func(p *simhost.Process) error {
		m.process = p
		cfg := e.config(n, m)
		cfg.Restore, cfg.AcceptLoss = sourceDir, s.acceptLoss
		restored, err := replicated.Open(p.Context, cfg)
		if err != nil {
			return err
		}
		defer restored.Close()
		_, err = restored.Query(p.Context, positionOnly)
		return errors.Join(err, restored.Err())
	})
	if err != nil {
		return err
	}
	if m.db.position < s.least {
		e.c.Failf("lost", "the restored node has %d commands, but its source had %d", m.db.position, s.least)
	}
	e.c.Logf("restored %d of %d commands", m.db.position, len(e.ledger.order))
	e.c.Counts["checked: recovery"]++
	e.ledger.restored(m.db.position)
	e.replicas[n] = &replica{machine: m}
	return nil
}
