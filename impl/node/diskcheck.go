package node

import (
	"errors"
	"fmt"
	"path"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
)

// This file compares a directory with the configuration before anything is written. See docs/recovery.md.

// VotersError reports that the configured voters of a static quorum may lack committed records.
type VotersError = driver.VotersError

// OwnerError reports that a directory belongs to another node.
type OwnerError struct {
	// File is the file that identifies the directory's owner.
	File string
	// What is the key that differs from the configuration: node.id, cluster.id or directory.id.
	What, Disk, Configured string
}

func (e *OwnerError) Error() string {
	return fmt.Sprintf("%s has %s %s, and the configuration has %s: the directory belongs to another node", e.File, e.What, e.Disk, e.Configured)
}

// CheckDisk compares Dir with the rest of the configuration, and changes nothing. Start does so first.
// It returns a [*VotersError], an [*OwnerError], [ErrBackup], or an error from reading a file.
func (c *Config) CheckDisk() error {
	err := c.checkDisk()
	var voters *VotersError
	if errors.As(err, &voters) && !voters.Unsafe() {
		return nil
	}
	return err
}

func (c *Config) checkDisk() error {
	fsys := c.System().FS
	if err := checkNotBackup(fsys, c.Dir); err != nil {
		return err
	}
	if p, err := metaprops.Read(fsys, c.Dir); err == nil {
		e := &OwnerError{File: path.Join(c.Dir, metaprops.FileName)}
		switch own := core.DirectoryID(p.Directory); {
		case p.NodeID != metaprops.NoNode && p.NodeID != int32(c.ID):
			e.What, e.Disk, e.Configured = "node.id", fmt.Sprint(p.NodeID), fmt.Sprint(c.ID)
		case p.ClusterID != "" && c.ClusterID != "" && p.ClusterID != c.ClusterID:
			e.What, e.Disk, e.Configured = "cluster.id", p.ClusterID, c.ClusterID
		case own != core.DirectoryID{} && c.Directory != core.DirectoryID{} && own != c.Directory:
			e.What, e.Disk, e.Configured = "directory.id", own.String(), c.Directory.String()
		}
		if e.What != "" {
			return e
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return driver.CheckVoters(fsys, path.Join(c.Dir, logDir), c.ID, c.voterIDs())
}

func (c *Config) voterIDs() (ids []core.ReplicaID) {
	for _, v := range c.Voters {
		ids = append(ids, v.ID)
	}
	return ids
}

// validateDisk is CheckDisk, and warns about differences that are allowed but may be mistakes.
func (n *Node) validateDisk() error {
	err := n.cfg.checkDisk()
	var voters *VotersError
	if errors.As(err, &voters) && !voters.Unsafe() {
		n.group.Log().Warn("the static voter set has changed by one voter: before the next change, all voters must run with the new set and catch up",
			"node", int(n.cfg.ID), "file", voters.File, "before", driver.IDs(voters.Disk), "voters", driver.IDs(voters.Configured))
		return nil
	}
	return err
}

// warnAboutLog warns if the log overrides the configured voters, or if a voter's log is empty.
func (n *Node) warnAboutLog() {
	set, own := n.loop.State().VoterSet, int(n.cfg.ID)
	if len(n.cfg.Voters) > 0 && set.Dynamic() {
		var ids []core.ReplicaID
		for _, v := range set.Voters {
			ids = append(ids, v.Key.ID)
		}
		n.group.Log().Warn("the voter set comes from the log, so the configured voters (controller.quorum.voters) have no effect",
			"node", own, "voters", driver.IDs(ids), "configured", driver.IDs(n.cfg.voterIDs()))
	}
	_, isVoter := set.Find(n.cfg.ID)
	if !isVoter || n.storage.Disk().LogEnd > 0 || len(set.Voters) < 2 || n.hasFloor() {
		return
	}
	n.group.Log().Warn("this voter starts with an empty log, which is normal in a new quorum: "+
		"if the quorum has records, keep a voter with them running, because a majority of empty voters that hears of none elects a leader without them",
		"node", own, "dir", n.logDir(), "voters", len(set.Voters))
}

// withRemedy adds recovery advice to an error about a damaged segment or snapshot.
func withRemedy(err error) error {
	if !isCorrupt(err) {
		return err
	}
	return fmt.Errorf("%w. Nothing was discarded. Keep a copy of the directory, then repair it, or replace the disk while a majority is healthy (docs/recovery.md). "+
		"Do not put an older copy of the file or of the directory in its place", err)
}
