// Package recording writes a node's recording: one stream with the events of its replica, its state machine and its
// setup (traces/README.md).
//
//	loop, applier, controller ─► Recorder (memory) ─► one goroutine ─► files (files.go)
//
// No caller waits for the disk. If the disk is full or too slow, entries are dropped until the loop begins a new
// segment with the replica's whole state. A killed process loses the entries of its last writeDelay.
//
// Callers pass fast hashes of logs, batches and states. Only keyed digests of those are written (digests.go).
package recording

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/digest"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/calls"
	"github.com/quorate/quorate/traces/event/setup"
)

const (
	// MinLimit is the smallest limit on the size of a recording.
	MinLimit = 64 << 10
	// writeDelay is how long entries wait for further ones, to share a write. Elections and setup do not wait.
	writeDelay = 50 * time.Millisecond
	// retryDelay is the pause after a failed write.
	retryDelay = time.Second
	// patience bounds the wait for the disk when a recording starts or stops.
	patience = 3 * time.Second
	// maxQueued bounds the bytes that wait for the disk.
	maxQueued = 8 << 20
)

// Errors of Start and Stop.
var (
	ErrOn  = errors.New("the node is already recording")
	ErrOff = errors.New("the node is not recording")

	errSlow = errors.New("the disk is too slow")
)

// Config configures a Recorder.
type Config struct {
	FS   fs.FS
	Node int32
	// Limit bounds the total size of a recording's files. 0 means no limit.
	Limit int64
	// Key is the key of the digests. If it is empty, a random one is used for as long as the process runs.
	Key []byte
	// StateVersion is the version of the digests of states.
	StateVersion uint8
	Log          *slog.Logger
}

// Recorder records the entries of one process while it is started. It is safe for concurrent use.
type Recorder struct {
	cfg     Config
	on, due atomic.Bool

	mu     sync.Mutex // guards the following fields, and those of session
	s      *session   // nil if not started
	status Status
	call   calls.Event // reused, to save an allocation
	// controller and snapshot are repeated at the start of each segment.
	controller *setup.Event
	snapshot   *calls.Event
	claimed    int32 // the epoch that the controller leads, or 0
}

// Status describes a Recorder.
type Status struct {
	// Path is the current file, or empty. Events counts the replica's events in the latest recording.
	Path   string
	Events int64
	// Gaps counts how often entries began to be lost.
	Gaps uint64
}

// session is the time from Start to Stop.
type session struct {
	process int64
	packed  bool
	keyer   keyer
	index   int64 // the number of entries so far, including lost ones
	setups  int64 // the number of setup events so far
	// queue holds the parts that are not written yet. New entries go to the last, and are dropped if there is none.
	queue   []*part
	lost    error // why entries are being dropped, or nil
	failing bool  // nothing was written since the last loss
	stopped bool
	// wake fires when the writer has work. waiting is set once it is armed.
	wake    *time.Timer
	waiting bool
	done    chan struct{}
}

// part is the unwritten part of a segment.
type part struct {
	header  *event.Segment // nil once it is written
	entries []byte
}

// New returns a recorder that is not started.
func New(cfg Config) *Recorder {
	cfg.Log = cmp.Or(cfg.Log, slog.Default()).With("node", int(cfg.Node))
	return &Recorder{cfg: cfg}
}

// Start continues the recording at path, or creates it, before the replica starts. It does nothing if path is empty.
// It fails only if the path cannot be right and the recording is not optional: a full or slow disk makes a gap.
func (r *Recorder) Start(path string, optional bool) error {
	if path == "" {
		return nil
	}
	err := r.start(path, false)
	if err != nil && optional {
		r.cfg.Log.Error("running without a trace: the file cannot be continued", "file", path, "error", err)
		return nil
	}
	return err
}

// StartNew creates a recording of a running replica, which begins with the next [Recorder.Checkpoint].
func (r *Recorder) StartNew(path string) error { return r.start(path, true) }

func (r *Recorder) start(path string, running bool) error {
	if r.On() {
		return ErrOn
	}
	if limit := r.cfg.Limit; limit != 0 && limit < MinLimit {
		return fmt.Errorf("the limit on the recording is %d bytes: want 0 for none, or at least %d", limit, MinLimit)
	}
	if err := digest.CheckKey(r.cfg.Key); err != nil && len(r.cfg.Key) > 0 {
		return err
	}
	probed := make(chan error, 1)
	go func() { probed <- probe(r.cfg.FS, path, running) }()
	err := errSlow
	select {
	case err = <-probed:
	case <-time.After(patience):
	}
	if err != nil && (running || isMistake(err)) {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.s != nil {
		return ErrOn
	}
	r.s = &session{
		process: 1 + rand.Int64N(1<<52), packed: strings.HasSuffix(path, event.BinaryExt),
		wake: time.NewTimer(time.Hour), done: make(chan struct{}), keyer: keyer{Hasher: digest.New(r.cfg.Key)},
	}
	r.status.Path, r.status.Events, r.snapshot = path, 0, nil
	if !running {
		r.beginSegment()
	}
	r.on.Store(true)
	r.due.Store(running)
	go r.write(r.s, &files{fsys: r.cfg.FS, path: path, limit: r.cfg.Limit})
	return nil
}

// Seal adds the last entry of the recording, without waiting. Stop must follow.
func (r *Recorder) Seal() {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.s
	if s == nil || s.stopped {
		return
	}
	if s.lost != nil {
		r.beginSegment() // it marks the gap
	}
	if s.index > 0 {
		r.add(&event.Entry{End: event.EndOfRecording})
	}
	s.stopped = true
	r.due.Store(false)
	s.wake.Reset(0)
}

// Stop ends the recording, and waits a limited time for its last write.
func (r *Recorder) Stop() error {
	r.Seal()
	r.mu.Lock()
	s, path := r.s, r.status.Path
	r.s, r.status.Path = nil, ""
	r.on.Store(false)
	r.mu.Unlock()
	if s == nil {
		return ErrOff
	}
	select {
	case <-s.done:
		return s.lost
	case <-time.After(patience):
		return fmt.Errorf("%s: %w", path, errSlow)
	}
}

// On reports whether the recorder is started.
func (r *Recorder) On() bool { return r.on.Load() }

// Due reports whether the recorder waits for a call of Checkpoint.
func (r *Recorder) Due() bool { return r.due.Load() }

// Status returns the current status.
func (r *Recorder) Status() Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.status
}

// Checkpoint begins a segment with a replica's configuration, and the event that holds its state.
func (r *Recorder) Checkpoint(replica *event.Replica, state *event.Entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.s == nil || r.s.stopped {
		return
	}
	r.due.Store(false)
	r.beginSegment()
	r.add(&event.Entry{Replica: replica})
	r.add(state)
}

// Record records an entry, and keeps no part of it.
func (r *Recorder) Record(e *event.Entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.s != nil {
		r.add(e)
	}
}

// Call records a call of the state machine or of a client.
func (r *Recorder) Call(c calls.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.call = c
	r.call.Version = calls.Version
	if c.Action == calls.Snapshot || c.Action == calls.Load {
		r.snapshot = new(r.call)
	}
	if r.s != nil {
		r.add(&event.Entry{Call: &r.call})
	}
}

// Setup records a setup event. It must get all of them, even while the recorder is not started. It never fails.
func (r *Recorder) Setup(e *setup.Event) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	e.V, e.Node, e.Process, e.Seq = setup.Version, r.cfg.Node, 1, 1
	r.summarize(e)
	if r.s != nil {
		r.s.setups++
		e.Seq = r.s.setups
		r.add(&event.Entry{Setup: e})
	}
	return nil
}

// summarize updates the summary of the controller.
func (r *Recorder) summarize(e *setup.Event) {
	switch e.Action {
	case "Claim", "Fetch": // the next event completes the change
		r.controller = nil
		return
	case "Activate":
		r.claimed = e.Epoch
	case "StepDown", "Start":
		r.claimed = 0
	}
	if e.Image != nil {
		r.controller = &setup.Event{V: e.V, Node: e.Node, Image: e.Image, Memory: e.Memory, Epoch: r.claimed}
	}
}

func (r *Recorder) beginSegment() {
	s := r.s
	header := &event.Segment{
		Node: r.cfg.Node, Process: s.process, Index: s.index, Lost: s.lost != nil,
		Key: s.keyer.KeyID(), StateVersion: r.cfg.StateVersion, Controller: r.controller,
	}
	if r.snapshot != nil {
		header.Snapshot = new(*s.keyer.keyedCall(r.snapshot))
	}
	s.queue = append(s.queue, &part{header: header})
	s.lost = nil
}

// killable is the file system of a simulated process, whose goroutines outlive it. The simulation lets those write the entries
// from before its end, so that a crash hides no step from the validator.
type killable interface{ Killed() bool }

func (r *Recorder) add(e *event.Entry) {
	if process, ok := r.cfg.FS.(killable); ok && process.Killed() {
		return
	}
	s := r.s
	s.index++
	if len(s.queue) == 0 || s.lost != nil || s.stopped {
		return
	}
	last := s.queue[len(s.queue)-1]
	if len(last.entries) > maxQueued {
		r.lose(s, errSlow)
		return
	}
	e = s.keyer.keyed(e)
	if s.packed {
		last.entries = event.AppendUnpacked(last.entries, e)
	} else {
		last.entries = event.AppendEntry(last.entries, e)
	}
	if e.Event != nil {
		r.status.Events++
	}
	switch large := r.cfg.Limit > 0 && int64(len(last.entries)) > r.cfg.Limit/filesPerLimit; {
	case large || urgent(e):
		s.wake.Reset(0)
	case !s.waiting:
		s.wake.Reset(writeDelay)
	}
	s.waiting = true
}

// urgent reports whether an entry is rare, and says much about what the next process must find.
func urgent(e *event.Entry) bool {
	if e.Event != nil {
		return e.Event.Durable != nil && e.Event.Durable.Election
	}
	return e.Call == nil
}

// lose drops all entries until the next segment.
func (r *Recorder) lose(s *session, why error) {
	if !s.failing {
		r.status.Gaps++
	}
	s.lost, s.failing = why, true
}
