package replicated

import (
	"context"
	"encoding/json"

	"github.com/quorate/quorate/impl/node"
)

// StartAsOldLeader starts a closed node again, with the behaviour of version 9e644c3d: it sends checkpoints as they
// are, and serves the given state in chunks.
func (n *Node) StartAsOldLeader(state []byte) (*node.Node, error) {
	header, _ := json.Marshal(map[string]int64{"Index": n.machine.Index(), "ResultsFrom": 0})
	chunks := [][]byte{header, state[:len(state)/2], state[len(state)/2:], nil}
	cfg := n.cfg
	cfg.Host, cfg.CompleteSnapshot, cfg.Machine = nil, nil, idleMachine{}
	cfg.OnCall = func(_ context.Context, call []byte) []byte {
		var q struct{ Chunk int }
		requests := decode(call)
		if len(requests) != 2 || requests[1].kind != kindExport || json.Unmarshal(requests[1].body, &q) != nil {
			return nil
		}
		return encode([]message{{kind: kindOK, body: chunks[q.Chunk]}})
	}
	return node.Start(cfg)
}

type idleMachine struct{}

func (idleMachine) Apply(node.Batch) error         { return nil }
func (idleMachine) Load(node.SnapshotReader) error { return nil }
func (idleMachine) LeaderChange(node.Leadership)   {}
func (idleMachine) Snapshot() (func(node.SnapshotWriter) error, error) {
	return nil, node.ErrNoSnapshot
}
