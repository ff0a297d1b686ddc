package kraft

// This file has the conditions and parameters with which models offer single actions.

func checksQuorum(m *Model) bool { return m.CheckQuorum }

func beginsStatic(m *Model) bool { return m.BeginsStatic }

// twicePerLog offers the upgrade until a log has two upgrades. This bounds the variants that drop the IsStatic
// guard.
func twicePerLog(_ *Model, r *Replica, yield func(Args)) {
	n := 0
	for _, run := range r.Log.Runs() {
		if run.Kind == KRaftVersion {
			n++
		}
	}
	if n < 2 {
		yield(Args{})
	}
}

// batchEnds yields each offset at which a batch of r's log ends.
func batchEnds(_ *Model, r *Replica, yield func(Args)) { batchEndsIn(&r.Log, 1, r.Log.End(), yield) }

// newSnapshots yields the parameters with which r may take a snapshot, or begin one. It writes one at a time.
func newSnapshots(m *Model, r *Replica, yield func(Args)) {
	if r.Writing() == 0 {
		batchEnds(m, r, func(a Args) { yield(Args{Count: a.Count, Park: m.SlowSnapshots}) })
	}
}

// batchEndsIn yields the offsets in a range at which a batch of the log ends.
func batchEndsIn(l *Log, from, to Offset, yield func(Args)) {
	for end := from; end <= to; end++ {
		if !l.cutsBatch(end) {
			yield(Args{Count: int64(end)})
		}
	}
}

// pipelinedAnswers yields the ranges of r's log with which a fetch may be answered.
func pipelinedAnswers(r *Replica, m *Msg, yield func(Args)) {
	batchEndsIn(&r.Log, max(1, m.Offset), r.Log.End(), func(from Args) {
		batchEndsIn(&r.Log, Offset(from.Count), r.Log.End(), func(to Args) {
			yield(Args{From: Offset(from.Count), Count: to.Count - from.Count})
		})
	})
}

// resignations yields the parameters of Resign. Two lengths of a skip cover one that passes over an epoch.
func resignations(m *Model, r *Replica, yield func(Args)) {
	yield(Args{})
	for n := Epoch(1); m.SkipsEpochs && n <= min(2, m.Epochs-r.Election.Epoch); n++ {
		yield(Args{Count: int64(n)})
	}
}

// omitLeader emits a copy of a step whose response names no leader, if that is allowed.
func (s *System) omitLeader(r *Replica, m *Msg, args Args, out *Steps) {
	last := &out.List[len(out.List)-1]
	if last.SendN > 0 && s.Ctx.MayOmitLeader(&last.Next) {
		args.OmitLeader = true
		s.Try(r, m, HandlerOf(m), args, out)
	}
}

// newReads lets a read overlap the pending ones, if the model does.
func newReads(m *Model, r *Replica, yield func(Args)) { yield(Args{Park: m.OverlapReads && r.Reading}) }

// losses yields each prefix of the log that may remain, with an unknown and a known end.
func losses(m *Model, r *Replica, yield func(Args)) {
	if !m.damaged().Has(r.ID) {
		return
	}
	for end := range r.Disk.End() + 1 {
		if r.Disk.cutsBatch(end) {
			continue
		}
		yield(Args{Remaining: end})
		if end < r.Disk.End() {
			yield(Args{Remaining: end, KnowsEnd: true})
		}
	}
}
