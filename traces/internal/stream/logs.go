package stream

// This file compares logs as far as a recording shows them.

import "github.com/quorate/quorate/spec/kraft"

// plain appends records to a log, without the details that a recording does not show: their leader, and the mark of an
// upgrade. Equal records then look alike, however the engine learned of them.
func plain(log, records kraft.Log) kraft.Log {
	runs := append(make([]kraft.Run, 0, 4), records.Runs()...) // a few stay on the stack
	for i := range runs {
		runs[i].Origin = kraft.Nobody
		if runs[i].Kind == kraft.KRaftVersion {
			runs[i].Voters = 0
		}
	}
	log.AppendRuns(runs)
	return log
}

// agree reports whether two logs have the same records between two offsets, and the same epoch and voters before them.
func agree(a, b *kraft.Log, from, to kraft.Offset) bool {
	if from > to || to > min(a.End(), b.End()) {
		return false
	}
	if from > 0 {
		votersA, _ := a.VotersBelow(from)
		votersB, _ := b.VotersBelow(from)
		if votersA != votersB || a.At(from-1).Epoch != b.At(from-1).Epoch {
			return false
		}
	}
	x, y := a.Slice(from, to), b.Slice(from, to)
	return x.SameAs(&y)
}
