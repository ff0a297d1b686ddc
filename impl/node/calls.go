package node

import (
	"math/bits"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/quorate/quorate/impl/node/internal/loop"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/calls"
)

// This file records the calls of the state machine, and the results of appends.

// recordCall records an event if the node is recording.
func (n *Node) recordCall(e calls.Event) {
	if n.recorder.On() {
		n.recorder.Call(e)
	}
}

// recordCluster records that the node has learned its cluster id.
func (n *Node) recordCluster(id string) { n.recorder.Record(&event.Entry{Cluster: id}) }

// recordApplied records a batch that the machine was given. A control batch has no records. elsewhere is set if the
// machine is not at the end of the batch: it has failed, or applied later batches too.
func (a *applier) recordApplied(b Batch, elsewhere bool) {
	if !a.n.recorder.On() {
		return
	}
	e := calls.Event{Action: calls.Apply, Base: b.Base, End: b.End, Epoch: b.Epoch}
	if len(b.Records) > 0 {
		h := uint64(b.Timestamp)
		for _, r := range b.Records {
			h = bits.RotateLeft64(h^xxhash.Sum64(r.Value), 29)*0x9e3779b97f4a7c15 + uint64(r.Offset)
		}
		e.Batch = calls.Shorten(h)
		e.Records = digests(a.n, b.Records, func(r Record) []byte { return r.Value })
	}
	if !elsewhere && a.digestDue(b.Timestamp) {
		e.State = a.stateDigest()
	}
	a.n.recorder.Call(e)
}

// Replicas take their snapshots at different offsets. So that their states can be compared, they also record a digest
// whenever the log's timestamps enter a new period. Periods are powers of two, so replicas with different periods still
// share offsets.
const (
	minDigestPeriod = 128 // milliseconds
	// digestRate is the number of bytes of state for which a period gets one millisecond.
	digestRate = 128
)

// digestDue reports whether the state needs a digest after a batch with the given timestamp.
func (a *applier) digestDue(timestamp int64) bool {
	period := int64(minDigestPeriod) << bits.Len64(uint64(max(0, a.digestedBytes)/digestRate/minDigestPeriod))
	if timestamp/period == a.timestamp/period {
		return false
	}
	// A replica that catches up passes many periods at once.
	return time.Since(a.digestedAt) >= time.Duration(period)*time.Millisecond/16
}

// stateDigest returns the digest of the machine's state, or 0 if it has none or the node is not recording.
func (a *applier) stateDigest() (digest uint64) {
	machine, ok := a.machine.(Digester)
	// Before KIP-1170, the state held bootstrap records that the log did not.
	if !ok || !a.n.recorder.On() || a.n.cfg.LoadsZeroAsSnapshot {
		return 0
	}
	err := a.call(func() error {
		digest, a.digestedBytes = machine.StateDigest()
		return nil
	})
	a.digestedAt = time.Now()
	if err != nil {
		a.n.group.Fail(err)
	}
	if err != nil || a.digestedBytes < 0 {
		return 0
	}
	return calls.Shorten(digest)
}

// digests returns the digests of some values if [Config].TraceCalls asks for them.
func digests[T any](n *Node, records []T, value func(T) []byte) (list []uint64) {
	if n.cfg.TraceCalls && n.recorder.On() {
		for _, r := range records {
			list = append(list, calls.Digest(value(r)))
		}
	}
	return list
}

// recordPropose records an append before it is submitted, and returns the digests for [Node.recordResult].
func (n *Node) recordPropose(records [][]byte) []uint64 {
	list := digests(n, records, func(value []byte) []byte { return value })
	if list != nil {
		n.recordCall(calls.Event{Action: calls.Propose, Records: list})
	}
	return list
}

// recordResult records the result of an append, unless it is unknown.
func (n *Node) recordResult(records []uint64, r loop.Result) {
	switch {
	case records == nil:
	case r.Err == nil:
		n.recordCall(calls.Event{Action: calls.Committed, Base: r.Offset, Epoch: r.Epoch, Records: records})
	case !r.Err.Unknown:
		n.recordCall(calls.Event{Action: calls.Failed, Records: records})
	}
}
