package stream

import "github.com/quorate/quorate/spec/kraft"

// plain appends records to a log, without the details that a recording does not show: their leader, and the mark of an
// upgrade. Equal records then look alike, however the engine learned of them.
func plain(log, records kraft.Log) kraft.Log {
	for _, run := range records.Runs() {
		run.Origin = kraft.Nobody
		if run.Kind == kraft.KRaftVersion {
			run.Voters = 0
		}
		log.Append(run)
	}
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
