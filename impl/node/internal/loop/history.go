package loop

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
)

// Raft assumes that an epoch and an offset identify a record. That fails if a cluster is created twice with one id, since
// both logs begin in epoch 1. So a replica sends the checksum of its last batch with each Fetch, until the leader has accepted
// one. From then on, the replica's log grows only by that leader's batches.
//
// The core sees neither a refused Fetch nor its refusal. In the specification they are a lost message and a crash, in a state
// that already violates LogMatching.

// ErrOtherHistory stops a node whose last batch differs from its leader's. The doctor and the validator match its text.
var ErrOtherHistory = errors.New("the logs have different records at the same offset and epoch")

// acceptance identifies the leader that has accepted this replica's log. A new connection may lead to another disk, and
// by a later epoch the replica may have followed another leader.
type acceptance struct {
	conn  event.Conn
	epoch core.Epoch
}

// addChecksum completes a request that is about to be sent to a peer.
func (st *stepper) addChecksum(peer core.ReplicaID, m *core.Message) {
	if m.Kind == core.Fetch && st.accepted != (acceptance{st.pool.Conn(peer, m.Pipelined).Name, m.Epoch}) {
		m.LastChecksum = st.cfg.Driver.Log().ChecksumBefore(int64(m.Offset), int32(m.LastEpoch))
	}
}

// hasOtherHistory reports whether a request is a Fetch to this leader, from a log that ends in another batch.
func (st *stepper) hasOtherHistory(m *core.Message) bool {
	if m.LastChecksum == 0 {
		return false
	}
	// Any other node answers with an error. A leftover disk thus stops no healthy replica that only asks it for the leader.
	if s := st.replica.State(); s.Role != core.Leader || s.Epoch != m.Epoch {
		return false
	}
	return st.cfg.Driver.Log().Contradicts(int64(m.Offset), int32(m.LastEpoch), m.LastChecksum)
}

// refuseHistory answers such a Fetch.
func (st *stepper) refuseHistory(m *core.Message, a *inboundRequest) {
	st.group.Log().Error("refused a replica: "+ErrOtherHistory.Error()+" (docs/recovery.md)",
		"node", int(st.id), "replica", int(m.From.ID), "offset", int64(m.Offset-1), "epoch", int(m.LastEpoch))
	f := server.NewFrame()
	f.Error = wire.OtherHistory
	f.B = a.on.Codec().AppendRefusal(f.B[:0], &wire.Request{Header: a.header}, f.Error)
	a.on.Respond(f)
}

// checkHistory examines the outcome of a request. It returns an error if a leader has refused this node's log.
func (st *stepper) checkHistory(in *input) error {
	if in.Kind == core.InputRequestFailed && in.Error == wire.OtherHistory {
		return fmt.Errorf("%s cannot follow the leader at %s: %w. Two clusters were created with one id, or voters were "+
			"emptied or rolled back. Nothing was appended. Either side may have your data, so compare them with quorate "+
			"metadata check, and then replace the disks of the other side (docs/recovery.md)",
			st.cfg.LogDir, in.from.Addr, ErrOtherHistory)
	}
	if m := in.Message; in.Kind == core.InputResponse && m.Kind == core.Fetch && acceptsPosition(m) {
		st.accepted = acceptance{in.from.Name, m.Epoch}
	}
	return nil
}

func acceptsPosition(response *core.Message) bool {
	return response.Error == core.None && response.Diverging.Epoch < 0 && response.SnapshotID == core.NoSnapshot
}
