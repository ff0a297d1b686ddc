package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/traces/event/calls"
)

// Snapshot takes a snapshot that covers at least the currently applied records, regardless of [Config].Snapshots.
// It waits until the snapshot is durable, and returns the end offset of the latest snapshot. [Config].Retention
// determines how much of the log is then deleted. With [Config].RetrySnapshots, it returns the error of a failed
// attempt.
func (n *Node) Snapshot(ctx context.Context) (end int64, err error) {
	earlier := n.applier.failed.Load()
	for applied := n.State().Applied; err == nil; err = n.pause(ctx) {
		end = int64(n.State().Snapshot.End)
		if end >= applied {
			break
		}
		if f := n.applier.failed.Load(); f != nil && f != earlier {
			return end, f.err
		}
		if !n.applier.writing.Load() {
			n.applier.wanted.Store(true)
			n.applier.awake()
		}
	}
	return end, err
}

const (
	// minSpread is the shortest distance between snapshots with [Config].SpreadSnapshots, as a share of the policy's.
	minSpread = 0.5
	// The delay before a failed snapshot is retried doubles between these limits.
	minSnapshotRetry, maxSnapshotRetry = 100 * time.Millisecond, 30 * time.Second
	// hungWriteTimeouts is the number of fetch timeouts after which a snapshot without progress is reported.
	hungWriteTimeouts = 5
)

// snapshotFailure is the last of some consecutive failures.
type snapshotFailure struct {
	err   error
	delay time.Duration
	retry time.Time
}

// snapshotFailed schedules a retry if the configuration asks for one, and otherwise returns the error.
func (a *applier) snapshotFailed(err error) error {
	if !a.n.cfg.RetrySnapshots && !a.n.outlasts(err) {
		return err
	}
	delay := minSnapshotRetry
	if last := a.failed.Load(); last != nil {
		delay = min(2*last.delay, maxSnapshotRetry)
	}
	a.failed.Store(&snapshotFailure{err, delay, time.Now().Add(delay)})
	a.n.group.Log().Warn("a snapshot has failed, and will be retried", "node", int(a.n.cfg.ID), "after", delay, "error", err)
	a.awake()
	return nil
}

// trouble explains why the node has no recent snapshot, or is empty.
func (a *applier) trouble() string {
	if f := a.failed.Load(); f != nil {
		return fmt.Sprintf("the log grows until a snapshot succeeds, and the last one failed: %v", f.err)
	}
	limit := hungWriteTimeouts * time.Duration(a.n.cfg.Core.WithTimes().FetchTimeout) * time.Millisecond
	if last := a.wrote.Load(); a.n.cfg.RetrySnapshots && last != nil && time.Since(*last) > limit {
		return fmt.Sprintf("the log grows until a snapshot succeeds, and the state machine has added nothing to the current one for more than %v", limit)
	}
	return ""
}

// resetSnapshotDistance starts to count towards the next snapshot.
func (a *applier) resetSnapshotDistance() {
	a.bytes, a.count, a.since, a.spread = 0, 0, time.Now(), 1
	if a.n.cfg.SpreadSnapshots {
		a.spread -= (1 - minSpread) * rand.Float64()
	}
}

// policy returns the policy for the next snapshot.
func (a *applier) policy() snapshot.Policy {
	cfg := &a.n.cfg
	p := cfg.snapshotPolicy(a.snapshotBytes.Load())
	if cfg.MaxSnapshotDelay <= 0 || cfg.Snapshots.MaxBytes <= 0 || a.bytes < cfg.Snapshots.MaxBytes {
		return p
	}
	if float64(a.count) >= 2*a.spread*float64(a.snapshotRecords.Load()) { // a small record takes as long to replay as a large one
		p.MaxBytes = min(p.MaxBytes, cfg.Snapshots.MaxBytes)
	}
	if delay := max(1, int64(a.spread*float64(cfg.MaxSnapshotDelay.Milliseconds()))); p.MaxIntervalMs <= 0 || delay < p.MaxIntervalMs {
		p.MaxIntervalMs = delay
	}
	return p
}

// takeSnapshot starts a snapshot of the applied state, if one is due and allowed. next is when to check
// again.
func (a *applier) takeSnapshot() (next time.Duration, err error) {
	policy, passed := a.policy(), time.Since(a.since).Milliseconds()
	writing, failed := a.writing.Load(), a.failed.Load()
	wanted := a.wanted.Swap(false) && (a.bytes > 0 || failed != nil)
	if writing || a.postponed.Load() && !wanted {
		return time.Hour, nil // the writer or the cleaner wakes the applier
	}
	if !wanted && failed != nil && time.Now().Before(failed.retry) {
		return time.Until(failed.retry), nil
	}
	if !wanted && failed == nil && !policy.Due(int64(float64(a.bytes)/a.spread), passed) {
		if policy.MaxIntervalMs > 0 && a.bytes > 0 {
			return time.Duration(policy.MaxIntervalMs-passed) * time.Millisecond, nil
		}
		return time.Hour, nil
	}
	// The applied offset is always a batch boundary, as a snapshot requires.
	id := core.SnapshotID{End: core.Offset(a.applied.Load()), Epoch: core.Epoch(a.epoch)}
	var refused error
	var voters *core.VoterSet
	if !a.n.loop.Ask(func(r *core.Replica) { refused, voters = r.MayTakeSnapshot(id), r.VoterSetAt(id.End) }) {
		return time.Hour, nil
	}
	switch {
	case errors.Is(refused, core.ErrSnapshotUnflushed), errors.Is(refused, core.ErrSnapshotUncommitted):
		return retryAfter, nil // a flush is in progress, or a new leader has no high watermark yet
	case errors.Is(refused, core.ErrSnapshotOld):
		a.resetSnapshotDistance()
		a.failed.Store(nil)
		return time.Hour, nil
	case refused != nil:
		return 0, fmt.Errorf("snapshot %s: %w", stored(id), refused)
	}
	var write func(SnapshotWriter) error
	err = a.call(func() (err error) { write, err = a.machine.Snapshot(); return err })
	if errors.Is(err, ErrNoSnapshot) {
		return time.Hour, nil // still due: the next applied record wakes the applier
	}
	if err != nil {
		return time.Hour, a.snapshotFailed(fmt.Errorf("make snapshot %s: %w", stored(id), err))
	}
	if a.n.group.Stopped() { // the directory may be unlocked already
		a.discard(write, ErrStopped)
		return time.Hour, nil
	}
	a.resetSnapshotDistance()
	a.n.recordCall(calls.Event{Action: calls.Snapshot, End: int64(id.End), Epoch: a.epoch, State: a.stateDigest()})
	a.writing.Store(true)
	timestamp := a.timestamp
	a.goroutines.Go(func() { a.writeSnapshot(id, timestamp, voters, write) })
	return time.Hour, nil
}

// writeSnapshot writes a snapshot, and hands it to the replica when it is durable.
func (a *applier) writeSnapshot(id core.SnapshotID, timestamp int64, voters *core.VoterSet, write func(SnapshotWriter) error) {
	began := time.Now()
	size, err := a.freezeSnapshot(stored(id), timestamp, voters, write)
	switch {
	case a.n.group.Ctx.Err() != nil:
		return
	case err != nil:
		if err := a.snapshotFailed(fmt.Errorf("write snapshot %s: %w", stored(id), err)); err != nil {
			a.n.group.Fail(fmt.Errorf("state machine: %w", err))
			return
		}
		a.writing.Store(false)
		a.awake()
		return
	}
	a.failed.Store(nil)
	a.snapshotBytes.Store(size)
	a.note(func(f *Applied) { f.SnapshotBytes, f.Taken = size, time.Now() })
	a.n.group.Log().Info("wrote a snapshot", "node", a.n.cfg.ID, "snapshot", stored(id).String(), "bytes", size, "took", time.Since(began).Round(time.Millisecond))
	a.n.loop.Give(core.Input{Kind: core.InputSnapshotTaken, SnapshotID: id, Size: size})
	a.writing.Store(false)
	a.awake()
}

func (a *applier) freezeSnapshot(id snapshot.ID, timestamp int64, voters *core.VoterSet, write func(SnapshotWriter) error) (size int64, err error) {
	w, err := snapshot.Create(a.n.fsys, a.n.logDir(), id, timestamp, driver.SnapshotControls(voters)...)
	if err != nil {
		a.discard(write, err)
		return 0, err
	}
	records, err := a.fill(w, write)
	if err != nil {
		return 0, err
	}
	a.snapshotRecords.Store(records)
	return w.Size(), nil
}

// fill lets the machine write a snapshot, and then makes the file durable or deletes it.
func (a *applier) fill(w *snapshot.Writer, write func(SnapshotWriter) error) (records int64, err error) {
	a.wrote.Store(new(time.Now()))
	counted := &stoppable{w: w, n: a.n}
	err = a.call(func() error { return write(counted) })
	a.wrote.Store(nil)
	if err == nil && a.n.group.Ctx.Err() != nil {
		err = ErrStopped
	}
	if err != nil {
		return 0, errors.Join(err, w.Abort())
	}
	if err := w.Freeze(); err != nil {
		return 0, errors.Join(err, w.Abort())
	}
	return counted.records, nil
}

// discard calls the function of a snapshot that cannot be stored. Nothing else tells the machine to release its view.
func (a *applier) discard(write func(SnapshotWriter) error, cause error) {
	a.call(func() error { return write(failingWriter{cause}) }) // the caller reports the cause
}

type failingWriter struct{ cause error }

func (w failingWriter) Append([][]byte) error { return w.cause }

// stoppable is a snapshot writer that fails once the node stops, because shutdown waits for the write.
type stoppable struct {
	w       *snapshot.Writer
	n       *Node
	records int64 // appended so far
}

func (s *stoppable) Append(records [][]byte) error {
	if s.n.group.Ctx.Err() != nil {
		return ErrStopped
	}
	s.n.applier.wrote.Store(new(time.Now()))
	s.records += int64(len(records))
	return s.w.Append(records)
}

// countingReader counts the records that a machine reads.
type countingReader struct {
	*snapshot.Reader
	records int64
}

func (r *countingReader) Records(yield func(value []byte) error) error {
	return r.Reader.Records(func(value []byte) error { r.records++; return yield(value) })
}
