package stages

import (
	"bytes"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
)

// mark begins the command of a call that is being followed.
var mark = []byte("followed")

// Recorder follows calls through the voters of a quorum. Its zero value is ready to use.
type Recorder struct {
	following atomic.Bool

	mu       sync.Mutex // guards the following fields, and the replicas
	replicas []*replica
	calls    []call
	current  call
	caller   *replicated.Node // of the current call
}

type call struct {
	began, ended time.Time
	leader       *replica
	offset       core.Offset // of its batch
}

// replica has the steps in which a node's log end, flushed offset and high watermark have advanced.
type replica struct {
	recorder                  *Recorder
	appends, flushes, commits steps
	written                   time.Time // the end of the last write to a segment
	leads                     bool
}

type step struct {
	end            core.Offset
	began, written time.Time
}

type steps []step

func (s *steps) add(next step) {
	if len(*s) == 0 || next.end > (*s)[len(*s)-1].end {
		*s = append(*s, next)
	}
}

// of returns the first step that covers an offset.
func (s steps) of(offset core.Offset) (step, bool) {
	i := sort.Search(len(s), func(i int) bool { return s[i].end > offset })
	if i == len(s) {
		return step{}, false
	}
	return s[i], true
}

// Watch changes the configuration of a voter, whose Tune must set a file system.
func (r *Recorder) Watch(cfg *replicated.Config) {
	p, tune := &replica{recorder: r}, cfg.Tune
	cfg.Machine = watchedMachine{cfg.Machine, p}
	cfg.Tune = func(cfg *node.Config) {
		tune(cfg)
		cfg.Observer, cfg.FS = p, segmentFS{cfg.FS, p.wrote}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.replicas = append(r.replicas, p)
}

// Call calls write, which applies a command of at least eight bytes at the leader. It follows one such call at a time.
func (r *Recorder) Call(leader *replicated.Node, command []byte, write func(command []byte) error) error {
	if !r.following.CompareAndSwap(false, true) {
		return write(command)
	}
	defer r.following.Store(false)
	command = bytes.Clone(command)
	copy(command, mark)
	r.mu.Lock()
	r.current, r.caller = call{began: time.Now()}, leader
	r.mu.Unlock()

	err := write(command)

	r.mu.Lock()
	defer r.mu.Unlock()
	r.current.ended = time.Now()
	if err == nil && r.current.leader != nil {
		r.calls = append(r.calls, r.current)
	}
	return err
}

// Stepped implements [node.Observer].
func (p *replica) Stepped(began, _ time.Time, s node.State) {
	p.recorder.mu.Lock()
	defer p.recorder.mu.Unlock()
	p.leads = s.Role == core.Leader
	p.appends.add(step{end: s.LogEnd, began: began, written: p.written})
	p.flushes.add(step{end: s.Flushed, began: began})
	p.commits.add(step{end: s.HighWatermark, began: began})
}

func (p *replica) wrote() {
	p.recorder.mu.Lock()
	defer p.recorder.mu.Unlock()
	p.written = time.Now()
}

// watchedMachine finds the batch of the call that is being followed.
type watchedMachine struct {
	replicated.StateMachine
	replica *replica
}

func (m watchedMachine) Apply(command []byte) []byte {
	if r := m.replica.recorder; bytes.HasPrefix(command, mark) {
		r.mu.Lock()
		if m.replica.leads {
			r.current.leader, r.current.offset = m.replica, core.Offset(r.caller.Status().Applied)
		}
		r.mu.Unlock()
	}
	return m.StateMachine.Apply(command)
}

// segmentFS calls a function after each write to a segment of the log.
type segmentFS struct {
	fs.FS
	wrote func()
}

func (s segmentFS) Create(name string) (fs.File, error) { return s.open(name, s.FS.Create) }
func (s segmentFS) Open(name string) (fs.File, error)   { return s.open(name, s.FS.Open) }

func (s segmentFS) open(name string, open func(string) (fs.File, error)) (fs.File, error) {
	f, err := open(name)
	if err != nil || !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return segment{f, s.wrote}, nil
}

type segment struct {
	fs.File
	wrote func()
}

func (s segment) WriteAt(b []byte, at int64) (int, error) {
	defer s.wrote()
	return s.File.WriteAt(b, at)
}
