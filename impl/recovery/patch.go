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
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
)

// This file restores a log whose end is known, from the node's own files and from batches of its peers. It takes only batches
// that the node provably had: two logs that have the same epoch at an offset agree up to there. So the log is the same as
// before, and the specification takes no step.
//
// Each download is a directory in the format of a log, so it is validated and joined like any other copy.

// fetchedPrefix begins the names of those directories.
const fetchedPrefix = metadata.LogDir + ".fetched"

// peerError is an error of a peer, as opposed to one of this node's disk.
type peerError struct{ error }

// proven joins the node's intact data with what was fetched, and returns the log that the node had, or nil.
func (h *healer) proven() *history {
	if !h.knowsEnd || h.lostVote != nil {
		return nil
	}
	all := append([]*replica{h.own}, h.fetched...)
	for _, r := range all {
		candidate := r.join(all).startingAt(h.last.Marks.Start)
		if !candidate.contains(h.end) || !h.canLoad(candidate.latest()) {
			continue
		}
		candidate.batches = candidate.batches[:find(candidate.batches, h.end.end-1)+1]
		if candidate.start.end == 0 {
			candidate.zero = h.own.zero
		}
		if _, err := h.plan(candidate); err == nil {
			return candidate
		}
	}
	return nil
}

// patch writes a result of proven.
func (h *healer) patch(whole *history) error {
	if err := h.replaceLog(whole, h.last.Election); err != nil {
		return err
	}
	source := "its own files"
	if len(h.fetched) > 0 {
		source += " and its peers'"
	}
	h.log.Warn("repaired the log", "using", source, "log", whole.String())
	h.log.Info("the node has recovered", "cause", node.CauseDamage)
	return nil
}

// fetchMissing fetches the batches that the node lacks from one peer after another, and returns the result of proven.
func (h *healer) fetchMissing(ctx context.Context, s *survey) (*history, error) {
	from := int64(0)
	if n := len(h.own.snapshots); n > 0 {
		from = h.own.snapshots[n-1].ID().End
	}
	if !h.knowsEnd || h.lostVote != nil || from == 0 && !h.canLoad(nil) || !h.peersCover(s, from) {
		return nil, nil
	}
	if err := h.discardFetched(); err != nil {
		return nil, err
	}
	for _, a := range s.answers {
		err := h.download(ctx, a, missing(below(a.Spans, h.end.end), h.spans, from))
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
	slices.SortFunc(all, func(a, b copies.Span) int { return cmp.Compare(a.Base, b.Base) })
	for _, span := range all {
		if span.Base <= from {
			from = max(from, span.End)
		}
	}
	return from >= h.end.end
}

// below returns the parts of some spans below an offset.
func below(spans []copies.Span, end int64) (parts []copies.Span) {
	for _, span := range spans {
		if span.End = min(span.End, end); span.Base < span.End {
			parts = append(parts, span)
		}
	}
	return parts
}

// download fetches some ranges of a peer's log.
func (h *healer) download(ctx context.Context, a *answer, ranges []copies.Span) error {
	if len(ranges) == 0 {
		return nil
	}
	dir := h.dir.join(fmt.Sprint(fetchedPrefix, len(h.fetched), stray))
	if err := makeEmpty(h.dir.fsys, dir); err != nil {
		return err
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
