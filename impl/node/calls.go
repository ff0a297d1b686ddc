package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/impl/node/internal/loop"
	"github.com/quorate/quorate/traces/event/calls"
)

// openCalls starts the recording of [Config.TraceCalls].
func (n *Node) openCalls() (err error) {
	if n.cfg.TraceCalls && n.cfg.Trace != "" {
		n.calls, err = calls.Open(filepath.Join(filepath.Dir(n.cfg.Trace), calls.FileName(int32(n.cfg.ID))))
	}
	return err
}

// recordCall records an event if calls are recorded. A write error stops the node.
func (n *Node) recordCall(e calls.Event) {
	if n.calls == nil {
		return
	}
	if err := n.calls.Write(e); err != nil && !errors.Is(err, os.ErrClosed) {
		n.group.Fail(fmt.Errorf("record calls: %w", err))
	}
}

// digests returns the digests of some values if calls are recorded.
func digests[T any](n *Node, records []T, value func(T) []byte) (list []uint64) {
	if n.calls != nil {
		for _, r := range records {
			list = append(list, calls.Digest(value(r)))
		}
	}
	return list
}

// recordPropose records an append before it is submitted, and returns the digests for [Node.recordResult].
func (n *Node) recordPropose(records [][]byte) []uint64 {
	list := digests(n, records, func(value []byte) []byte { return value })
	n.recordCall(calls.Event{Action: calls.Propose, Records: list})
	return list
}

// recordResult records the result of an append, unless it is unknown.
func (n *Node) recordResult(records []uint64, r loop.Result) {
	if r.Err == nil {
		n.recordCall(calls.Event{Action: calls.Committed, Base: r.Offset, Epoch: r.Epoch, Records: records})
	} else if !r.Err.Unknown {
		n.recordCall(calls.Event{Action: calls.Failed, Records: records})
	}
}
