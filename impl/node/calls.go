package node

import (
	"math/bits"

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
	e := calls.Event{Action: calls.Apply, Base: b.Base, End: b.End, Epoch: b.Epoch}
	if !elsewhere && a.digestDue(b.Timestamp) {
		e.State = a.sampleState(b.End)
	}
	if !a.n.recorder.On() {
		return
	}
	if len(b.Records) > 0 {
		h := uint64(b.Timestamp)
		for _, r := range b.Records {
			h = bits.RotateLeft64(h^xxhash.Sum64(r.Value), 29)*0x9e3779b97f4a7c15 + uint64(r.Offset)
		}
		e.Batch = calls.Shorten(h)
		e.Records = digests(a.n, b.Records, func(r Record) []byte { return r.Value })
	}
	a.n.recorder.Call(e)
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
