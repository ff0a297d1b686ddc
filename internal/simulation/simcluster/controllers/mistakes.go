package controllers

// This file makes the mistakes that the manual forbids, with a copy of a voter, and requires kraftd to refuse each.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

var logDir = path.Join(simcluster.DataDir, metadata.LogDir)

// voterCopy is a copy of a stopped voter on a computer outside the cluster. Its methods run without the cluster's lock.
type voterCopy struct {
	process *simhost.Process
	disk    fs.FS
	cfg     node.Config
	// leader is the address of another node that leads, or "".
	leader string
}

// errNotApplicable means that a mistake cannot be made with this voter.
var errNotApplicable = errors.New("not applicable")

// mistake is something that the manual forbids. It must end with an error that contains refusal.
type mistake struct {
	name, refusal string
	try           func(voterCopy) error
}

// noRepair makes a voter refuse damaged files at once, instead of waiting for its peers.
const noRepair = "quorate.repair.enable=false"

var mistakes = []mistake{
	{"start without the vote", "quorum-state", func(v voterCopy) error {
		return errors.Join(v.disk.Remove(path.Join(logDir, "quorum-state")), v.start(noRepair))
	}},
	{"start with an empty metadata.log.dir", "/empty", func(v voterCopy) error { return v.start("metadata.log.dir=/empty") }},
	{"start with another node's directory", "node.id", func(v voterCopy) error {
		return v.start("node.id=21", "controller.quorum.voters=21@a.test:1")
	}},
	{"start with other static voters", "Restore the previous value", func(v voterCopy) error {
		if v.cfg.Voters == nil {
			return errNotApplicable
		}
		return v.start(fmt.Sprintf("controller.quorum.voters=%d@%s,21@a.test:1,22@b.test:1", v.cfg.ID, v.cfg.Advertised))
	}},
	{"let a static voter format a lost disk", "may replace a lost disk", func(v voterCopy) error {
		return v.start("log.dirs=/empty", "quorate.format=auto", fmt.Sprintf("controller.quorum.voters=%d@%s", v.cfg.ID, v.cfg.Advertised))
	}},
	{"start on a log that has lost committed records", "the log ends here", voterCopy.startOnShortLog},
	{"start on a backup, after an attempt to repair it", "is a backup", voterCopy.startOnBackup},
	{"roll back below the metadata.version", "run a newer release", voterCopy.startOnNewerSnapshot},
	{"recover beside the running quorum", recovery.ErrRunning.Error(), voterCopy.recoverBesideLeader},
}

// mistake makes each of the mistakes with a copy of a voter.
func (k *Program) mistake(_ simcluster.Random, n *simcluster.Node) {
	k.c.Await(n)
	k.c.Stop(n)
	stopped := fs.NewDouble()
	k.c.Must(simhost.Copy(stopped, "/", n.Computer.Disk(), "/"))
	for _, m := range mistakes {
		k.expectRefusal(m, n, stopped)
	}
}

func (k *Program) expectRefusal(m mistake, n *simcluster.Node, files fs.FS) {
	c := k.c
	spare := c.World.NewComputer("spare.test")
	spare.Inject(simhost.NoNames, time.Hour) // so that it disturbs no node if it does start
	v := voterCopy{process: c.Start(spare), disk: spare.Disk(), cfg: k.storageOf(n)}
	defer v.process.Kill()
	v.cfg.Host = v.process.Host
	if leader := c.Node(k.leader); leader != nil && leader != n {
		v.leader = leader.Addr()
	}
	c.Must(simhost.Copy(v.disk, "/", files, "/"))
	time.AfterFunc(2*c.Unit, v.process.Kill)
	err := c.Call(0, func(context.Context) error { return m.try(v) })
	switch {
	case errors.Is(err, errNotApplicable):
	case err == nil || v.process.Dead() || !strings.Contains(err.Error(), m.refusal):
		c.Failf("lost", "an attempt to %s was not refused with %q, but ended with: %v", m.name, m.refusal, err)
	default:
		c.Counts["checked: refused mistake"]++
	}
}

func (v voterCopy) start(settings ...string) error {
	flags := ConfigFlags()
	for _, s := range append([]string{"quorate.format=never", "quorate.trace.file=/spare.events"}, settings...) {
		flags = append(flags, "--override="+s)
	}
	return start(v.process, io.Discard, io.Discard, flags)
}

func (v voterCopy) startOnBackup() error {
	if _, err := recovery.Backup(v.cfg, "/copy"); err != nil {
		return err
	}
	v.cfg.Dir = "/copy"
	if err := fs.WriteFile(v.disk, path.Join(v.cfg.Dir, metadata.LogDir, "quorum-state"), []byte("damaged")); err != nil {
		return err
	}
	recovery.Apply(v.cfg, recovery.Options{}) // whatever it does, the result must still count as a backup
	return v.start("log.dirs=/copy")
}

// startOnShortLog empties the segment with the last record that is known to be committed, and deletes the later ones.
func (v voterCopy) startOnShortLog() error {
	committed, err := driver.ReadCommitted(v.disk, logDir)
	if err != nil {
		return err
	}
	id, _, err := snapshot.Latest(v.disk, logDir)
	if err != nil || int64(committed) <= id.End {
		return cmp.Or(err, errNotApplicable)
	}
	names, err := v.disk.List(logDir)
	for _, name := range slices.Backward(slices.Sorted(slices.Values(names))) {
		base, notSegment := strconv.ParseInt(strings.TrimSuffix(name, ".log"), 10, 64)
		if notSegment != nil {
			continue
		}
		if base < int64(committed) {
			return errors.Join(err, fs.WriteFile(v.disk, path.Join(logDir, name), nil), v.start(noRepair))
		}
		err = errors.Join(err, v.disk.Remove(path.Join(logDir, name)))
	}
	return cmp.Or(err, errors.New("no segment has the committed records"))
}

// startOnNewerSnapshot gives the latest snapshot a metadata.version that only a later release could have written.
func (v voterCopy) startOnNewerSnapshot() error {
	id, found, err := snapshot.Latest(v.disk, logDir)
	if err != nil || !found || id.End == 0 || v.cfg.Voters == nil { // a dynamic quorum's snapshot also needs its voters
		return cmp.Or(err, errNotApplicable)
	}
	w, err := snapshot.Replace(v.disk, logDir, id, 0)
	if err != nil {
		return err
	}
	level := metadata.AppendFeatureLevel(nil, metadata.VersionFeature, int16(metadata.MaxVersion)+1)
	return errors.Join(w.Append([][]byte{level}), w.Freeze(), v.start())
}

func (v voterCopy) recoverBesideLeader() error {
	if v.leader == "" {
		return errNotApplicable
	}
	alone := []node.Voter{{ID: v.cfg.ID, Addr: v.cfg.Advertised}}
	if v.cfg.Voters != nil {
		v.cfg.Voters = alone
	}
	_, err := recovery.Apply(v.cfg, recovery.Options{
		Voters: alone, AcceptLoss: true, Addresses: []string{v.leader},
		Ask: func(addr string) recovery.Answer {
			return recovery.Answer{Running: addr == v.leader, Leads: addr == v.leader}
		},
	})
	return err
}

// startAgain runs a node's start script beside its running process.
func (k *Program) startAgain(n *simcluster.Node, p *simhost.Process) error {
	if k.formatted[n] {
		k.format(n, p) // it may refuse, or find nothing to do
	}
	return k.c.CallIn(p, 0, func(context.Context) error { return start(p, io.Discard, k.c.Output(p), ConfigFlags()) })
}
