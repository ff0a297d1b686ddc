package node

import (
	"math/bits"
	"time"

	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/traces/event/calls"
)

// Replicas take their snapshots at different offsets. So that their states can be compared, they also take a digest
// whenever the log's timestamps enter a new period. Periods are powers of two, so replicas with different periods still
// share offsets.
const (
	// The shortest periods, in milliseconds, with a recording and without.
	minRecordedPeriod, minComparedPeriod = 128, 1024
	// digestRate is the number of bytes of state for which a period gets one millisecond.
	digestRate = 128
)

// digestPeriod returns the current period in milliseconds, or 0 if the node needs no digests.
func (a *applier) digestPeriod() int64 {
	period := int64(minRecordedPeriod) << bits.Len64(uint64(max(0, a.digestedBytes)/digestRate/minRecordedPeriod))
	switch {
	case a.n.recorder.On():
		return period
	case a.n.comparesStates():
		return max(period, minComparedPeriod)
	}
	return 0
}

// digestDue reports whether the state needs a digest after a batch with the given timestamp.
func (a *applier) digestDue(timestamp int64) bool {
	period := a.digestPeriod()
	if period == 0 || timestamp/period == a.timestamp/period {
		return false
	}
	// A replica that catches up passes many periods at once.
	return time.Since(a.digestedAt) >= time.Duration(period)*time.Millisecond/16
}

// endGroupAtDigest shortens a.span for a machine that applies it as a whole, so that it stops where a digest is due.
func (a *applier) endGroupAtDigest() {
	if _, groups := a.machine.(GroupApplier); !groups || a.digestedBytes < 0 {
		return
	}
	for it := a.span.Batches(); it.Next(); {
		if b := it.Batch(); a.digestDue(b.Timestamp) {
			a.span.Bytes, a.span.End = a.span.Bytes[:it.Pos()], b.End
			return
		}
	}
}

// sampleIdleState takes a digest if the comparer has asked for one, at most once in a period.
func (a *applier) sampleIdleState() {
	applied := a.applied.Load()
	if !a.n.comparer.idle.Load() || applied <= 0 {
		return
	}
	a.n.comparer.idle.Store(false)
	if time.Since(a.digestedAt) >= time.Duration(a.digestPeriod())*time.Millisecond {
		a.sampleState(applied)
	}
}

// sampleState returns the digest of the machine, which has applied the log up to an offset, and keeps it for comparisons.
func (a *applier) sampleState(offset int64) uint64 {
	digest := a.digestState()
	if digest != 0 && a.n.comparesStates() {
		a.n.comparer.add(copies.Digest{Offset: offset | int64(digestVersion(a.machine))<<versionShift, Hash: digest})
	}
	return digest
}

// stateDigest returns the digest of the machine's state for a recording, or 0 if the node is not recording.
func (a *applier) stateDigest() uint64 {
	if !a.n.recorder.On() {
		return 0
	}
	return a.digestState()
}

// digestState returns the digest of the machine's state, or 0 if it has none.
func (a *applier) digestState() (digest uint64) {
	machine, ok := a.machine.(Digester)
	// Before KIP-1170, the state held bootstrap records that the log did not.
	if !ok || a.n.cfg.LoadsZeroAsSnapshot {
		a.digestedBytes = -1
		return 0
	}
	var size int64
	err := a.call(func() error {
		digest, size = machine.StateDigest()
		return nil
	})
	a.digestedAt = time.Now()
	if err != nil {
		a.n.group.Fail(err)
	}
	if size >= 0 || !a.digestMetQueries() {
		a.digestedBytes = size
	}
	if err != nil || size < 0 {
		return 0
	}
	return calls.Shorten(digest)
}

// digestMetQueries reports whether a machine without a digest was only busy.
func (a *applier) digestMetQueries() bool {
	machine, ok := a.machine.(interface{ DigestMetQueries() bool })
	return ok && machine.DigestMetQueries()
}
