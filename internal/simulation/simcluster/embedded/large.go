package embedded

// This file sends commands whose sizes lie near the limits of a run.

import (
	"slices"

	"github.com/quorate/quorate/internal/simulation/simcluster"
)

const (
	// maxInput is the limit of a command, less its number.
	maxInput = 4<<20 - numberBytes
	// burstSessions is the number of small writes in a burst.
	burstSessions = 40
)

// drawLarge draws the settings of a run with large values. Its snapshots are larger than a record or a batch, and its
// responses have room for many commands or for less than one.
func (e *Program) drawLarge(r simcluster.Random) {
	e.LogBytes = int64(e.c.DrawLimit(r, 256<<10, 1<<20))
	e.padding = r.Bytes(simcluster.Pick(r, 300<<10, 600<<10, 1100<<10))
	e.maxFetchBytes = int32(e.c.DrawLimit(r, 4<<10, 128<<10, 0))
	e.maxSnapshotBytes = int32(e.c.DrawLimit(r, 100<<10, 400<<10, 0))
}

// pad gives some commands a size beside a limit, and makes others large.
func (e *Program) pad(r simcluster.Random, command []byte) []byte {
	if !e.MayPad {
		return command
	}
	if size := e.c.SizeBesideLimit(e.sizes); size > 0 {
		return padded(e.sizes, command, size-numberBytes)
	}
	if !e.c.Large || !r.OneIn(4) {
		return command
	}
	return padded(r, command, e.c.LargeSize(r, maxInput))
}

func padded(r simcluster.Random, command []byte, size int) []byte {
	return slices.Concat(command, r.Bytes(max(0, size-len(command))))
}

// bursts returns the fault that makes many writes at one node at once.
func (e *Program) bursts() []simcluster.Action {
	if !e.c.Hostile {
		return nil
	}
	return []simcluster.Action{{Name: "burst", Do: func(r simcluster.Random, n *simcluster.Node) {
		for range burstSessions {
			e.c.Go(func() { e.Call(n.ID, simcluster.EmptyWrite, attemptUnits*e.c.Unit) })
		}
		if !e.c.Large || !e.MayPad || e.c.Counts["action: burst"] > 1 {
			return
		}
		oversized := &client{Program: e, id: e.Clients, random: e.sizes}
		if e.perform(n, oversized.begin(Apply, e.Command(e.sizes, maxInput+numberBytes+1))) == nil {
			e.c.Failf("broken", "node %d has accepted a command above its limit", n.ID)
		}
		for range burstSize { // together they exceed a forwarded call and a batch
			extra := &client{Program: e, id: e.Clients, random: r.Fork()}
			o := extra.begin(Apply, e.Command(r, 300<<10))
			e.c.Go(func() { e.perform(n, o) })
		}
	}}}
}
