package replicated

import (
	"errors"
	"fmt"
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
)

// Invariant: a node serves, changes or replaces only a state that is empty, or that itself says it is this cluster's.
// spec/designs/storage specifies the rules.
//
// The storage of a DiskMachine says so by its label (label.go):
//
//	the storage is               founder    new joiner   Config.Restore              restart
//	empty                        imported   filled       filled                      filled
//	data without a label         imported   refused      refused, but see below      refused
//	this cluster's               -          filled       -                           resumed, or filled if in doubt
//	another cluster's            imported   refused      kept if it is the source's  refused
//
// A new Dir refuses any index above 0, except a survivor's (checkMachine). A backup of 0.12 may lack the first state,
// so a restore keeps unlabelled data if it has nothing to replace them with.
//
// A machine in memory has no label, and outlives no process. Each start replaces its state (firststate.go), so only a
// first join can lose data that the user meant to keep.

// storageUse is what a node may do with the storage of a DiskMachine.
type storageUse int

const (
	// storageToFill is to be replaced by the cluster's state. If the log has no first state, it is that state.
	storageToFill storageUse = iota
	// storageUnused is empty and has no label of this cluster. It is filled too, but cannot complete a creation.
	storageUnused
	// storageWhole has a state of the cluster, from which the node resumes.
	storageWhole
	// storageLoaded has data that the cluster may lack. It is kept, or the node stops.
	storageLoaded
)

// storage is the admitted storage of a DiskMachine. Once the replica runs, it belongs to the machine's goroutine.
type storage struct {
	use storageUse
	// found and noted are the label and the note before the start.
	found label
	noted note
	// origin is a part of each label that this node writes.
	origin origin
}

var (
	errHasData = errors.New("Config.Machine is not empty, and the cluster's state would replace its data: " +
		"use an empty machine, or create a new cluster at this node, with only Config.Bootstrap and a new Config.Dir")
	errTorn = errors.New("Config.Machine is not empty, and a Restore was interrupted, which may have left these data: " +
		"delete the machine's storage, unless you have put other data there")
	errLostImport = errors.New("the creation of this cluster was interrupted, and Config.Machine has other storage now: " +
		"mount the first, or create the cluster in a new Config.Dir")
)

// admit decides whether the node may use its machine. from is the source of an unfinished restore. It writes only to a
// directory of an earlier release, and to its storage.
func (n *Node) admit(cfg *Config, d *directory, from source) (err error) {
	if !n.machine.OnDisk() {
		return n.admitMemory(cfg, d)
	}
	s := &n.storage
	*s = storage{noted: noteDue}
	if !d.isNew {
		if s.noted, err = n.upgradeNote(d); err != nil {
			return err
		}
	}
	if s.found, err = n.readLabel(s.noted); err != nil {
		return err
	}

	index, isEmpty := n.machine.Index(), n.beginning.isEmpty
	switch isFounder := d.isNew && !d.joining && from.dir == ""; {
	case isFounder && !isEmpty && s.found.phase == phaseFilling:
		return errTorn
	case isFounder:
		s.use = storageWhole
	case s.found.cluster == n.cfg.ClusterID:
		s.use, s.origin = useAt(index), s.found.origin
		if s.noted == noteWhole && s.found.phase != phaseFilling {
			s.use = storageWhole
		}
	case isEmpty && (d.joining || from.dir != ""):
		s.use = storageToFill
	case isEmpty:
		s.use = storageUnused
	case s.found.isOf(n.cfg.ClusterID, index): // the user has abandoned a restore from this node
		s.use = useAt(index)
	case from.dir != "":
		return n.admitSurvivor(from)
	default:
		return n.refusal()
	}
	return nil
}

// admitMemory refuses data at a node that has not finished its first join, unless a failed Open has put them there.
func (n *Node) admitMemory(cfg *Config, d *directory) (err error) {
	n.beginning.isEmpty, err = n.machine.IsEmpty()
	switch {
	case err != nil || n.beginning.isEmpty || !d.joining:
		return err
	case d.isNew:
		return errHasData
	}
	if failed, ok := failedJoins.Load(n.replayKey()); ok && cfg.hasMachineOf(failed.(*Config)) {
		return nil
	}
	text, err := fs.ReadFile(fileSystem(&n.cfg), path.Join(n.cfg.Dir, joiningFile))
	if err == nil && string(text) == neverCaughtUp {
		return errHasData
	}
	return err
}

// useAt returns the use of a storage with this cluster's data. Without a command, it may be the rest of a Restore.
func useAt(index int64) storageUse {
	if index > 0 {
		return storageWhole
	}
	return storageToFill
}

// admitSurvivor decides on a storage with data that a restore finds. Before the log is copied, its end is not known, so
// the decision is repeated afterwards.
func (n *Node) admitSurvivor(from source) error {
	s, index := &n.storage, n.machine.Index()
	ids, isUnlabelled, err := n.describeSource(from.dir)
	if err != nil {
		return err
	}
	former := s.found.origin
	hasSameLog := former.directory == ids.Directory.String() && (from.end == 0 || from.end == former.end)
	switch {
	case s.found.isOf(ids.ClusterID, index), isUnlabelled && index > 0:
		s.use, s.origin = useAt(index), origin{ids.ClusterID, index, ids.Directory.String(), from.end}
	case hasSameLog:
		s.use, s.origin = useAt(index), former
	case index == 0 && s.found.cluster == "" && s.noted != noteFilling:
		s.use = storageLoaded
	case ids.ClusterID == "" && index > 0:
		return fmt.Errorf("%s has lost its ids, so Config.Machine cannot be compared with it: "+
			"if that is the same node's storage, delete the file %s there", from.dir, noteFile)
	default:
		return n.refusal()
	}
	if from.end == 0 {
		return nil
	}
	return from.check(index)
}

// describeSource returns the ids in a restore's source, which are zero if it has lost them. isUnlabelled is set for a
// node's directory that an earlier release has used last.
func (n *Node) describeSource(dir string) (ids metaprops.Properties, isUnlabelled bool, err error) {
	fsys := fileSystem(&n.cfg)
	logFiles, err := listDir(fsys, path.Join(dir, metadata.LogDir))
	if err != nil || len(logFiles) == 0 { // the source is gone since the restore has begun
		return ids, false, err
	}
	if ids, err = readIDs(fsys, dir); fs.IsInconclusive(err) {
		return ids, false, err
	}
	noted, err := readNote(fsys, dir)
	isBackup := errors.Is((&node.Config{FS: fsys, Dir: dir}).CheckDisk(), node.ErrBackup)
	return ids, !isBackup && !noted.isMarked(), err
}

// readIDs reads the ids of a directory on which no node starts, so that none repairs their file.
func readIDs(fsys fs.FS, dir string) (metaprops.Properties, error) {
	second, err := metaprops.Replacement(fsys, dir, func(string) bool { return true })
	switch {
	case err != nil:
		return metaprops.Properties{}, err
	case second != nil:
		return metaprops.Decode(second)
	}
	return metaprops.Read(fsys, dir)
}

// refusal explains why a storage with data is not this cluster's.
func (n *Node) refusal() error {
	switch s := n.storage; {
	case s.found.cluster != "" && s.noted == noteFilling:
		return fmt.Errorf("the storage of Config.Machine belongs to cluster %s: %w", s.found.cluster, errTorn)
	case s.found.cluster != "":
		return fmt.Errorf("the storage of Config.Machine belongs to cluster %s, and not to this node's: "+
			"mount this node's storage, or use an empty machine", s.found.cluster)
	case s.noted == noteFilling:
		return errTorn
	case n.machine.Index() > 0:
		return fmt.Errorf("the storage of Config.Machine has commands, but no label of this cluster: mount this node's "+
			"storage, or use an empty machine. If it is a copy from before the upgrade, delete the file %s "+
			"in the directory that it belongs to", noteFile)
	}
	return errHasData
}

// readLabel also asks whether a machine at index 0 is empty. If data have come or gone behind the node, the label does
// not count. A Restore changes that too, and may bring the label with which the cluster began.
func (n *Node) readLabel(noted note) (label, error) {
	text, err := n.machine.Label()
	if err != nil {
		return label{}, err
	}
	if n.beginning.isEmpty, err = n.isStorageEmpty(); err != nil {
		return label{}, err
	}
	found := parseLabel(text)
	mayDiffer := n.machine.Index() > 0 || found.phase == phaseFilling || noted == noteFilling
	if !mayDiffer && found.phase != phaseOf(n.beginning.isEmpty) {
		return label{}, nil
	}
	return found, nil
}

// isStorageEmpty is false for storage with an index, even if its commands have deleted all data.
func (n *Node) isStorageEmpty() (bool, error) {
	if n.machine.Index() > 0 {
		return false, nil
	}
	return n.machine.IsEmpty()
}
