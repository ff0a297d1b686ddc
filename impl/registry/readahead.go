package registry

import (
	"context"
	"sync/atomic"

	"github.com/quorate/quorate/impl/registry/internal/journal"
	"github.com/quorate/quorate/impl/registry/internal/state"
)

// batch holds records read from the journal, and the offset to read next.
type batch struct {
	from, next int64
	records    []journal.Record
	ops        []*state.Op // nil for an unknown operation
}

// more reads the records after the batch, waiting until there are some.
func (b *batch) more(ctx context.Context, j journal.Journal) error {
	records, next, err := j.Read(ctx, b.next)
	if err != nil {
		return err
	}
	for _, r := range records {
		op, _ := state.DecodeOp(r.Value) // an error is reported when the record is applied
		b.ops = append(b.ops, op)
	}
	b.records, b.next = append(b.records, records...), next
	return nil
}

// aheadBytes is the number of journal bytes to read while the image downloads.
const aheadBytes = 16 << 20

// readAhead reads and decodes the records after an image while the image downloads. Call stop before anything else
// reads the journal.
func (i *Instance) readAhead(from, end int64) (stop func()) {
	b := batch{from: from, next: from}
	var enough atomic.Bool
	done := make(chan struct{})
	go func() {
		defer close(done)
		for size := 0; b.next < end && size < aheadBytes && !enough.Load(); {
			had := len(b.records)
			if b.more(i.ctx, i.cfg.Journal) != nil {
				return // the next read gets the same error
			}
			for _, r := range b.records[had:] {
				size += len(r.Value)
			}
		}
	}()
	return func() {
		enough.Store(true)
		<-done
		i.ahead = b
	}
}

// read waits for records starting at the given offset.
func (i *Instance) read(from int64) (batch, error) {
	b := i.ahead
	i.ahead = batch{}
	if b.from == from && i.holds(b) {
		return b, nil
	}
	b = batch{from: from, next: from}
	err := b.more(i.ctx, i.cfg.Journal)
	return b, err
}

// holds reports whether the journal still has the batch's records, since a download may take long.
func (i *Instance) holds(b batch) bool {
	if len(b.records) == 0 {
		return false
	}
	last := b.records[len(b.records)-1]
	bounds, err := i.cfg.Journal.Bounds(i.ctx)
	if err != nil || bounds.Start > b.from {
		return false
	}
	epoch, err := i.cfg.Journal.EpochAt(i.ctx, last.Offset)
	return err == nil && epoch == last.Epoch
}
