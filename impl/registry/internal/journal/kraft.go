package journal

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
)

// The kinds of record in the embedded log, by their first byte.
const (
	kindOp         = 'o' // a record of the journal
	kindCheckpoint = 'c' // a record of the list of checkpoints
	kindGenesis    = 'g' // the journal's identity; only the first such record counts
	kindTrim       = 't' // the offset at which all nodes must start their logs, in 8 bytes
	kindNoOp       = 'n' // confirms reads; every version skips kinds that it does not know
)

// readBytes is the number of bytes read from the log at once.
const readBytes = 1 << 20

// KRaft is a journal on an embedded node, alone or in a quorum. The list of checkpoints shares its log. A
// checkpoint is appended after the records that it covers, so it is trimmed only when it is too old to use. A
// node's snapshot therefore holds only the journal's identity. A node that has fallen far behind gets that
// snapshot, and then a newer image from the image store.
type KRaft struct {
	n     *node.Node
	peers Peers // nil if requests cannot be forwarded

	mu          sync.Mutex
	id          string
	checkpoints []checkpointAt
	trim        int64 // the requested log start
	changed     chan struct{}

	trimming sync.Mutex // serializes trims

	stop context.CancelFunc
	wg   sync.WaitGroup
}

type checkpointAt struct {
	offset int64
	value  []byte
}

// Peers forwards requests to the journal of the quorum's leader.
type Peers interface {
	// End calls [KRaft.EndAsLeader] on the leader.
	End(ctx context.Context, leader int32) (int64, error)
	// Propose calls [KRaft.ProposeAsLeader] on the leader.
	Propose(ctx context.Context, leader int32, kind byte, value []byte) (offset int64, err error)
}

// OpenKRaft starts a node. It ignores cfg's machine, snapshot and retention settings. peers may be nil for a single
// node.
func OpenKRaft(cfg node.Config, peers Peers) (*KRaft, error) {
	ctx, stop := context.WithCancel(context.Background())
	k := &KRaft{peers: peers, changed: make(chan struct{}), stop: stop}
	cfg.Machine = (*kraftMachine)(k)
	cfg.NoOp = []byte{kindNoOp}
	cfg.Snapshots, cfg.Retention = snapshot.Policy{}, snapshot.Retention{MaxBytes: -1, MaxMs: -1}
	cfg.Log.SegmentBytes = cmp.Or(cfg.Log.SegmentBytes, 16<<20) // a trim frees only whole segments
	n, err := node.Start(cfg)
	if err != nil {
		stop()
		return nil, err
	}
	k.mu.Lock()
	k.n = n
	k.change()
	k.mu.Unlock()
	k.wg.Go(func() { k.maintain(ctx) })
	return k, nil
}

// Node returns the embedded node.
func (k *KRaft) Node() *node.Node { return k.n }

// change wakes all waiters. The caller holds mu.
func (k *KRaft) change() {
	close(k.changed)
	k.changed = make(chan struct{})
}

// wait waits for a change, or for a short time, since changes of the node's role are not signalled.
func (k *KRaft) wait(ctx context.Context, changed <-chan struct{}) error {
	select {
	case <-changed:
		return nil
	case <-time.After(20 * time.Millisecond):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-k.n.Done():
		if err := k.n.Err(); err != nil {
			return err
		}
		return ErrClosed
	}
}

// maintain gives the journal an identity if this node leads and it has none, and moves the log start.
func (k *KRaft) maintain(ctx context.Context) {
	for {
		k.mu.Lock()
		id, trim, changed := k.id, k.trim, k.changed
		k.mu.Unlock()
		s := k.n.State()
		if id == "" && s.Role == core.Leader {
			// A failure is retried. If two identities are appended, the first one wins.
			_, _, _ = k.n.Propose(ctx, [][]byte{append([]byte{kindGenesis}, rand.Text()...)})
		}
		if trim > int64(s.LogStart) && trim <= s.Applied {
			_, _ = k.trimHere(ctx, trim)
		}
		if k.wait(ctx, changed) != nil {
			return
		}
	}
}

// kraftMachine is the node's state machine: the identity, the list of checkpoints and the trim offset.
type kraftMachine KRaft

// Apply implements [node.Machine].
func (m *kraftMachine) Apply(b node.Batch) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, r := range b.Records {
		m.applied(r)
	}
	(*KRaft)(m).change()
	return nil
}

// applied applies a record, and ignores unknown kinds.
func (m *kraftMachine) applied(r node.Record) {
	if len(r.Value) == 0 {
		return
	}
	switch value := r.Value[1:]; r.Value[0] {
	case kindGenesis:
		if m.id == "" {
			m.id = string(value)
		}
	case kindCheckpoint:
		m.checkpoints = append(m.checkpoints, checkpointAt{r.Offset, bytes.Clone(value)})
	case kindTrim:
		if len(value) == 8 {
			m.trim = max(m.trim, int64(binary.BigEndian.Uint64(value)))
		}
	}
}

// Snapshot implements [node.Machine]; snapshots are made by TrimTo.
func (m *kraftMachine) Snapshot() (func(node.SnapshotWriter) error, error) {
	return nil, errors.New("a snapshot is taken only when the journal is trimmed")
}

// Load implements [node.Machine].
func (m *kraftMachine) Load(r node.SnapshotReader) error {
	var id string
	err := r.Records(func(value []byte) error {
		if len(value) > 0 && value[0] == kindGenesis {
			id = string(value[1:])
		}
		return nil
	})
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.id, m.checkpoints = id, nil
	(*KRaft)(m).change()
	return nil
}

// LeaderChange implements [node.Machine].
func (m *kraftMachine) LeaderChange(node.Leadership) {
	m.mu.Lock()
	defer m.mu.Unlock()
	(*KRaft)(m).change()
}

// until waits until f, which is called with mu held, returns true.
func (k *KRaft) until(ctx context.Context, f func() bool) error {
	for {
		k.mu.Lock()
		ok, changed := f(), k.changed
		k.mu.Unlock()
		if ok {
			return nil
		}
		if err := k.wait(ctx, changed); err != nil {
			return err
		}
	}
}

// ID implements [Journal]. It waits for the journal to have one.
func (k *KRaft) ID(ctx context.Context) (id string, err error) {
	err = k.until(ctx, func() bool { id = k.id; return id != "" })
	return id, err
}

// Bounds implements [Journal]. It waits for a leader, and until this node has that leader's committed records.
func (k *KRaft) Bounds(ctx context.Context) (Bounds, error) {
	for {
		k.mu.Lock()
		changed := k.changed
		k.mu.Unlock()
		end, err := k.EndAsLeader(ctx)
		if notLeader := (*NotLeaderError)(nil); errors.As(err, &notLeader) && notLeader.Leader >= 0 && k.peers != nil {
			end, err = k.peers.End(ctx, notLeader.Leader)
		}
		if err == nil {
			err = k.until(ctx, func() bool { return int64(k.n.State().HighWatermark) >= end })
			return Bounds{int64(k.n.State().LogStart), end}, err
		}
		if err := k.wait(ctx, changed); err != nil {
			return Bounds{}, err
		}
	}
}

// EndAsLeader returns the end of the committed records, which only a leader knows. Other nodes return a
// *NotLeaderError.
func (k *KRaft) EndAsLeader(ctx context.Context) (int64, error) {
	end, err := k.n.Read(ctx)
	return end, mapError(err)
}

// EpochAt implements [Journal].
func (k *KRaft) EpochAt(_ context.Context, offset int64) (int32, error) {
	if epoch, ok := k.n.EpochOf(offset); ok && offset < int64(k.n.State().HighWatermark) {
		return epoch, nil
	}
	return 0, ErrNoEpoch
}

// Append implements [Journal]. A follower forwards the record to the leader.
func (k *KRaft) Append(ctx context.Context, value []byte) (int64, error) {
	return k.propose(ctx, kindOp, value)
}

// AppendAll appends many records atomically, if this node leads. It is for importing an existing journal.
func (k *KRaft) AppendAll(ctx context.Context, values [][]byte) (first int64, err error) {
	records := make([][]byte, len(values))
	for i, v := range values {
		records[i] = append([]byte{kindOp}, v...)
	}
	first, _, err = k.n.Propose(ctx, records)
	return first, mapError(err)
}

// propose appends a record here or through the leader. It waits for a leader.
func (k *KRaft) propose(ctx context.Context, kind byte, value []byte) (int64, error) {
	for {
		k.mu.Lock()
		changed := k.changed
		k.mu.Unlock()
		offset, err := k.ProposeAsLeader(ctx, kind, value)
		notLeader := (*NotLeaderError)(nil)
		if !errors.As(err, &notLeader) {
			return offset, err
		}
		if notLeader.Leader >= 0 && k.peers != nil {
			if offset, err = k.forward(ctx, notLeader.Leader, kind, value); !errors.As(err, &notLeader) {
				return offset, err
			}
		}
		// Nothing was appended, so it is safe to retry.
		if e := k.wait(ctx, changed); e != nil {
			return 0, errors.Join(err, e)
		}
	}
}

// replacedLeaderGrace is how long to wait for a replaced leader to report a record's outcome.
const replacedLeaderGrace = time.Second

// forward asks the leader to append. It waits for an unresponsive leader until another one is elected.
func (k *KRaft) forward(ctx context.Context, leader int32, kind byte, value []byte) (int64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		replaced := func() bool { now := int32(k.n.Leader()); return now >= 0 && now != leader }
		if k.until(ctx, replaced) == nil {
			time.AfterFunc(replacedLeaderGrace, cancel)
		}
	}()
	return k.peers.Propose(ctx, leader, kind, value)
}

// ProposeAsLeader appends a record if this node leads. It returns the same errors as Append.
func (k *KRaft) ProposeAsLeader(ctx context.Context, kind byte, value []byte) (int64, error) {
	switch kind {
	case kindOp, kindCheckpoint, kindTrim:
	default:
		return 0, fmt.Errorf("unknown record kind %q", kind)
	}
	offset, _, err := k.n.Propose(ctx, [][]byte{append([]byte{kind}, value...)})
	return offset, mapError(err)
}

func mapError(err error) error {
	var op *node.OpError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, node.ErrTooLarge):
		return fmt.Errorf("%w: %w", ErrTooLarge, err)
	case errors.Is(err, node.ErrUnknown):
		return fmt.Errorf("%w: %w", ErrUnknown, err)
	case errors.Is(err, node.ErrNotLeader) && errors.As(err, &op):
		return &NotLeaderError{Leader: int32(op.Leader)}
	}
	return err
}

// Read implements [Journal].
func (k *KRaft) Read(ctx context.Context, from int64) ([]Record, int64, error) {
	for {
		k.mu.Lock()
		changed := k.changed
		k.mu.Unlock()
		batches, next, err := k.n.Committed(from, readBytes)
		if errors.Is(err, node.ErrOffset) {
			s := k.n.State()
			return nil, from, &HoleError{from, Bounds{int64(s.LogStart), int64(s.HighWatermark)}}
		}
		if err != nil {
			return nil, from, err
		}
		if next > from {
			var records []Record
			for _, b := range batches {
				for _, r := range b.Records {
					if r.Offset >= from && len(r.Value) > 0 && r.Value[0] == kindOp {
						records = append(records, Record{r.Offset, b.Epoch, r.Value[1:]})
					}
				}
			}
			return records, next, nil
		}
		if err := k.wait(ctx, changed); err != nil {
			return nil, from, err
		}
	}
}

// TrimTo implements [Journal]. All nodes trim their logs.
func (k *KRaft) TrimTo(ctx context.Context, offset int64) (int64, error) {
	if _, err := k.propose(ctx, kindTrim, binary.BigEndian.AppendUint64(nil, uint64(offset))); err != nil {
		return int64(k.n.State().LogStart), err
	}
	return k.trimHere(ctx, offset)
}

func (k *KRaft) trimHere(ctx context.Context, offset int64) (int64, error) {
	k.trimming.Lock()
	defer k.trimming.Unlock()
	k.mu.Lock()
	id := k.id
	k.mu.Unlock()
	return k.n.TrimTo(ctx, offset, func(w node.SnapshotWriter) error {
		return w.Append([][]byte{append([]byte{kindGenesis}, id...)})
	})
}

// Checkpoints implements [Journal].
func (k *KRaft) Checkpoints(ctx context.Context) (all [][]byte, err error) {
	b, err := k.Bounds(ctx)
	if err != nil {
		return nil, err
	}
	err = k.until(ctx, func() bool { return k.n.State().Applied >= b.End })
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range k.checkpoints {
		if c.offset >= b.Start {
			all = append(all, c.value)
		}
	}
	return all, err
}

// AddCheckpoint implements [Journal].
func (k *KRaft) AddCheckpoint(ctx context.Context, value []byte) error {
	_, err := k.propose(ctx, kindCheckpoint, value)
	return err
}

// Close implements [Journal]. A leader resigns first.
func (k *KRaft) Close() error { return k.end(k.n.Close) }

// Kill ends the journal as a crash of the process would.
func (k *KRaft) Kill() {
	_ = k.end(func() error { k.n.Kill(); return nil })
}

func (k *KRaft) end(f func() error) error {
	k.stop()
	err := f()
	k.wg.Wait()
	return err
}
