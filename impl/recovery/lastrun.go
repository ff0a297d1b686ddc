package recovery

import (
	"errors"
	"path"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/quorumstate"
)

// This file adds to a copy what a start of its node would know: the vote, the floor, and where the log ended.

// readLastRun sets r.last if the copy is a node's directory, or the log directory in one.
func (r *replica) readLastRun(fsys fs.FS) {
	if r.backup || path.Base(r.logDir) != metadata.LogDir {
		return
	}
	if r.last, r.lastErr = lastrun.Read(fsys, path.Dir(r.logDir)); r.lastErr != nil {
		r.damaged("%v", r.lastErr)
	}
}

// readElection sets the election state. It reads no file if r.last has it, since a second read could fail.
func (r *replica) readElection(fsys fs.FS) {
	name := path.Join(r.logDir, quorumstate.FileName)
	isExpected := r.claimed.end > 0 || len(r.runs) > 0
	if last := r.last; last != nil {
		r.setElection(last.Election)
		hasStarted := last.HasRun() && last.Incarnation > 0
		if problem := last.FileProblem(); problem != nil && (isExpected || hasStarted || last.File != nil) {
			r.damaged("%v", problem)
		}
	} else {
		content, err := fs.ReadFile(fsys, name)
		if err == nil {
			err = r.setElection(content)
		}
		if err != nil && (isExpected || !errors.Is(err, fs.ErrNotExist)) {
			r.damaged("%v", fs.About("read", name, err))
		}
	}
	if r.hasFloor() {
		r.damaged("%s has a floor: the node has lost records of epoch %d or before, and has not fetched them again", name, r.floor().Epoch)
	}
}

func (r *replica) setElection(content []byte) (err error) {
	r.election, _, err = quorumstate.Decode(content)
	r.hasElection = err == nil
	return err
}

func (r *replica) floor() core.Position {
	return core.Position{End: core.Offset(r.election.Floor.End), Epoch: core.Epoch(r.election.Floor.Epoch)}
}

func (r *replica) hasFloor() bool { return r.floor() != core.Position{} }

// mayHaveLostFloor reports whether the election state is lost, and there are signs of a repair that may have put a floor in it.
func (r *replica) mayHaveLostFloor() bool { return !r.hasElection && (r.barred || len(r.aside) > 0) }

// boundEnd raises r.claimed to what the small files record of the log's end, and sets r.lostEnd if the log may have been longer.
func (r *replica) boundEnd() {
	floor := r.floor()
	r.claimed.epoch = max(r.claimed.epoch, int32(floor.Epoch))
	if floor.End != core.Beyond {
		r.claimed.end = max(r.claimed.end, int64(floor.End))
	}
	switch last := r.last; {
	case last == nil || !last.HasRun():
	case last.Stopped != nil:
		r.claimed.end = max(r.claimed.end, last.Stopped.Offset)
		r.claimed.epoch = max(r.claimed.epoch, last.Stopped.Epoch)
	case last.IsFirstStart() || last.Marks.Foreign: // Kafka stores no bound on its log
		r.lostEnd = r.damagedTail || last.LacksRecoveryPoint(r.claimed.end)
	default:
		_, known := r.formerEnd(last.Marks.Epochs)
		r.lostEnd = !known
	}
	r.lostEnd = r.lostEnd || floor.End == core.Beyond || r.mayHaveLostFloor()
}

// formerEnd returns where the node's log ended, if that is known. After a crash, it is the last intact batch if a start would take
// that for the end too. epochs is the content of leader-epoch-checkpoint if the batches confirm it, and otherwise nil.
func (r *replica) formerEnd(epochs []log.EpochStart) (end position, known bool) {
	marks := &r.last.Marks
	last := r.lastIntact()
	if stopped := r.last.Stopped; stopped != nil {
		return position{end: stopped.Offset, epoch: stopped.Epoch}, true
	}
	reached := max(r.traced, r.committed, marks.Start)
	if !marks.Foreign {
		reached = max(reached, marks.Point)
		if n := len(epochs); n > 0 && marks.Point >= 0 && epochs[n-1].StartOffset > max(marks.Start, 0) {
			reached = max(reached, epochs[n-1].StartOffset+1)
		}
	}
	// If only a snapshot reaches that far, the log may have continued beyond it.
	segmentsReach := len(r.segments) > 0 && r.segmentsEnd >= reached && !r.damagedTail
	return last, last.end == reached && segmentsReach && !r.last.LacksRecoveryPoint(last.end)
}
