package driver

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
)

// The voters of a static quorum are only in its configuration, where an edit could create a majority that lacks committed
// records. The quorum-state file lists the voters of the last run, so a start can compare the two.

// VotersError reports that the configured voters of a static quorum differ from those in the directory.
// Nothing was changed.
type VotersError struct {
	// File lists the previous voters.
	File string
	// Disk are the previous voters and Configured the new ones, in ascending order.
	Disk, Configured []core.ReplicaID
}

// Unsafe reports whether a majority of the configured voters may lack records that the previous voters
// committed. Two sets that differ by one voter always have a member in common.
func (e *VotersError) Unsafe() bool {
	return len(e.Configured) == 0 || len(without(e.Disk, e.Configured))+len(without(e.Configured, e.Disk)) > 1
}

func (e *VotersError) Error() string {
	if len(e.Configured) == 0 {
		return fmt.Sprintf("%s: the directory belongs to a static quorum with voters %s, but no voters are configured: "+
			"configure them, or no leader can be elected", e.File, IDs(e.Disk))
	}
	if !e.Unsafe() {
		return fmt.Sprintf("%s: the voters were %s, and are configured as %s", e.File, IDs(e.Disk), IDs(e.Configured))
	}
	return fmt.Sprintf("%s: the voters were %s, and are configured as %s: "+
		"a majority of the new voters may lack committed records, which would be lost",
		e.File, IDs(e.Disk), IDs(e.Configured))
}

// IDs formats a list of replica ids for messages.
func IDs(ids []core.ReplicaID) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = strconv.Itoa(int(id))
	}
	return "[" + strings.Join(words, ", ") + "]"
}

func without(a, b []core.ReplicaID) (left []core.ReplicaID) {
	for _, id := range a {
		if !slices.Contains(b, id) {
			left = append(left, id)
		}
	}
	return left
}

// CheckVoters compares the configured static voters with the voters recorded in a log directory, without changing
// anything. It returns a [*VotersError] if they differ and the replica is in either set. An observer is exempt
// because it does not vote.
func CheckVoters(fsys fs.FS, dir string, id core.ReplicaID, configured []core.ReplicaID) error {
	name := path.Join(dir, quorumstate.FileName)
	disk, err := quorumstate.Voters(fsys, name)
	if err != nil || len(disk) == 0 {
		return err
	}
	e := &VotersError{File: name, Configured: slices.Sorted(slices.Values(configured))}
	for _, id := range disk {
		e.Disk = append(e.Disk, core.ReplicaID(id))
	}
	slices.Sort(e.Disk)
	isObserver := !slices.Contains(e.Disk, id) && !slices.Contains(configured, id)
	if isObserver || slices.Equal(e.Disk, e.Configured) {
		return nil
	}
	for _, dynamic := range []func(fs.FS, string) (bool, error){IsDynamic, hasVoterSets} {
		if is, err := dynamic(fsys, dir); is || err != nil {
			return err // the file may predate the switch to a dynamic quorum
		}
	}
	return e
}

// IsDynamic reports whether the quorum-state file or a checkpoint in the directory shows a dynamic quorum. It
// changes nothing.
func IsDynamic(fsys fs.FS, dir string) (bool, error) {
	if b, err := fs.ReadFile(fsys, path.Join(dir, quorumstate.FileName)); err == nil {
		const dynamicVersion = 1 // of the file's format
		if _, version, err := quorumstate.Decode(b); err != nil || version == dynamicVersion {
			return err == nil, err
		}
	} else if fs.IsInconclusive(err) {
		return false, err
	}
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	for _, name := range names {
		if id, ok := snapshot.ParseFileName(name); ok {
			r, err := snapshot.Open(fsys, dir, id)
			if err != nil {
				return false, err
			}
			voters := r.Voters()
			if err := r.Close(); err != nil || voters != nil {
				return voters != nil, err
			}
		}
	}
	return false, err
}

// errRead aborts opening a log before anything is changed.
var errRead = errors.New("only read")

// hasVoterSets reports whether a log has voter sets.
func hasVoterSets(fsys fs.FS, dir string) (is bool, err error) {
	_, _, err = log.OpenChecked(fsys, dir, log.Config{}, func(l *log.Log) error {
		is = len(l.VoterSets()) > 0
		return errRead
	})
	if errors.Is(err, errRead) {
		err = nil
	}
	return is, err
}
