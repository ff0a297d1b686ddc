package driver

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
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

// Link identifies the connection of a message, for the trace.
type Link struct {
	Conn event.Conn
	// External is set if the other end is a client, which traces do not model as a replica.
	External bool
}

// Hooks are the effects that a Driver delegates to its caller. Apply calls them in the order of the Ops. An error
// from any hook stops the replica.
//
// A message, with its slices, is valid until the hook returns.
type Hooks interface {
	// Time is the timestamp of a batch to be appended, in milliseconds since 1970.
	Time() int64
	// RequestLink returns the connection for the next request to a peer, and ResponseLink returns the accepted
	// connection with the given id. The driver calls them to complete an event before its message is sent.
	RequestLink(peer core.ReplicaID) Link
	ResponseLink(conn core.ConnID) Link
	// Record stores an event.
	Record(e *event.Event) error
	// Flush must call [Driver.Flush], possibly later or in another goroutine, and then deliver InputFlushed with id
	// and end to the core.
	Flush(id core.FlushID, end core.Offset) error
	// VerifySnapshot must call [Driver.VerifySnapshot], possibly later or in another goroutine, and then deliver
	// InputSnapshotVerified with id and transfer to the core. The input carries VerifiedVoters on success, and an
	// error code after ErrBadSnapshot.
	VerifySnapshot(id core.SnapshotID, transfer int64) error
	// CheckVoter must request a replica's supported kraft.version range, possibly later or in another goroutine,
	// and then deliver InputVoterChecked to the core.
	CheckVoter(client core.ClientID, v core.Voter) error
	// SendRequest sends a request. Any unanswered request to the same peer has been abandoned.
	SendRequest(peer core.ReplicaID, correlation int32, m *core.Message) error
	// SendResponse sends a response. The driver has filled in the Records of a Fetch response and the Chunk of a
	// FetchSnapshot response, but not Batches: see [TakeBatches].
	SendResponse(conn core.ConnID, correlation int32, m *core.Message) error
	// Complete ends a client's operation.
	Complete(client core.ClientID, result core.Result) error
}

// Pipeliner is implemented by the Hooks of a replica with a FetchWindow.
type Pipeliner interface {
	// PipelineLink is RequestLink for a Pipelined request, which stays on the connection of the previous one.
	PipelineLink(peer core.ReplicaID) Link
}

// Sharer is implemented by Hooks that send the same records on many connections without reading them for each.
type Sharer interface {
	// SharedRecords returns the records of a Fetch response, with the arguments of [log.Log.Read], or nil if the
	// driver should read them. The driver does not modify the span, and uses it only until SendResponse.
	SharedRecords(conn core.ConnID, from int64, maxBytes int, upTo int64) (*log.Span, error)
}

// Driver is the storage of one replica for one incarnation. Only Flush, VerifySnapshot, SaveStart, DeleteOld,
// ReadChunkAhead, NoteCommitted and RestoreFiles may be called concurrently with other methods.
type Driver struct {
	cfg       Config
	dir       string
	log       *log.Log
	recovered log.Recovered
	store     *quorumstate.Store
	disk      core.DiskState
	snap      snapshots
	rebased   bool // see isRebased
	noted     committedNote
	second    secondCopy

	node      event.Node
	seq, step int64
	saved     core.Election // last written by OpPersist
	hasSaved  bool
	change    event.LogChange // log changes since the last event
	changed   bool
	span      *log.Span // the records of the next response, or nil
	buffer    log.Span
	ids       [2][]int32
	served    []core.Input // see Served
	// hasStoredVote is set if the latest step has stored a vote, until Served reports that.
	hasStoredVote bool

	// The state of an interrupted Apply. See Unrecorded.
	pending     []core.Op
	pendingLink Link
	recordedEnd int64
	timestamp   int64
}

// Open opens the log and the quorum state in a directory, and makes their content durable. It creates the directory
// if necessary, but not its parent. It validates the directory before changing anything, and fails if recovery
// would discard a record known to be committed.
func Open(fsys fs.FS, dir string, cfg Config) (*Driver, error) {
	store := quorumstate.New(fsys, path.Join(dir, quorumstate.FileName), cfg.QuorumState)
	election, found, err := store.Load()
	if err != nil {
		return nil, err
	}
	committed, err := ReadCommitted(fsys, dir)
	if err != nil {
		return nil, err
	}
	l, recovered, err := log.OpenChecked(fsys, dir, cfg.Log, func(l *log.Log) error {
		err := errors.Join(checkLog(l), checkRecovery(fsys, dir, l, int64(committed), cfg.WillLoad))
		if err == nil && cfg.CheckEnd != nil {
			err = cfg.CheckEnd(l.Tail())
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	d := &Driver{
		cfg: cfg, dir: dir, log: l, recovered: recovered, store: store,
		node: event.Node{ID: int32(cfg.Core.ID), Dir: cfg.Core.Directory.String()},
		disk: core.DiskState{Election: fromStored(election), HasElection: found, Committed: committed},
		snap: snapshots{fsys: fsys}, noted: committedNote{below: committed},
		second: secondCopy{state: smallfile.State{Committed: int64(committed)}},
	}
	d.disk.Floor = core.Position{End: core.Offset(election.Floor.End), Epoch: core.Epoch(election.Floor.Epoch)}
	if err := d.openSnapshots(); err != nil {
		return nil, errors.Join(fmt.Errorf("snapshots: %w", err), l.Abandon())
	}
	if err := d.openVoterSets(); err != nil {
		return nil, errors.Join(fmt.Errorf("voter sets: %w", err), l.Abandon())
	}
	d.recordedEnd = l.EndOffset()
	d.disk.Epochs = epochs(l)
	return d, nil
}

// epochs returns the offset of each epoch's first record in the log. The log's own list may also have an epoch that
// begins before the log start, or an epoch without records.
func epochs(l *log.Log) (starts []core.EpochStart) {
	all, start, end := l.Epochs(), l.StartOffset(), l.EndOffset()
	for i, e := range all {
		if i+1 < len(all) && all[i+1].StartOffset <= start || start == end {
			continue
		}
		starts = append(starts, core.EpochStart{Epoch: core.Epoch(e.Epoch), Start: core.Offset(max(e.StartOffset, start))})
	}
	return starts
}

// checkLog rejects a log that the core would reject, such as one with records in epoch 0.
func checkLog(l *log.Log) error {
	if epochs := l.Epochs(); len(epochs) > 0 && epochs[0].Epoch <= 0 {
		return l.CorruptAt(epochs[0].StartOffset, fmt.Sprintf("epoch %d has no records", epochs[0].Epoch))
	}
	return nil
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

// Events returns the number of events recorded in this incarnation.
func (d *Driver) Events() int64 { return d.seq }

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
		if err := errors.Join(d.fill(op, h), d.fillChunk(op)); err != nil {
			return err
		}
		if d.span != nil && op.Message.Window > 0 {
			d.served = append(d.served, core.Input{Kind: core.InputFetchServed, Conn: op.Conn, End: core.Offset(d.span.End), Size: int64(len(d.span.Bytes))})
		}
		d.span = nil
		return h.SendResponse(op.Conn, op.Correlation, &op.Message)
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

func (d *Driver) persist(op *core.Op) error {
	e, file := op.Election, toStored(op.Election)
	file.Floor = quorumstate.Floor{End: int64(op.Floor.End), Epoch: int32(op.Floor.Epoch)}
	if err := d.saveElection(file, d.dataVersion(op.Dynamic)); err != nil {
		return err
	}
	d.saved, d.hasSaved = e, true
	return nil
}

func (d *Driver) append(op *core.Op) error {
	if have := d.log.EndOffset(); have != int64(op.Base) {
		return fmt.Errorf("cannot append at offset %d: the log ends at %d", op.Base, have)
	}
	var done log.Appended
	var err error
	switch op.Kind {
	case core.OpAppendLeaderChange:
		d.ids[0], d.ids[1] = ids(d.ids[0], op.Voters), ids(d.ids[1], op.Granting)
		var more []log.ControlRecord
		if op.VoterSet != nil {
			more = dynamicSet(op.VoterSet)
		}
		done, err = d.log.AppendLeaderChange(int32(op.Epoch), d.node.ID, d.ids[0], d.ids[1], d.timestamp, more...)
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

func ids(dst []int32, src []core.ReplicaID) []int32 {
	dst = dst[:0]
	for _, id := range src {
		dst = append(dst, int32(id))
	}
	return dst
}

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

// Locate sets m.InBatch for a Fetch request or response, because the core does not know batch
// boundaries. Call it before the core gets the message.
func (d *Driver) Locate(m *core.Message) {
	offset := m.Offset
	if m.Response {
		offset = m.Diverging.End
	}
	if m.Kind == core.Fetch && (!m.Response || m.Diverging.Epoch >= 0) {
		m.InBatch = offset - core.Offset(d.log.BatchStart(int64(offset)))
	}
}

// Served returns the next InputVoteStored or InputFetchServed that the caller must give to the core after Apply, if any.
func (d *Driver) Served() (in core.Input, ok bool) {
	if d.hasStoredVote {
		d.hasStoredVote = false
		return core.Input{Kind: core.InputVoteStored}, true
	}
	if len(d.served) == 0 {
		return in, false
	}
	in = d.served[0]
	d.served = slices.Delete(d.served, 0, 1)
	return in, true
}

// fill reads the records of a Fetch response, once.
func (d *Driver) fill(op *core.Op, h Hooks) (err error) {
	m := &op.Message
	if op.ReadTo <= m.Offset || d.span != nil {
		return nil
	}
	if s, ok := h.(Sharer); ok {
		d.span, err = s.SharedRecords(op.Conn, int64(m.Offset), int(op.MaxBytes), int64(op.ReadTo))
	}
	if err == nil && d.span == nil {
		d.span = &d.buffer
		err = d.log.Read(d.span, int64(m.Offset), int(op.MaxBytes), int64(op.ReadTo))
	}
	if err != nil {
		return err
	}
	if d.span.Base != int64(m.Offset) || d.span.End <= d.span.Base {
		return fmt.Errorf("read from offset %d up to %d returned [%d, %d)", m.Offset, op.ReadTo, d.span.Base, d.span.End)
	}
	m.Records = d.span.Bytes
	return nil
}

// record completes an event and passes it to the hooks.
func (d *Driver) record(ops []core.Op, i int, link Link, h Hooks) error {
	e := ops[i].Event
	if len(e.Send) > 0 {
		sent, err := d.completeSend(e, ops[i+1:], h)
		if err != nil {
			return err
		}
		if e.Send[0].Response {
			link = sent // this also covers a parked request
		}
	}
	if err := d.complete(e, link); err != nil {
		return err
	}
	if e.Attach != nil {
		var voterSets []int64
		for _, set := range d.log.VoterSets() { // the event is a Restart, so the log is as Open found it
			voterSets = append(voterSets, min(set.Offset, e.State.LogEnd))
		}
		if err := d.outline(e, voterSets); err != nil {
			return err
		}
	}
	if err := h.Record(e); err != nil {
		return err
	}
	d.seq++
	d.changed, d.hasSaved = false, false
	d.recordedEnd = e.State.LogEnd
	return nil
}

// completeSend adds the parts of a message that the core does not know: the connection, and the records
// of a response.
func (d *Driver) completeSend(e *event.Event, rest []core.Op, h Hooks) (link Link, err error) {
	if len(rest) == 0 || len(e.Send) != 1 {
		return link, fmt.Errorf("%s: the event has %d messages, but %d operations follow it", e.Action, len(e.Send), len(rest))
	}
	m, op := &e.Send[0], &rest[0]
	switch op.Kind {
	case core.OpSendRequest:
		if op.Message.Pipelined {
			link = h.(Pipeliner).PipelineLink(op.Peer)
		} else {
			link = h.RequestLink(op.Peer)
		}
	case core.OpSendResponse:
		link = h.ResponseLink(op.Conn)
		if err := d.fill(op, h); err != nil {
			return link, err
		}
		if d.span != nil {
			m.Records = append(m.Records[:0], d.span.Runs...)
		}
	default:
		return link, fmt.Errorf("%s: the event is not followed by its send operation", e.Action)
	}
	m.Conn, m.External = link.Conn, link.External
	return link, nil
}

// complete adds the driver's fields to an event.
func (d *Driver) complete(e *event.Event, link Link) error {
	e.Node, e.Inc, e.Seq, e.Step = d.node, d.cfg.Incarnation, d.seq+1, d.step
	if e.Recv != nil {
		e.Recv.Conn, e.Recv.External = link.Conn, link.External
	}
	if !d.changed {
		e.Log = nil
	} else {
		if e.Log == nil {
			e.Log = new(event.LogChange)
		}
		*e.Log = d.change
	}
	start, end, flushed, digest := d.log.Bounds()
	if d.rebased {
		if e.Log != nil {
			e.Log.Digest, e.Log.NoDigest = 0, true
		}
	} else {
		e.State.Has |= event.HasDigest
		e.State.Digest = digest
	}
	return d.check(e, start, end, flushed)
}

// check validates an event against the disk. The event must not report more than the disk holds, and must report an
// election if its action saved one.
func (d *Driver) check(e *event.Event, start, end, flushed int64) error {
	if e.State.LogEnd != end {
		return fmt.Errorf("%s: the log ends at %d in the core, but at %d on disk", e.Action, e.State.LogEnd, end)
	}
	if e.State.Has&event.HasLogStart != 0 && e.State.LogStart != start {
		return fmt.Errorf("%s: the log starts at %d in the core, but at %d on disk", e.Action, e.State.LogStart, start)
	}
	if err := d.checkSnapshot(e); err != nil {
		return err
	}
	if claims := e.Durable != nil && e.Durable.Election; claims != d.hasSaved {
		return fmt.Errorf("%s: election mismatch: reported as saved: %v, actually saved: %v", e.Action, claims, d.hasSaved)
	}
	if e.Durable == nil {
		return nil
	}
	if e.Durable.LogEnd > flushed {
		return fmt.Errorf("%s: the log is flushed up to %d in the core, but up to %d on disk", e.Action, e.Durable.LogEnd, flushed)
	}
	s := d.saved
	if e.Durable.Election && (int32(s.Epoch) != e.State.Epoch || int32(s.Leader) != e.State.Leader || int32(s.Voted.ID) != e.State.Voted) {
		return fmt.Errorf("%s: the event's election differs from the saved election", e.Action)
	}
	return nil
}

// dataVersion returns the format version of the quorum-state file. The file lists the voters only while the quorum
// is static.
func (d *Driver) dataVersion(dynamic bool) int16 {
	if dynamic {
		return 1
	}
	return d.cfg.QuorumState.Version
}

func toStored(e core.Election) quorumstate.Election {
	return quorumstate.Election{
		Epoch: int32(e.Epoch), Leader: int32(e.Leader),
		Voted: int32(e.Voted.ID), VotedDirectory: e.Voted.Directory,
	}
}

func fromStored(e quorumstate.Election) core.Election {
	return core.Election{
		Epoch: core.Epoch(e.Epoch), Leader: core.ReplicaID(e.Leader),
		Voted: core.ReplicaKey{ID: core.ReplicaID(e.Voted), Directory: e.VotedDirectory},
	}
}
