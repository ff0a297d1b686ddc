package stages

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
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

// mark begins the command of a call that is being followed. The index of the call comes next.
var mark = []byte("followed")

// Recorder follows calls through the voters of a quorum. Its zero value is ready to use.
type Recorder struct {
	// OneIn is the number of calls of which one is followed, on average. If it is 0, all are.
	OneIn   int
	arrived atomic.Uint64

	mu       sync.Mutex // guards the following fields, and the replicas
	replicas []*replica
	calls    []call
}

type call struct {
	began, ended time.Time // ended is zero unless the call has succeeded
	caller       *replicated.Node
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

// Call calls write, which applies a command of at least 16 bytes at the leader. It follows a random sample of the calls.
func (r *Recorder) Call(leader *replicated.Node, command []byte, write func(command []byte) error) error {
	if !r.sample() {
		return write(command)
	}
	command = bytes.Clone(command)
	r.mu.Lock()
	index := len(r.calls)
	r.calls = append(r.calls, call{began: time.Now(), caller: leader})
	r.mu.Unlock()
	copy(command, mark)
	binary.BigEndian.PutUint64(command[len(mark):], uint64(index))

	if err := write(command); err != nil {
		return err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls[index].ended = time.Now()
	return nil
}

// sample decides whether to follow a call. That must not depend on the calls in progress, since the first call after a
// commit has just missed a batch. The very first call is followed, so that the shortest run has a result.
func (r *Recorder) sample() bool {
	number := r.arrived.Add(1)
	random := rand.NewPCG(number, number) // a shared generator would need a lock
	return number == 1 || random.Uint64()%uint64(max(1, r.OneIn)) == 0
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

// watchedMachine finds the batch of each call that is being followed.
type watchedMachine struct {
	replicated.StateMachine
	replica *replica
}

func (m watchedMachine) Apply(command []byte) []byte {
	if r := m.replica.recorder; bytes.HasPrefix(command, mark) {
		r.mu.Lock()
		if m.replica.leads {
			c := &r.calls[binary.BigEndian.Uint64(command[len(mark):])]
			c.leader, c.offset = m.replica, core.Offset(c.caller.Status().Applied)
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
