// Package journal defines the log that a registry needs: a totally ordered sequence of records that can be trimmed,
// and a short list of checkpoints. It is implemented on a Kafka topic ([OpenKafka]), on an embedded node
// ([OpenKRaft]), and in memory for tests and benchmarks ([NewMemory]).
package journal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"
)

// Record is a record of a journal.
type Record struct {
	Offset int64
	// Epoch is that of the leader that appended the record. If two logs with one identity have different records at
	// an offset, their epochs differ.
	Epoch int32
	Value []byte
}

// Bounds is the range of offsets in a journal.
type Bounds struct {
	// Start is the first offset that can still be read, and End is the offset after the last committed record.
	Start, End int64
}

// Journal is a log with one partition. Offsets increase, and may have gaps. Its methods are safe for concurrent
// use, except that Read has a single caller.
type Journal interface {
	// ID returns the journal's identity, which changes if the log is recreated under the same name.
	ID(ctx context.Context) (string, error)
	// Bounds returns the current bounds. End is above every record acknowledged before the call.
	Bounds(ctx context.Context) (Bounds, error)
	// EpochAt returns the epoch of the record at an offset, which may be the one just before Start. It returns
	// ErrNoEpoch if the epoch is unknown or there is no such record.
	EpochAt(ctx context.Context, offset int64) (int32, error)
	// Append appends a record and returns its offset once it is committed. It may return ErrUnknown or a
	// *NotLeaderError.
	Append(ctx context.Context, value []byte) (offset int64, err error)
	// Read waits for records starting at from, and returns a batch of them in order, with the offset to read next.
	// The batch may be empty, with next above from, if Read skipped records that are not journal operations. It
	// returns a *HoleError if the journal lacks the offset.
	Read(ctx context.Context, from int64) (records []Record, next int64, err error)
	// TrimTo moves the journal's start to an offset, or shortly before it, and returns the new start.
	TrimTo(ctx context.Context, offset int64) (start int64, err error)
	// Checkpoints returns all current records of the list, oldest first.
	Checkpoints(ctx context.Context) ([][]byte, error)
	// AddCheckpoint appends a record to the list. It returns the same errors as Append.
	AddCheckpoint(ctx context.Context, value []byte) error
	// Close closes the journal and interrupts all pending calls.
	Close() error
}

var (
	// ErrUnknown means that the record may be in the log now, may appear later, or may never appear.
	ErrUnknown = errors.New("outcome is unknown")
	// ErrTooLarge means that the record exceeds the journal's limit, and was not appended.
	ErrTooLarge = errors.New("record is too large")
	// ErrNoEpoch means that the epoch at an offset is unknown.
	ErrNoEpoch = errors.New("the epoch of this offset is unknown")
	// ErrClosed means that the journal was closed.
	ErrClosed = errors.New("journal is closed")
)

// EpochOf is like [Journal.EpochAt], but retries errors, since an unreachable journal implies nothing about its
// records. It returns only the context's error.
func EpochOf(ctx context.Context, j Journal, offset int64) (epoch int32, known bool, err error) {
	for wait := 50 * time.Millisecond; ; wait = min(2*wait, 5*time.Second) {
		epoch, err = j.EpochAt(ctx, offset)
		if err == nil || errors.Is(err, ErrNoEpoch) {
			return epoch, err == nil, nil
		}
		if errors.Is(err, ErrClosed) {
			return 0, false, err
		}
		slog.Warn("cannot read a record's epoch from the journal: retrying", "offset", offset, "err", err)
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return 0, false, errors.Join(ctx.Err(), err)
		}
	}
}

// HoleError means that the journal does not have the requested records.
type HoleError struct {
	// Offset is the requested offset, and Bounds are the journal's.
	Offset int64
	Bounds Bounds
}

// Error implements error.
func (e *HoleError) Error() string {
	return fmt.Sprintf("offset %d is not in the journal, whose bounds are %d to %d", e.Offset, e.Bounds.Start, e.Bounds.End)
}

// NotLeaderError means that this node is not the leader, and appended nothing.
type NotLeaderError struct {
	// Leader is the leader's id, or negative if it is unknown.
	Leader int32
}

// Error implements error.
func (e *NotLeaderError) Error() string {
	if e.Leader < 0 {
		return "no leader is known"
	}
	return fmt.Sprintf("node %d leads", e.Leader)
}
