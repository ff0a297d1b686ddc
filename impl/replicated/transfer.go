package replicated

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/internal/iolock"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
)

// A node that is offered a checkpoint pulls the state of the leader's DiskMachine, chunk by chunk. That needs no
// commit, and continues if the leader steps down, because the node may be the voter that the majority lacks.

const (
	chunkSize = 1 << 20
	// exportTimeouts is the number of fetch timeouts after which an export without requests ends.
	exportTimeouts = 5
	// chunkAttempts is how often a chunk is requested before the transfer starts again.
	chunkAttempts = 3
)

// exportRequest asks for a chunk of an export. Chunk 0 starts it, and holds its exportHeader. An empty chunk ends it.
type exportRequest struct {
	ID    uint64
	Chunk int
	// The checkpoint needs the index Need, and ends at End.
	Need, End int64
}

type exportHeader struct{ Index, ResultsFrom int64 }

// export is a state that is being sent.
type export struct {
	chunks chan message // closed after the last
	idle   *time.Timer  // ends the export

	mu   iolock.Mutex
	next int     // the number of the next chunk; guarded by mu
	last message // the chunk before it, in case its response was lost; guarded by mu
}

// serveExport returns a chunk, or kindRetry if the machine has not written it yet.
func (n *Node) serveExport(ctx context.Context, q exportRequest) message {
	n.mu.Lock()
	e := n.exports[q.ID]
	if e == nil && q.Chunk == 0 && n.machine.OnDisk() {
		e = n.startExport(q)
		n.exports[q.ID] = e
	}
	n.mu.Unlock()
	if e == nil {
		return failure(kindRefused, "the node has no such export of a DiskMachine")
	}
	e.idle.Reset(exportTimeouts * n.stallTimeout())
	e.mu.Lock()
	defer e.mu.Unlock()
	if q.Chunk == e.next {
		select {
		case e.last = <-e.chunks:
			e.next++
		case <-time.After(n.requestTimeout() / 2):
			return message{kind: kindRetry}
		case <-ctx.Done():
			return message{kind: kindRetry}
		}
	}
	if q.Chunk != e.next-1 || e.last.kind == 0 {
		return failure(kindRefused, "the export has ended, or is not at chunk %d", q.Chunk)
	}
	return e.last
}

// startExport starts to write the machine's state. It suspends checkpoints until the export has been idle, so that
// the receiver can continue with the log.
func (n *Node) startExport(q exportRequest) *export {
	ctx, cancel := context.WithCancel(context.Background())
	release := n.checkpoints.hold()
	e := &export{chunks: make(chan message, 1)}
	e.idle = time.AfterFunc(exportTimeouts*n.stallTimeout(), sync.OnceFunc(func() {
		cancel()
		release()
		n.mu.Lock()
		defer n.mu.Unlock()
		delete(n.exports, q.ID)
	}))
	send := func(m message) error {
		select {
		case e.chunks <- m:
			return nil
		case <-ctx.Done():
		case <-n.node.Done():
		}
		return ErrStopped
	}
	go func() {
		defer close(e.chunks)
		if err := n.writeExport(q, send); err != nil {
			send(failure(kindRefused, "%v", err)) // fails only if nobody asks
		}
	}()
	return e
}

func (n *Node) writeExport(q exportRequest, send func(message) error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	if n.resultsFrom() > q.End || n.machine.Index() < q.Need {
		return errors.New("the checkpoint is not the latest, or the state machine has not reached it")
	}
	index, write, err := n.machine.Export()
	if err != nil {
		return err
	}
	header, _ := json.Marshal(exportHeader{index, n.resultsFrom()}) // numbers cannot fail
	sent := send(message{kindOK, header})
	w := bufio.NewWriterSize(writerFunc(func(b []byte) error {
		for chunk := range slices.Chunk(b, chunkSize) {
			if sent == nil {
				sent = send(message{kindOK, bytes.Clone(chunk)})
			}
		}
		return sent
	}), chunkSize)
	if err := write(w); err != nil { // even after an error, so that the machine can release its view
		return err
	}
	if err := w.Flush(); err != nil {
		return err
	}
	return send(message{kind: kindOK})
}

// prepareSnapshot is called before the node installs a snapshot from the leader. If that is a checkpoint, it makes
// sure that the node durably has a state for it.
func (n *Node) prepareSnapshot(ctx context.Context, r node.SnapshotReader) error {
	<-n.started
	need, isCheckpoint, err := readCheckpoint(r)
	if err != nil || !isCheckpoint {
		return err
	}
	if !n.machine.OnDisk() {
		return errors.New("the leader has a DiskMachine, and this node has not")
	}
	from := n.node.LeaderAddr()
	n.pulling.Lock() // a new leader may offer its checkpoint during a transfer
	defer n.pulling.Unlock()
	if staged, err := n.openStaged(need, r.ID().End); staged != nil || err != nil {
		if err == nil {
			err = staged.Close()
		}
		return err
	}
	if n.machine.Index() >= need {
		return n.syncWithin(ctx)
	}
	return n.pull(ctx, from, exportRequest{ID: rand.Uint64(), Need: need, End: r.ID().End})
}

// syncWithin is syncMachine for a caller that must not wait for a stuck machine.
func (n *Node) syncWithin(ctx context.Context) error {
	done := make(chan error, 1)
	go func() { _, err := n.syncMachine(); done <- err }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pull stages the state of the node at an address.
func (n *Node) pull(ctx context.Context, addr string, q exportRequest) error {
	next := func() (chunk []byte, err error) {
		body, _ := json.Marshal(q) // numbers cannot fail
		for failures := 0; failures < chunkAttempts && ctx.Err() == nil; {
			var r message
			switch r, err = n.callNode(ctx, addr, message{kindExport, body}); {
			case err != nil:
				failures++
			case r.kind == kindOK:
				q.Chunk++
				return r.body, nil
			case r.kind != kindRetry || len(r.body) > 0:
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
	if err == nil && (header.Index < q.Need || header.ResultsFrom > q.End) {
		err = errors.New("it has a newer checkpoint")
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
	names, err := list(fileSystem(cfg), dir)
	if len(names) > 0 {
		_, err = snapshot.Recover(fileSystem(cfg), dir)
	}
	return err
}
