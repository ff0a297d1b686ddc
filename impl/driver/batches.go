package driver

import (
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/log"
)

// TakeBatches validates the records of a peer's Fetch response and describes them in m.Batches, reusing its memory.
// At the first invalid batch, it truncates m to the preceding batches and returns an error. To behave like Kafka,
// the caller continues if any batches remain, and otherwise treats the request as failed.
func TakeBatches(m *core.Message) error {
	m.Batches = m.Batches[:0]
	if len(m.Records) == 0 {
		return nil
	}
	it := log.NewBatchesAt(m.Records, int64(m.Offset), 0)
	for it.Next() {
		b := it.Batch()
		info := core.BatchInfo{
			Base: core.Offset(b.Base), End: core.Offset(b.End), Epoch: core.Epoch(b.Epoch),
			Control: b.Control, Count: b.End - b.Base, Size: len(b.Bytes),
		}
		if b.Control {
			var err error
			if info.Controls, err = controls(b); err != nil {
				m.Records = m.Records[:it.Pos()-len(b.Bytes)]
				return fmt.Errorf("records of a fetch response: %w", err)
			}
		}
		m.Batches = append(m.Batches, info)
	}
	m.Records = m.Records[:it.Pos()]
	if err := it.Err(); err != nil {
		return fmt.Errorf("records of a fetch response: %w", err)
	}
	return nil
}
