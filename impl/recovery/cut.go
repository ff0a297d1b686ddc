package recovery

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
)

// This file gives up the records that cannot be patched: the action LoseRecords of the specification. A node that has lost its
// vote takes LoseDisk instead, and returns as another replica.

// remaining returns the part of the node's log before the damage, or an empty log.
func (h *healer) remaining() *history {
	rest := h.own.join([]*replica{h.own}).startingAt(h.last.Marks.Start)
	if !h.canLoad(rest.latest()) {
		return &history{zero: h.own.zero}
	}
	return rest
}

// floor returns the floor that the node must store before it cuts its log.
func (h *healer) floor() core.Position {
	floor, end := h.own.floor(), h.end.core()
	return core.LoseRecords(core.Epoch(h.own.epoch()), floor, end, h.knowsEnd)
}

// cut stores the floor, and only then cuts the log.
func (h *healer) cut() error {
	rest, floor := h.remaining(), h.floor()
	if !h.canLoad(rest.latest()) && h.Rewinding != nil {
		if err := h.Rewinding(h.logStart()); err != nil {
			return err
		}
	}
	if h.lostVote != nil {
		return h.becomeAnotherReplica(rest)
	}
	election := h.own.election
	if election.Epoch < int32(floor.Epoch) { // quorum-state was older than the log
		election = noVote(int32(floor.Epoch))
	}
	election.Floor = quorumstate.Floor{End: int64(floor.End), Epoch: int32(floor.Epoch)}
	if err := h.replaceLog(rest, lastrun.Reencode(h.last.Election, election)); err != nil {
		return err
	}
	h.log.Warn("cut the log at the damage, and will fetch the rest", "log", rest.String())
	return nil
}

// checkMayRejoin returns an error unless a node that has lost its vote can return under a new directory id.
func (h *healer) checkMayRejoin() error {
	switch {
	case slices.ContainsFunc(h.cfg.Voters, func(v node.Voter) bool { return v.ID == h.cfg.ID }):
		return errors.New("a static voter cannot get its vote back, and could vote twice")
	case h.cfg.Properties == "":
		return fmt.Errorf("the node needs a new directory id, but has no %s", metaprops.FileName)
	}
	return nil
}

// becomeAnotherReplica gives the directory a new id, which no voter set has. Its log may stay, like that of any observer.
// Until the new election state is stored, an interrupted attempt still shows the loss of the vote.
func (h *healer) becomeAnotherReplica(rest *history) error {
	fsys, dir := h.dir.fsys, h.dir.path
	meta, err := metaprops.Read(fsys, dir)
	if err != nil {
		return err
	}
	former := meta.Directory
	if h.Replacing != nil {
		if err := h.Replacing(core.DirectoryID(former)); err != nil {
			return err
		}
	}
	// The second copy must never bring the former id back.
	if err := fsys.Remove(h.dir.join(metaprops.CopyName)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := fsys.SyncDir(dir); err != nil {
		return err
	}
	meta.Directory = metaprops.NewDirectoryID()
	if err := metaprops.Write(fsys, dir, meta); err != nil {
		return err
	}
	election, err := quorumstate.Encode(noVote(h.own.epoch()), 0, nil)
	if err != nil {
		return err
	}
	h.knowsEnd, h.end = true, rest.end()
	if err := h.replaceLog(rest, election); err != nil {
		return err
	}
	h.log.Warn("the node has lost its vote, and continues with a new directory id",
		"former", former.String(), "directory", meta.Directory.String(), "log", rest.String())
	return nil
}

// replaceLog stores an election state, and then makes the log directory hold a history. If that is interrupted, the next
// repair knows as much about the log's former end as this one.
func (h *healer) replaceLog(to *history, election []byte) error {
	fsys := h.dir.fsys
	if err := fs.MkdirAll(fsys, h.dir.join(metadata.LogDir)); err != nil {
		return err
	}
	state := smallfile.State{Incarnation: h.last.Incarnation, Election: election, Repaired: true}
	if h.knowsEnd {
		state.Stopped = &smallfile.LogEnd{Offset: h.end.end, Epoch: h.end.epoch}
	}
	if err := h.dir.beginIncarnations(); err != nil {
		return err
	}
	if err := h.flushSegments(); err != nil { // after a kill, their ends may be only in the cache
		return err
	}
	if err := smallfile.Replace(fsys, h.dir.join(smallfile.StateFile), state.Encode()); err != nil {
		return err
	}
	if _, err := smallfile.Restore(fsys, h.last.ElectionFile(), election); err != nil {
		return err
	}
	stored, _, _ := quorumstate.Decode(election)
	if err := barEarlierRepair(fsys, h.dir.join(metadata.LogDir), stored); err != nil {
		return err
	}
	if err := h.rewrite(to); err != nil {
		return err
	}
	state.Stopped = &smallfile.LogEnd{Offset: to.end().end, Epoch: to.end().epoch}
	return smallfile.Replace(fsys, h.dir.join(smallfile.StateFile), state.Encode())
}

// barEarlierRepair keeps release f2d244ae from starting while there is a floor. It would take such a quorum-state for damage,
// and replace it. But it stops if it cannot read its own second copy, as when a directory has that name.
func barEarlierRepair(fsys fs.FS, logDir string, e quorumstate.Election) error {
	if e.Floor == (quorumstate.Floor{}) {
		return nil
	}
	name := path.Join(logDir, smallfile.StateFile)
	if err := fsys.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return fsys.Mkdir(name)
}
