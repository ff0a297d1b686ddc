package recovery

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/internal/replay"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
)

// position is the end of a log: its end offset, and the epoch and checksum of its last batch.
type position struct {
	end      int64
	epoch    int32
	checksum uint32 // 0 if unknown
}

// compare orders positions as voters do.
func (p position) compare(q position) int {
	return cmp.Or(cmp.Compare(p.epoch, q.epoch), cmp.Compare(p.end, q.end))
}

// covers reports whether neither the offset nor the epoch of p is below that of q.
func (p position) covers(q position) bool { return p.end >= q.end && p.epoch >= q.epoch }

func (p position) core() core.Position {
	return core.Position{End: core.Offset(p.end), Epoch: core.Epoch(p.epoch)}
}

func endOf(s *snapshot.Reader) position { return position{end: s.ID().End, epoch: s.ID().Epoch} }

// history is a log without gaps: it starts at offset 0 or at its first snapshot.
type history struct {
	zero      *snapshot.Reader
	snapshots []*snapshot.Reader // oldest first
	start     position
	batches   []batch
}

// link gives each replica the longest history that ends with one of its own batches or snapshots, including those that a
// repair has cut off.
func link(all []*replica) {
	sources := slices.Clone(all)
	for _, r := range all {
		sources = append(sources, r.cutOff...)
	}
	for _, r := range all {
		r.history = r.join(sources)
		for _, part := range r.cutOff {
			if h := part.join(sources); h.end().compare(r.history.end()) > 0 {
				r.history = h
			}
		}
	}
}

// join returns the most up-to-date history of r, using the other copies to fill its gaps.
func (r *replica) join(all []*replica) *history {
	best := &history{zero: r.zero}
	for _, s := range r.snapshots {
		if endOf(s).compare(best.end()) > 0 {
			best = &history{snapshots: []*snapshot.Reader{s}, start: endOf(s)}
		}
	}
	for _, run := range slices.Backward(r.runs) {
		if run[len(run)-1].compare(best.end()) < 0 {
			continue
		}
		if h := r.complete(extend(run, all), all); h != nil {
			best = h
		}
	}
	return best
}

// extend prepends batches from any copy. Two logs that have the same epoch at an offset agree up
// to there, so a run may continue in any copy that has its first batch, or one of the same epoch
// just before it. Where the epoch changes, a list of epochs may show which one comes before it.
func extend(run []batch, all []*replica) []batch {
	for more := true; more; {
		more = false
		for _, r := range all {
			for _, other := range r.runs {
				first := run[0]
				i := find(other, first.base-1)
				if i < 0 || other[i].end != first.base {
					continue
				}
				hasFirst := i+1 < len(other) && other[i+1].position == first.position
				if other[i].epoch == first.epoch || hasFirst || isListedBefore(all, other[i].epoch, first) {
					run, more = slices.Concat(other[:i+1], run), true
				}
			}
		}
	}
	return run
}

// isListedBefore reports whether some copy shows that a batch opens its epoch right after a record of an earlier epoch. Every
// log with that batch then has the same record before it, so the copy need not be up to date.
//
// The evidence is two adjacent entries of leader-epoch-checkpoint. That file has no checksum, so they need confirmation: b
// confirms the offset, and the copy's own data both epochs. Kafka's list is no evidence: Kafka drops an entry that damage has
// put out of order (LeaderEpochFileCache.assign), so an epoch may be missing between two.
func isListedBefore(all []*replica, earlier int32, b batch) bool {
	return b.opensEpoch() && slices.ContainsFunc(all, func(r *replica) bool {
		if r.last == nil || r.last.Marks.Foreign { // a part that was cut off has no list
			return false
		}
		epochs := r.last.Marks.Epochs
		i := slices.Index(epochs, log.EpochStart{Epoch: b.epoch, StartOffset: b.base})
		if i <= 0 || epochs[i-1].Epoch != earlier {
			return false
		}
		isUnlisted := func(s copies.Span) bool { return earlier < s.Epoch && s.Epoch < b.epoch }
		return r.confirmsEntry(i-1) && r.confirmsEntry(i) && !slices.ContainsFunc(spansOf(r.runs), isUnlisted)
	})
}

// confirmsEntry reports whether an intact batch or snapshot shows that an entry of leader-epoch-checkpoint has the right epoch.
func (r *replica) confirmsEntry(i int) bool {
	epochs := r.last.Marks.Epochs
	entry, next := epochs[i], log.EpochStart{Epoch: -1, StartOffset: math.MaxInt64}
	if i+1 < len(epochs) {
		next = epochs[i+1]
	}
	confirms := func(end int64, epoch int32) bool {
		isWithin := entry.StartOffset < end && end <= next.StartOffset
		// After a trim, the snapshot ends where the entry begins. That is enough if no other epoch fits before the next entry.
		isJustBefore := end == entry.StartOffset && next.Epoch == entry.Epoch+1
		return epoch == entry.Epoch && (isWithin || isJustBefore)
	}
	return slices.ContainsFunc(spansOf(r.runs), func(s copies.Span) bool { return confirms(s.End, s.Epoch) }) ||
		slices.ContainsFunc(r.snapshots, func(s *snapshot.Reader) bool { return confirms(s.ID().End, s.ID().Epoch) })
}

// find returns the index of the batch that holds an offset, or -1.
func find(run []batch, offset int64) int {
	i := sort.Search(len(run), func(i int) bool { return run[i].end > offset })
	if i == len(run) || run[i].base > offset {
		return -1
	}
	return i
}

// complete adds the snapshots that belong to a run. It returns nil if the run starts after offset 0 and has no
// snapshot.
func (r *replica) complete(run []batch, all []*replica) *history {
	h := &history{batches: run}
	for _, owner := range all {
		for _, s := range owner.snapshots {
			at := endOf(s)
			i := find(run, at.end-1)
			within := i >= 0 && run[i].end == at.end && run[i].epoch == at.epoch
			followsCommit := at.end <= r.committed && at.epoch < run[0].epoch // all logs agree below a commit
			isSameLog := at.epoch == run[0].epoch || owner.has(run[0]) || followsCommit || isListedBefore(all, at.epoch, run[0])
			before := at.end == run[0].base && isSameLog
			if within || before {
				h.snapshots = append(h.snapshots, s)
			}
		}
	}
	slices.SortStableFunc(h.snapshots, func(a, b *snapshot.Reader) int { return a.ID().Compare(b.ID()) })
	h.snapshots = slices.CompactFunc(h.snapshots, func(a, b *snapshot.Reader) bool { return a.ID() == b.ID() })
	if run[0].base == 0 {
		h.zero = r.zero
	} else if len(h.snapshots) == 0 {
		return nil
	}
	return h.startingAt(run[0].base)
}

// has reports whether the replica has an intact copy of a batch.
func (r *replica) has(b batch) bool { return r.batchAt(b.base).position == b.position }

// batchAt returns the intact batch that holds an offset, or one without a segment.
func (r *replica) batchAt(offset int64) batch {
	for _, run := range r.runs {
		if i := find(run, offset); i >= 0 {
			return run[i]
		}
	}
	return batch{}
}

func (h *history) end() position {
	if len(h.batches) == 0 {
		return h.start
	}
	return h.batches[len(h.batches)-1].position
}

// latest returns the last snapshot of a history, or nil.
func (h *history) latest() *snapshot.Reader {
	if len(h.snapshots) == 0 {
		return nil
	}
	return h.snapshots[len(h.snapshots)-1]
}

// startingAt drops the beginning of a history, up to its first snapshot at or above an offset, if it has one.
func (h *history) startingAt(offset int64) *history {
	i := slices.IndexFunc(h.snapshots, func(s *snapshot.Reader) bool { return s.ID().End >= offset })
	if offset <= h.start.end || i < 0 {
		return h
	}
	start := endOf(h.snapshots[i])
	return &history{snapshots: h.snapshots[i:], start: start, batches: h.batches[find(h.batches, start.end-1)+1:]}
}

// endingAt drops what follows an offset, which must not be below the start.
func (h *history) endingAt(end int64) *history {
	snapshots := slices.DeleteFunc(slices.Clone(h.snapshots), func(s *snapshot.Reader) bool { return s.ID().End > end })
	return &history{zero: h.zero, snapshots: snapshots, start: h.start, batches: h.batches[:find(h.batches, end-1)+1]}
}

// at returns the end of the batch that holds the record before an offset, within the history's bounds.
func (h *history) at(end int64) position {
	if end <= h.start.end {
		return h.start
	}
	if i := find(h.batches, end-1); i >= 0 {
		return h.batches[i].position
	}
	return h.end()
}

// contains reports whether the log that ends at p is a prefix of h. Below h's first snapshot, a log
// of an older epoch is either a prefix or was never committed, and counts as contained.
func (h *history) contains(p position) bool {
	if p.end < h.start.end {
		return p.epoch <= h.start.epoch
	}
	own := h.at(p.end)
	return own.end == p.end && own.epoch == p.epoch && (own.checksum == p.checksum || own.checksum == 0 || p.checksum == 0)
}

// shared returns the offset from which other has records that h lacks.
func (h *history) shared(other *history) int64 {
	for i := range other.batches {
		if b := &other.batches[i]; !h.contains(b.position) {
			return min(b.base, h.end().end)
		}
	}
	return min(other.end().end, h.end().end)
}

// voters returns the last voter set in the history, or nil if the quorum is static.
func (h *history) voters() []log.Voter {
	if b := h.last((*batch).setsVoters); b != nil {
		return b.control.voters
	}
	if h.start.end > 0 {
		return h.snapshots[0].Voters()
	} else if h.zero != nil {
		return h.zero.Voters()
	}
	return nil
}

// last returns the last batch that satisfies the predicate, or nil.
func (h *history) last(is func(*batch) bool) *batch {
	for i := range slices.Backward(h.batches) {
		if is(&h.batches[i]) {
			return &h.batches[i]
		}
	}
	return nil
}

// readBatches calls f with the content of each batch. It fails if a file has changed.
func readBatches(rest []batch, f func(log.Batch) error) error {
	return readEntries(rest, func(_ *batch, b log.Batch) error { return f(b) })
}

// readEntries is readBatches for a caller that also needs the entry of each batch.
func readEntries(rest []batch, f func(*batch, log.Batch) error) error {
	const chunk = 1 << 20
	var buf []byte
	for len(rest) > 0 {
		first, n, size := &rest[0], 0, 0
		for ; n < len(rest) && size < chunk && rest[n].segment == first.segment && rest[n].at == first.at+int64(size); n++ {
			size += int(rest[n].size)
		}
		buf = slices.Grow(buf[:0], size)[:size]
		if got, err := first.segment.ReadAt(buf, first.at); got < size {
			return fs.About("read", first.segment.name, err)
		}
		it := log.NewBatches(buf)
		for i := range rest[:n] {
			for b, next := &rest[i], rest[i].base; next < b.end; next = it.Batch().End {
				if !it.Next() || !b.continuesWith(it.Batch(), next) {
					return fmt.Errorf("%s changed at offset %d while it was read: stop its node, or use a backup of it", b.segment.name, next)
				}
				if err := f(b, it.Batch()); err != nil {
					return err
				}
			}
		}
		rest = rest[n:]
	}
	return nil
}

// continuesWith reports whether an entry has a batch at an offset.
func (b *batch) continuesWith(found log.Batch, offset int64) bool {
	isInner := b.isFolded && found.End < b.end && found.Epoch == b.epoch
	return found.Base == offset && (isInner || positionOf(found) == b.position)
}

var errNoVersion = fmt.Errorf("no record sets %s", metadata.VersionFeature)

// replay returns the Kafka metadata at an offset, which must not be below the start.
func (h *history) replay(end int64) (*replay.Log, error) {
	state, from := replay.NewLog(), int64(0)
	prefix := h.endingAt(end)
	if s := prefix.latest(); s != nil {
		if err := state.Load(s); err != nil {
			return nil, fmt.Errorf("snapshot %s: %w", s.ID(), err)
		}
		from = s.ID().End
	}
	err := readBatches(prefix.startingAt(from).batches, func(b log.Batch) error {
		if b.Control {
			return nil
		}
		return b.Records(func(r log.Record) error {
			return state.Apply(node.Batch{End: r.Offset + 1, Records: []node.Record{{Offset: r.Offset, Value: r.Value}}})
		})
	})
	if err == nil && state.Image().Version() == 0 && h.end().end > 0 && end == h.end().end {
		err = errNoVersion
	}
	return state, err
}
