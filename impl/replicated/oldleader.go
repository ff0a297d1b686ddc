package replicated

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file serves only rolling upgrades. A leader of version 9e644c3d sends a checkpoint without completing it, and
// expects the node to pull the state of its DiskMachine, chunk by chunk. The node stages that state before it installs
// the checkpoint, so a voter never discards log without having the state.

// chunkAttempts is how often a chunk is requested before the transfer starts again.
const chunkAttempts = 3

// exportRequest asks for a chunk of an export. Chunk 0 starts it, and holds its exportHeader. An empty chunk ends it.
type exportRequest struct {
	ID    uint64
	Chunk int
	// The checkpoint needs the index Need, and ends at End.
	Need, End int64
}

// exportHeader describes the exported state.
type exportHeader struct {
	// Index is that of the last command in the state.
	Index int64
	// ResultsFrom is the offset from which the state has the results of its commands.
	ResultsFrom int64
}

// check refuses a state that cannot stand for the requested checkpoint.
func (h exportHeader) check(q exportRequest) error {
	switch {
	case h.Index < q.Need:
		return errors.New("its state is older than the checkpoint")
	case h.ResultsFrom > q.End: // the replay after the checkpoint would need results that the state has dropped
		return errors.New("it has a newer checkpoint")
	}
	return nil
}

// stageFromLeader makes sure that the node durably has a state for a checkpoint, which needs an index.
func (n *Node) stageFromLeader(ctx context.Context, r node.SnapshotReader, need int64) error {
	leader, addr := n.node.Leader(), n.node.LeaderAddr()
	n.pulling.Lock() // a new leader may offer its checkpoint during a transfer
	defer n.pulling.Unlock()
	if staged, err := n.openStaged(fileSystem(&n.cfg), need, r.ID().End); staged != nil || err != nil {
		if err == nil {
			err = staged.Close()
		}
		return err
	}
	if n.machine.Index() >= need { // the machine has that state, which only has to be durable
		return n.syncWithin(ctx)
	}
	return n.pull(ctx, leader, addr, exportRequest{ID: rand.Uint64(), Need: need, End: r.ID().End})
}

// syncWithin is syncMachine for a caller that must not wait for a stuck machine.
func (n *Node) syncWithin(ctx context.Context) error {
	done := make(chan error, 1)
	go func() { _, err := n.syncMachine(fileSystem(&n.cfg)); done <- err }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pull stages the state of another node.
func (n *Node) pull(ctx context.Context, id core.ReplicaID, addr string, q exportRequest) error {
	next := func() (chunk []byte, err error) {
		body, _ := json.Marshal(q) // numbers cannot fail
		for failures := 0; failures < chunkAttempts && ctx.Err() == nil; {
			var r message
			switch r, err = n.callNode(ctx, id, addr, message{kind: kindExport, body: body}); {
			case err != nil:
				failures++
			case r.kind == kindOK:
				q.Chunk++
				return r.body, nil
			case r.kind != kindRetry || len(r.body) > 0: // a retry without a text means that the chunk is not ready yet
				return nil, errors.New(string(r.body))
			}
		}
		return nil, errors.Join(err, ctx.Err())
	}
	var header exportHeader
	chunk, err := next()
	if err == nil {
		err = json.Unmarshal(chunk, &header)
	}
	if err == nil {
		err = header.check(q)
	}
	if err == nil {
		err = stage(fileSystem(&n.cfg), path.Join(n.cfg.Dir, stateDir), header.Index, header.ResultsFrom, func(w io.Writer) error {
			for {
				chunk, err := next()
				if err != nil || len(chunk) == 0 {
					return err
				}
				if _, err := w.Write(chunk); err != nil {
					return err
				}
			}
		})
	}
	if err != nil {
		return fmt.Errorf("copy the state machine of the node at %s: %w", addr, err)
	}
	return nil
}

// dropPartialStates deletes what an interrupted transfer has left.
func dropPartialStates(cfg *node.Config) error {
	dir := path.Join(cfg.Dir, stateDir)
	names, err := listDir(fileSystem(cfg), dir)
	if len(names) > 0 {
		_, err = snapshot.Recover(fileSystem(cfg), dir)
	}
	return err
}
