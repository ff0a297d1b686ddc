package kraft

import "slices"

// This file starts a history from the replicas' states in the middle of a run, as a trace may. The checker never
// does.

// Hold adds a snapshot to those that the replica holds.
func (r *Replica) Hold(name Snapshot) { r.Snapshots.add(name) }

// ReadVoters sets r's voter set from its log.
func (c *Ctx) ReadVoters(r *Replica) { c.takeVoters(r, Started) }

// EpochBefore returns the epoch of the record before offset o, or 0 if the log has no such record.
func (r *Replica) EpochBefore(o Offset) Epoch { return r.epochBefore(o) }

// NoteStarts records the start of each epoch in r's log, and of the epoch that r leads, unless the start is already
// known.
func (g *Ghost) NoteStarts(r *Replica) {
	at, previous := Offset(0), Epoch(0)
	for _, run := range r.Log.Runs() {
		if run.Epoch != previous {
			g.noteStart(EpochStart{Offset: at, Epoch: run.Epoch, Previous: previous, Leader: run.Origin})
		}
		at, previous = at+Offset(run.Count), run.Epoch
	}
	if r.Role == Leader {
		g.noteStart(EpochStart{Offset: r.EpochStart, Epoch: r.Election.Epoch, Previous: r.epochBefore(r.EpochStart), Leader: r.ID})
	}
}

func (g *Ghost) noteStart(e EpochStart) {
	if !slices.ContainsFunc(g.Starts.All(), func(s EpochStart) bool { return s.Epoch == e.Epoch }) {
		g.Starts.Add(e)
	}
}

// Resume starts a history from replicas at a consistent cut. Every record that one of them knows to be committed
// counts as exposed in the latest epoch of any replica, so that no leader is required to have records that may be
// newer than it. Chosen records are tracked from here on.
func (g *Ghost) Resume(replicas []*Replica) {
	latest, exposed := Epoch(0), Offset(0)
	for _, r := range replicas {
		g.NoteStarts(r)
		latest = max(latest, r.Election.Epoch)
		if r.Reading {
			g.ReadFloor[r.ID.Index()] = r.ReadOffset
		}
		if end := min(max(r.HighWatermark, r.LogStart, r.Snapshots.Latest().End), r.Log.End()); end > exposed {
			exposed, g.Exposed = end, r.Log.Slice(0, end)
		}
	}
	g.ExposedIn.TruncateTo(0)
	g.ExposedIn.Append(Run{Count: int64(exposed), Epoch: latest})
}
