package recovery

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file fetches the parts of the peers' logs that a damaged node lacks. Each download is a directory in the format of a
// log, so it is validated and joined like any other copy.

// fetchedPrefix begins the names of those directories.
const fetchedPrefix = metadata.LogDir + ".fetched"

// peerError is an error of a peer, as opposed to one of this node's disk.
type peerError struct{ error }

// round returns a log that may replace the node's, or nil. It fetches missing batches from one peer after another, and only
// then their snapshots.
func (h *healer) round(ctx context.Context, s *survey) (*choice, error) {
	if err := h.discardFetched(); err != nil {
		return nil, err
	}
	if c := h.choose(s); c != nil || !h.worthFetching(s) {
		return c, nil
	}
	for _, withSnapshot := range []bool{false, true} {
		for _, a := range s.answers {
			before := len(h.fetched)
			err := h.download(ctx, a, withSnapshot)
			if errors.As(err, new(peerError)) {
				s.failures, s.retry = append(s.failures, fmt.Sprintf("%s: %s", a.addr, brief(err))), true
			} else if err != nil {
				return nil, err
			}
			if len(h.fetched) == before {
				continue
			}
			if c := h.choose(s); c != nil {
				return c, nil
			}
		}
	}
	return nil, nil
}

// worthFetching reports whether any log that the node or a peer has had would be accepted.
func (h *healer) worthFetching(s *survey) bool {
	best := h.self.Least
	if len(s.answers) > 0 && s.answers[0].Least.Compare(best) > 0 {
		best = s.answers[0].Least
	}
	voters := h.voterKeys(h.own.lastVoters())
	// The node's voter set may be unknown or out of date, so its peers' logs may name voters that have all answered.
	return h.accepts(s, best, voters) || len(s.failures) == 0 || len(voters) == 0
}

// download fetches the batches that a peer has and the node lacks, after the peer's latest snapshot or the node's own.
func (h *healer) download(ctx context.Context, a *answer, withSnapshot bool) error {
	// Such a source can only be read from its beginning.
	_, inOrder := a.source.(*copies.Leader)
	from, own := int64(0), h.self.Spans
	var id *snapshot.ID
	n := len(a.Snapshots)
	lacksSnapshot := !inOrder && withSnapshot && n == 0
	switch {
	case lacksSnapshot && a.Running && !h.canLoad(nil):
		return peerError{errors.Join(a.source.Refresh(ctx), errors.New("it has no snapshot yet, and this node's state machine needs one"))}
	case inOrder && !withSnapshot, lacksSnapshot:
		return nil
	case withSnapshot && n > 0:
		id, from = &a.Snapshots[n-1], a.Snapshots[n-1].End
	case !withSnapshot && len(h.self.Snapshots) > 0:
		from = h.self.Snapshots[len(h.self.Snapshots)-1].End
	}
	ranges := missing(a.Spans, own, from)
	// If an epoch begins where the snapshot ends, only the peer's next batch shows that the node's records follow it.
	epochBegins := id != nil && epochAt(a.Spans, from) > id.Epoch
	fetchesNext := len(ranges) > 0 && ranges[0].Base <= from
	if epochBegins && !fetchesNext {
		ranges = slices.Insert(ranges, 0, copies.Span{Base: from, End: from + 1})
	}
	if id == nil && len(ranges) == 0 {
		return nil
	}
	dir := h.dir.join(fmt.Sprint(fetchedPrefix, len(h.fetched), stray))
	if err := makeEmpty(h.dir.fsys, dir); err != nil {
		return err
	}
	if id != nil {
		if err := h.downloadSnapshot(ctx, a, dir, *id); err != nil {
			return err
		}
	}
	var failed error
	for i := 0; i < len(ranges) && failed == nil; i++ {
		failed = h.downloadBatches(ctx, a, dir, ranges[i])
	}
	if failed != nil && !errors.As(failed, new(peerError)) {
		return failed
	}
	r, err := readReplica(h.dir.fsys, dir) // what has arrived before a failure is of use too
	if err != nil {
		return err
	}
	h.fetched = append(h.fetched, r)
	return failed
}

// missing returns the ranges from an offset on in which a peer has records that differ from the node's intact ones. Each is
// one record longer at both ends, since only an overlap shows that two parts belong to one log.
func missing(theirs, own []copies.Span, from int64) (ranges []copies.Span) {
	add := func(base, end int64) {
		if base = max(base, from); base >= end {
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
	// The node's parts may also meet at the beginning of an epoch without overlapping.
	if len(ranges) == 0 || ranges[0].Base >= from {
		if epochAt(theirs, from-1) >= 0 && epochAt(theirs, from) >= 0 && epochAt(own, from-1) < 0 {
			ranges = slices.Insert(ranges, 0, copies.Span{Base: from - 1, End: from + 1})
		}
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

// downloadBatches writes the batches that hold a range of records to a segment. It checks each one's checksum and offset,
// and compares its epoch, which the checksum does not cover, with the peer's report.
func (h *healer) downloadBatches(ctx context.Context, a *answer, dir string, wanted copies.Span) error {
	var segment fs.File
	for next, size := wanted.Base, int64(0); next < wanted.End; {
		raw, err := a.source.Batches(ctx, next)
		if err != nil {
			return peerError{err}
		}
		it, valid, base := log.NewBatches(raw), 0, next
		for next < wanted.End && it.Next() {
			b, reported := it.Batch(), epochAt(a.Spans, next)
			continues := b.Base == next || size == 0 && valid == 0 && b.Base < next && next < b.End
			if !continues || reported != 0 && reported != b.Epoch {
				break
			}
			base, next, valid = min(base, b.Base), b.End, it.Pos()
		}
		if valid == 0 {
			return peerError{fmt.Errorf("it has sent no valid batch for offset %d", next)}
		}
		if segment == nil {
			if segment, err = h.dir.fsys.Create(path.Join(dir, fmt.Sprintf("%020d.log", base))); err != nil {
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

// downloadSnapshot fetches and validates a snapshot. If the machine cannot load it, it asks the peer for a new one.
func (h *healer) downloadSnapshot(ctx context.Context, a *answer, dir string, id snapshot.ID) error {
	f, err := h.dir.fsys.Create(path.Join(dir, id.FileName()))
	if err != nil {
		return err
	}
	defer f.Close()
	for size := int64(0); ; {
		chunk, err := a.source.Chunk(ctx, id, size)
		if err != nil {
			return peerError{err}
		} else if len(chunk) == 0 {
			break
		}
		if _, err := f.WriteAt(chunk, size); err != nil {
			return err
		}
		size += int64(len(chunk))
	}
	r, err := snapshot.Open(h.dir.fsys, dir, id)
	if err == nil {
		defer r.Close()
		err = r.VerifyChecksums()
	}
	if err != nil {
		return peerError{fmt.Errorf("%w: its snapshot %s is corrupt", err, id)}
	}
	if !h.canLoad(r) {
		return peerError{errors.Join(a.source.Refresh(ctx), errors.New("its snapshot does not suit this node's state machine"))}
	}
	return nil
}

// discardFetched deletes the downloads, including those of an earlier process.
func (h *healer) discardFetched() error {
	for _, r := range h.fetched {
		r.close()
	}
	h.fetched = nil
	names, err := h.dir.fsys.List(h.dir.path)
	for _, name := range names {
		if strings.HasPrefix(name, fetchedPrefix) {
			err = errors.Join(err, fs.RemoveAll(h.dir.fsys, h.dir.join(name)))
		}
	}
	return err
}
