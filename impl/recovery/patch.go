package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file restores a log whose end is known, with batches and snapshots of the peers. The log then has the same records as
// before, and the specification takes no step. Otherwise it cuts the log, which is the action LoseRecords. A node that has lost its
// vote takes LoseDisk instead, and returns as another replica.
//
// Each download is a directory in the format of a log, so it is validated and joined like any other copy.

// fetchedPrefix begins the names of those directories.
const fetchedPrefix = metadata.LogDir + ".fetched"

// peerError is an error of a peer, as opposed to one of this node's disk.
type peerError struct{ error }

// proven returns the log that the node had, if its own data and what was fetched prove that and its machine can use it.
func (h *healer) proven() *history {
	all := slices.Concat([]*replica{h.own}, h.fetched, h.cutOffParts())
	h.dir.check(align(all)) // after a failure, the directory stays unchanged, and the repair starts again
	if whole := h.own.proven(all); whole != nil && h.canLoad(whole.latest()) {
		return whole
	}
	return nil
}

// mayPatch reports whether copies of the damaged parts would let the node continue as the replica that it was.
func (h *healer) mayPatch() bool { return h.own.knowsEnd && h.lostVote == nil }

// patch writes a result of proven.
func (h *healer) patch(whole *history) error {
	h.own.replaceLog(h.dir, whole, h.own.last.Election)
	source := "its own files"
	if len(h.fetched) > 0 {
		source += " and its peers'"
	}
	if err := h.announce("repaired the log", "using", source, "log", whole.String()); err != nil {
		return err
	}
	h.log.Info("the node has recovered", "cause", node.CauseDamage)
	return nil
}

// fetchMissing fetches what the node lacks, and returns the result of proven. It prefers the node's own snapshot to a peer's.
// It takes none from the peers if one can lead: after a cut, FetchSnapshot does that while the node runs.
func (h *healer) fetchMissing(ctx context.Context, s *survey) (whole *history, err error) {
	if !h.mayPatch() {
		return nil, nil
	}
	if n := len(h.own.snapshots); n > 0 {
		whole, err = h.fetchAfter(ctx, s, h.own.snapshots[n-1].ID(), nil)
	} else if h.canLoad(nil) {
		whole, err = h.fetchAfter(ctx, s, snapshot.ID{}, nil)
	}
	if slices.ContainsFunc(s.answers, func(a *answer) bool { return !a.fetchOnly && h.canRefill(a) }) {
		return whole, err
	}
	for _, a := range s.answers {
		for _, id := range slices.Backward(a.Snapshots) {
			// A machine on disk has no results below the former start of its log.
			isUsable := id.End <= h.own.end.end && (h.CanLoad == nil || id.End >= h.logStart())
			if whole == nil && err == nil && isUsable {
				whole, err = h.fetchAfter(ctx, s, id, a)
			}
		}
	}
	return whole, err
}

// fetchAfter fetches a snapshot from its owner, unless that is nil, and the missing batches after it from one peer after another.
func (h *healer) fetchAfter(ctx context.Context, s *survey, id snapshot.ID, owner *answer) (*history, error) {
	if !h.peersCover(s, id.End) {
		return nil, nil
	}
	if err := h.discardFetched(); err != nil {
		return nil, err
	}
	for _, a := range s.answers {
		err := h.download(ctx, a, id, a == owner)
		if errors.As(err, new(peerError)) {
			s.fail(a.addr, err)
		} else if err != nil {
			return nil, err
		}
		if whole := h.proven(); whole != nil {
			return whole, nil
		}
	}
	return nil, nil
}

// peersCover reports whether the node or a peer has a record at each offset from one on, up to the node's end.
func (h *healer) peersCover(s *survey, from int64) bool {
	all := slices.Clone(h.spans)
	for _, a := range s.answers {
		all = append(all, a.Spans...)
	}
	for _, part := range h.cutOffParts() {
		all = append(all, spansOf(part.runs)...)
	}
	slices.SortFunc(all, func(a, b copies.Span) int { return cmp.Compare(a.Base, b.Base) })
	for _, span := range all {
		if span.Base <= from {
			from = max(from, span.End)
		}
	}
	return from >= h.own.end.end
}

// download fetches the batches after a snapshot that a peer has and the node lacks, and perhaps the snapshot.
func (h *healer) download(ctx context.Context, a *answer, id snapshot.ID, withSnapshot bool) error {
	d := directoryOf(h.cfg).mkdir(fmt.Sprint(fetchedPrefix, len(h.fetched), stray))
	if withSnapshot {
		d.do(func() error { return h.downloadSnapshot(ctx, a, d.path, id) })
	}
	for _, wanted := range missing(a.Spans, h.spans, id.End) {
		wanted.End = min(wanted.End, h.own.end.end)
		d.do(func() error { return h.downloadBatches(ctx, a, d.path, wanted) })
	}
	r, err := readReplica(d.fsys, d.path, h.cfg.Log) // what has arrived before a failure is of use too
	if err == nil {
		h.fetched = append(h.fetched, r)
	}
	return cmp.Or(d.err(), err)
}

// missing returns the ranges from an offset on in which a peer has records that differ from the node's intact ones. Each is
// one record longer at both ends, since only an overlap shows that two parts belong to one log.
func missing(theirs, own []copies.Span, from int64) (ranges []copies.Span) {
	add := func(base, end int64) {
		base = max(base, from)
		if base >= end {
			return
		}
		if epochAt(theirs, base-1) >= 0 {
			base--
		}
		if epochAt(theirs, end) >= 0 {
			end++
		}
		if last := len(ranges) - 1; last >= 0 && ranges[last].End >= base {
			ranges[last].End = end
		} else {
			ranges = append(ranges, copies.Span{Base: base, End: end})
		}
	}
	for _, span := range theirs {
		next := span.Base
		for _, have := range own {
			if have.Epoch == span.Epoch && have.End > next && have.Base < span.End {
				add(next, have.Base)
				next = have.End
			}
		}
		add(next, span.End)
	}
	return ranges
}

// epochAt returns the epoch of the span that holds an offset, or -1.
func epochAt(spans []copies.Span, offset int64) int32 {
	if i := slices.IndexFunc(spans, func(s copies.Span) bool { return s.Base <= offset && offset < s.End }); i >= 0 {
		return spans[i].Epoch
	}
	return -1
}

// downloadSnapshot receives and checks a snapshot as a follower does.
func (h *healer) downloadSnapshot(ctx context.Context, a *answer, dir string, id snapshot.ID) error {
	part, err := snapshot.Receive(h.dir.fsys, dir, id, int32(a.Key.ID))
	if err != nil {
		return err
	}
	defer part.Close()
	for more := true; more; {
		chunk, err := a.remote.Chunk(ctx, id, part.Size())
		if err != nil {
			return peerError{err}
		}
		if err := part.Append(part.Size(), chunk); err != nil {
			return err
		}
		more = len(chunk) == copies.ChunkBytes
	}
	if part.Size() >= copies.ChunkBytes {
		if err := a.checkSameFiles(ctx); err != nil {
			return peerError{err}
		}
	}
	if err = part.Freeze(); errors.As(err, new(*snapshot.CorruptError)) {
		return peerError{err}
	}
	return err
}

// checkSameFiles returns an error if the peer may have replaced a snapshot's file since its answer. Chunks of two files with one id
// can pass every checksum.
func (a *answer) checkSameFiles(ctx context.Context) error {
	if a.Rewrites == 0 {
		return nil
	}
	now, err := a.remote.Report(ctx)
	if err == nil && (now.Rewrites != a.Rewrites || now.Rewrites%2 != 0) {
		return errors.New("it has rewritten a snapshot meanwhile")
	}
	return err
}

// downloadBatches writes the batches that hold a range of records to a segment. It checks each one's checksum and offset,
// and compares its epoch, which the checksum does not cover, with the peer's report.
func (h *healer) downloadBatches(ctx context.Context, a *answer, dir string, wanted copies.Span) error {
	var segment fs.File
	for next, size := wanted.Base, int64(0); next < wanted.End; {
		raw, err := a.remote.Batches(ctx, next)
		if err != nil {
			return peerError{err}
		}
		it, valid, base := log.NewBatches(raw), 0, next
		for next < wanted.End && it.Next() {
			b, reported := it.Batch(), epochAt(a.Spans, next)
			continues := b.Base == next || size == 0 && valid == 0 && b.Base < next && next < b.End
			if !continues || reported != b.Epoch {
				break
			}
			base, next, valid = min(base, b.Base), b.End, it.Pos()
		}
		if valid == 0 {
			return peerError{fmt.Errorf("it has sent no valid batch for offset %d", next)}
		}
		if segment == nil {
			if segment, err = h.dir.fsys.Create(path.Join(dir, segmentName(base))); err != nil {
				return err
			}
			defer segment.Close()
		}
		if _, err := segment.WriteAt(raw[:valid], size); err != nil {
			return err
		}
		size += int64(valid)
	}
	return nil
}

// discardFetched deletes the downloads, including those of an earlier process. It keeps those of h.cutOff.
func (h *healer) discardFetched() error {
	for _, r := range h.fetched {
		r.close()
	}
	h.fetched = nil
	d := directoryOf(h.cfg) // also after a failure
	stays := func(name string) bool {
		isInUse := len(h.cutOff) > 0 && strings.HasPrefix(name, cutOffPrefix)
		return isInUse || !strings.HasPrefix(name, fetchedPrefix)
	}
	d.remove(slices.DeleteFunc(d.list(), stays)...)
	return d.err()
}

// remaining returns the part of the node's log before the damage, or an empty log.
func (h *healer) remaining() *history {
	rest := h.own.remaining()
	if !h.canLoad(rest.latest()) {
		return &history{zero: h.own.zero}
	}
	return rest
}

// cut stores the floor, and only then cuts the log.
func (h *healer) cut() error {
	own, rest := h.own, h.remaining()
	if !h.canLoad(rest.latest()) && h.Rewinding != nil {
		h.dir.check(h.Rewinding(h.logStart()))
	}
	if h.lostVote != nil {
		return h.becomeAnotherReplica(rest)
	}
	own.replaceLog(h.dir, rest, lastrun.Reencode(own.last.Election, own.electionFor(0, own.bound())))
	return h.announce("cut the log at the damage, and will fetch the rest", "log", rest.String())
}

// announce logs a change of the directory, or returns why that has failed.
func (h *healer) announce(change string, details ...any) error {
	if h.dir.err() == nil {
		h.log.Warn(change, details...)
	}
	return h.dir.err()
}

// becomeAnotherReplica gives the directory a new id, which no voter set has. Its log may stay, like that of any observer.
// Until the new election state is stored, an interrupted attempt still shows the loss of the vote.
func (h *healer) becomeAnotherReplica(rest *history) error {
	d, meta, former := h.dir, h.own.meta, h.own.meta.Directory
	election, err := quorumstate.Encode(noVote(h.own.epoch()), 0, nil)
	d.check(err)
	if h.KeepsFormerIDs {
		meta.Other = withFormerID(meta)
	}
	d.remove(metaprops.CopyName) // it must never bring the former id back
	meta.Directory = metaprops.NewDirectoryID()
	d.put(metaprops.FileName, meta.Encode())
	h.own.knowsEnd, h.own.end = true, rest.end()
	h.own.replaceLog(d, rest, election)
	return h.announce("the node has lost its vote, and continues with a new directory id",
		"former", former.String(), "directory", meta.Directory.String(), "log", rest.String())
}
