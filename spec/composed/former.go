package composed

import "github.com/quorate/quorate/spec/kraft"

// superseded returns a model as the releases up to 0.9 defined it, for their checkpoints, or nil if it has not changed.
// Those releases merged flushes in spite of a crash.
func superseded(m *Model) (*Model, string) {
	former := *m
	former.MergeFlush, former.isSuperseded = m.MergeFlush || m.mergedBefore, true
	if former.without().MergeFlush == m.without().MergeFlush {
		return nil, ""
	}
	return &former, kraft.UnmergedFlushes
}
