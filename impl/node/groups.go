package node

import "fmt"

// GroupApplier is a [Machine] that applies several batches at once, for example in one transaction.
type GroupApplier interface {
	// ApplyGroup is called instead of Apply, with the committed batches that are waiting: about 1 MiB at most, or one
	// larger batch.
	ApplyGroup(batches []Batch) error
}

// applyGroup passes all batches in a.span to a [GroupApplier]. It reports whether the machine is one.
func (a *applier) applyGroup() (done bool, err error) {
	machine, ok := a.machine.(GroupApplier)
	if !ok {
		return false, nil
	}
	var group []Batch
	it := a.span.Batches()
	for it.Next() {
		b := it.Batch()
		if b.Control {
			continue
		}
		batch, err := batchOf(b, make([]Record, 0, b.End-b.Base))
		if err != nil {
			return true, err
		}
		group = append(group, batch)
	}
	if it.Err() != nil || len(group) == 0 {
		return true, it.Err()
	}
	if err := a.call(func() error { return machine.ApplyGroup(group) }); err != nil {
		return true, fmt.Errorf("apply the batches from offset %d: %w", group[0].Base, err)
	}
	return true, nil
}
