package recovery

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"

	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file names and reads the files that a repair sets aside. Until the node has fetched its records again, they may hold
// the last copy of some.

// asideFile is a segment, the tail of a segment, or a snapshot that a repair has taken out of the log.
type asideFile struct {
	original string
	// A tail began at byte from of its segment, where the log had reached offset. Each is -1 if the name lacks it.
	from, offset int64
	// run is the node's last incarnation before the repair, or 0. The log changes only while the node runs, so the files of one
	// run are parts of one log, even if the repair was interrupted. A later repair does not overwrite them.
	run int64
}

var asideName = regexp.MustCompile(`^(.+?)(?:\.from-(\d+))?(?:\.offset-(\d+))?(?:\.run-(\d+))?` +
	regexp.QuoteMeta(lastrun.AsideSuffix) + `$`)

func (f asideFile) name() string {
	name := f.original
	if f.from >= 0 {
		name += fmt.Sprint(".from-", f.from)
	}
	if f.offset >= 0 {
		name += fmt.Sprint(".offset-", f.offset)
	}
	if f.run > 0 {
		name += fmt.Sprint(".run-", f.run)
	}
	return name + lastrun.AsideSuffix
}

// asideFiles returns those files of a log directory that were set aside.
func asideFiles(names []string) (files []asideFile) {
	number := func(digits string) int64 {
		n, _ := strconv.ParseInt(cmp.Or(digits, "-1"), 10, 64)
		return n
	}
	for _, name := range names {
		if m := asideName.FindStringSubmatch(name); m != nil {
			files = append(files, asideFile{original: m[1], from: number(m[2]), offset: number(m[3]), run: max(0, number(m[4]))})
		}
	}
	return files
}

// readAside fills r.cutOff. The logs of different runs may have diverged, so they are kept apart, and joined like
// the copies of different nodes.
func (r *replica) readAside(files []asideFile) error {
	parts := map[int64]*replica{}
	var cuts []log.EpochStart // the epoch there may be the very damage
	for _, f := range files {
		cuts = append(cuts, log.EpochStart{Epoch: -1, StartOffset: f.offset})
		part := parts[f.run]
		if part == nil {
			part = &replica{fsys: r.fsys, election: r.election, zero: r.zero, sizes: map[int64]int64{}}
			parts[f.run], r.cutOff = part, append(r.cutOff, part)
		}
		var err error
		name := path.Join(r.logDir, f.name())
		if id, ok := snapshot.ParseFileName(f.original); ok {
			err = part.readSnapshot(name, id)
		} else if first, ok, failed := r.firstOffset(f); failed != nil {
			return failed
		} else if ok {
			err = part.readSegment(name, first)
		} else {
			r.notes = append(r.notes, name+" is not used, since its first offset is unknown")
		}
		if err := part.note(err); err != nil {
			return err
		}
	}
	for _, part := range r.cutOff {
		part.checkEpochs(cuts)
		if part.claimed.compare(r.claimed) > 0 { // otherwise the log or its floor has superseded the part
			r.claim(part.claimed)
		}
	}
	return nil
}

// firstOffset returns the offset at which the batches of a file begin. The first batch cannot tell that: its offset is outside
// its checksum, and may be the very damage at which the log was cut.
func (r *replica) firstOffset(f asideFile) (offset int64, known bool, err error) {
	switch {
	case f.offset >= 0:
		return f.offset, true, nil
	case f.from <= 0:
		offset, known = segmentBase(f.original)
		return offset, known, nil
	}
	// An earlier release named only the byte.
	for _, run := range r.runs {
		for _, entry := range run {
			hasByteBefore := entry.at < f.from && f.from <= entry.at+int64(entry.size)
			if !hasByteBefore || path.Base(entry.segment.name) != f.original {
				continue
			}
			batches, err := entry.parts(func(_, _ int64) bool { return true })
			if i := slices.IndexFunc(batches, func(b batch) bool { return b.at+int64(b.size) == f.from }); i >= 0 {
				return batches[i].end, true, err
			}
			return 0, false, err
		}
	}
	return 0, false, nil
}
