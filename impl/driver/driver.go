package driver

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/traces/event"
)

// Config configures a Driver.
type Config struct {
	Core        core.Config
	Log         log.Config
	QuorumState quorumstate.Config
	// Incarnation numbers the process, from 1; each start has a higher one.
	Incarnation int32
	// SnapshotDigest, if not nil, returns the log's digest at the end of a received, frozen snapshot. An error
	// stops the replica. Without it, the events of such a log have no digests.
	SnapshotDigest func(id core.SnapshotID) (digest uint64, err error)
	// Unwanted, if not nil, selects snapshots that Open should delete. Open keeps those whose
	// records it does not find elsewhere.
	Unwanted func(id core.SnapshotID) bool
	// SecondCopy also saves the election state, and the end of the log at a stop, in a file with a checksum.
	SecondCopy bool
	// SecondCopyDir is the directory of that file. By default it is that of the log.
	SecondCopyDir string
	// Repaired keeps the mark of a repair in the first version of that file, since a crash may precede the first event.
	Repaired bool
	// WillLoad promises that the caller loads the latest snapshot, and repairs it if its checksums then fail. Open need not
	// read all of it as well.
	WillLoad bool
	// CheckEnd, if not nil, is called with the end of the log and its torn tail, before Open changes anything.
	CheckEnd func(log.Recovered) error
}

// Driver is the storage of one replica for one incarnation. Only Flush, VerifySnapshot, VerifiedVoters, SaveStart,
// DeleteOld, ReadChunkAhead, Records, NoteCommitted and RestoreFiles may be called concurrently with other methods.
//
// Between two calls of Apply, the log has the start and the end that the core has, and is flushed at least as far as the
// core believes. check verifies the bounds for each event, and the flush for each that reports durable records.
type Driver struct {
	cfg  Config
	node event.Node

	// The directory.
	dir     string
	log     *log.Log
	store   *quorumstate.Store
	snap    snapshots
	noted   committedNote
	second  secondCopy
	rebased bool // see isRebased

	// What Open has found.
	disk      core.DiskState
	recovered log.Recovered

	// What has been written since the last event, for the next one (events.go).
	seq, step int64 // the numbers of the last event, and of the current step
	hasSaved  bool
	saved     core.Election // if hasSaved is set
	changed   bool
	change    event.LogChange // if changed is set

	// The response that is being sent, and the inputs that the core is owed (responses.go).
	span          *log.Span // its records, or nil
	buffer        log.Span
	served        []core.Input
	hasStoredVote bool // the latest step has stored a vote, and Served has not reported that

	// The state of an interrupted Apply. See Unrecorded.
	pending     []core.Op
	pendingLink Link
	recordedEnd int64 // the log end in the last event
	timestamp   int64 // of the last append
}

// Interrupted reports whether Apply was stopped in an action that writes, before
// its event was recorded.
func (d *Driver) Interrupted() bool { return len(d.pending) > 0 }

// Disk returns the state that Open recovered, for core.New.
func (d *Driver) Disk() core.DiskState { return d.disk }

// Log returns the log, for reading only.
func (d *Driver) Log() *log.Log { return d.log }

// Digest returns the chained digest of the log. It returns false if the digest is unknown because the log began
// with another replica's snapshot.
func (d *Driver) Digest() (uint64, bool) { return d.log.Digest(), !d.rebased }

// Recovered describes the torn tail that Open cut off, if any.
func (d *Driver) Recovered() log.Recovered { return d.recovered }

// Flush makes the log durable, as OpFlush asks.
func (d *Driver) Flush() error { return d.log.Flush() }

// Close flushes the log, unless it has failed, and closes the files.
func (d *Driver) Close() error {
	if err := errors.Join(d.snap.close(), d.log.Close()); err != nil {
		return err
	}
	return d.NoteStopped()
}

// Abandon closes the files without flushing, as a process crash would.
func (d *Driver) Abandon() error { return errors.Join(d.snap.close(), d.log.Abandon()) }

// Apply executes the effects of one Step in order. in is nil for the effects of core.New. link is the connection on
// which the input's message arrived. Apply stops at the first error, and the Driver must then not be used again.
func (d *Driver) Apply(in *core.Input, link Link, ops []core.Op, h Hooks) error {
	d.step++
	d.hasStoredVote = false
	d.changed, d.hasSaved = false, false // without a trace, no event has consumed these
	action := 0                          // where the ops of the action in progress begin
	for i := range ops {
		if err := d.apply(ops, i, link, h); err != nil {
			d.stop(ops[action:], link)
			return fmt.Errorf("replica %d: %w", d.node.ID, err)
		}
		if ops[i].Kind == core.OpEvent {
			action = i + 1
		}
		if ops[i].Kind == core.OpPersist && in != nil { // a start only rewrites an earlier vote
			e := ops[i].Election
			d.hasStoredVote = e.Voted.ID != core.NoReplica && e.Leader == core.NoReplica
		}
	}
	return nil
}

// apply executes ops[i]. An event also needs the send that follows it.
func (d *Driver) apply(ops []core.Op, i int, link Link, h Hooks) error {
	op := &ops[i]
	switch op.Kind {
	case core.OpPersist:
		return d.persist(op)
	case core.OpAppendLeaderChange, core.OpAppendVoters, core.OpAppendData, core.OpAppendRaw:
		d.timestamp = h.Time()
		return d.append(op)
	case core.OpTruncate:
		return d.truncate(op)
	case core.OpFlush:
		return h.Flush(op.Flush, op.End)
	case core.OpEvent:
		return d.record(ops, i, link, h)
	case core.OpSendRequest:
		return h.SendRequest(op.Peer, op.Correlation, &op.Message)
	case core.OpSendResponse:
		return d.sendResponse(op, h)
	case core.OpComplete:
		return h.Complete(op.Client, op.Result)
	case core.OpReceiveSnapshot:
		return d.receive(op)
	case core.OpVerifySnapshot:
		return h.VerifySnapshot(op.SnapshotID, op.Transfer)
	case core.OpInstallSnapshot:
		return d.install(op)
	case core.OpAbandonSnapshot:
		return d.abandon()
	case core.OpAdvanceLogStart:
		return d.advance(op)
	case core.OpDeleteSnapshot:
		return d.deleteSnapshot(stored(op.SnapshotID))
	case core.OpCheckVoter:
		return h.CheckVoter(op.Client, op.Voter)
	}
	return fmt.Errorf("unknown operation kind %d", op.Kind)
}

// append writes one batch, or the fetched ones, without flushing. It adds them to the change of the current action.
func (d *Driver) append(op *core.Op) error {
	if have := d.log.EndOffset(); have != int64(op.Base) {
		return fmt.Errorf("cannot append at offset %d: the log ends at %d", op.Base, have)
	}
	var done log.Appended
	var err error
	switch op.Kind {
	case core.OpAppendLeaderChange:
		var more []log.ControlRecord
		if op.VoterSet != nil {
			more = dynamicSet(op.VoterSet)
		}
		done, err = d.log.AppendLeaderChange(int32(op.Epoch), d.node.ID, ids(op.Voters), ids(op.Granting), d.timestamp, more...)
	case core.OpAppendVoters:
		records := dynamicSet(op.VoterSet)
		if !op.Dynamic {
			records = records[1:] // the log has the KRaftVersion record
		}
		done, err = d.log.AppendControl(int32(op.Epoch), d.timestamp, records...)
	case core.OpAppendData:
		done, err = d.log.AppendData(int32(op.Epoch), op.Records, d.timestamp)
	case core.OpAppendRaw:
		done, err = d.log.AppendRaw(op.Raw)
	}
	if err != nil {
		return err
	}
	if !d.changed {
		d.changed = true
		d.change = event.LogChange{Truncated: -1, Base: done.Base, Appended: done.Runs}
	} else {
		d.change.Appended = append(d.change.Appended, done.Runs...)
	}
	d.change.Digest = done.Digest
	return nil
}

func ids(src []core.ReplicaID) (dst []int32) {
	for _, id := range src {
		dst = append(dst, int32(id))
	}
	return dst
}

// truncate cuts the log. The core chooses a batch boundary (Locate), so any other result means that the two disagree.
func (d *Driver) truncate(op *core.Op) error {
	end, err := d.log.TruncateTo(int64(op.End))
	if err != nil {
		return err
	}
	if end != int64(op.End) {
		return fmt.Errorf("truncation to offset %d cut the log to %d", op.End, end)
	}
	d.changed = true
	d.change = event.LogChange{Truncated: end, Base: end, Digest: d.log.Digest()}
	return nil
}
