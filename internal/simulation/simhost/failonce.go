package simhost

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Faults that are drawn by time hit the frequent calls, and hardly ever the rare ones. This file draws them by call stack instead.
// Each way of reaching the disk then fails equally often, and new code needs no entry in any list.

// FailOnce selects some call stacks, and fails one of the first calls with each. It is not safe for concurrent use.
type FailOnce struct {
	share, turn uint64
	random      *rand.Rand
	// callsLeft counts the calls of a stack up to the one that fails. It is 0 if none will.
	callsLeft map[stack]int
}

// NewFailOnce selects one stack in share. As many consecutive turns select each stack once.
func NewFailOnce(share, turn uint64) *FailOnce {
	return &FailOnce{share: share, turn: turn, random: rand.New(rand.NewPCG(turn, share)), callsLeft: map[stack]int{}}
}

// Fails reports whether the caller's operation is to fail, and if so the places in impl that have led to it.
func (f *FailOnce) Fails() (where string, fails bool) {
	var s stack
	runtime.Callers(2, s[:])
	left, isKnown := f.callsLeft[s]
	if !isKnown && f.selects(s) {
		// Mostly the first call, since it may be the only one. Later ones meet other states.
		choices := []int{1, 1, 1, 1, 2, 2, 4, 16}
		left = choices[f.random.IntN(len(choices))]
	}
	f.callsLeft[s] = max(left-1, 0)
	if left != 1 {
		return "", false
	}
	return s.String(), true
}

func (f *FailOnce) selects(s stack) bool {
	h := fnv.New32a()
	h.Write([]byte(s.String())) // addresses would differ between builds
	return (uint64(h.Sum32()>>8)+f.turn)%f.share == 0
}

// stack is the innermost part of a call stack.
type stack [32]uintptr

// String lists the frames in impl.
func (s stack) String() string {
	var places []string
	frames := runtime.CallersFrames(s[:])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if strings.Contains(frame.Function, "/quorate/impl/") {
			name := frame.Function[strings.LastIndex(frame.Function, "/")+1:]
			places = append(places, fmt.Sprint(name, ":", frame.Line))
		}
	}
	return strings.Join(places, " ")
}

// diskCalls is the state of [World.FailDiskCalls].
type diskCalls struct {
	*FailOnce
	until  time.Time
	report func(verb, name, where string)
}

// FailDiskCalls lets the selected calls to the disks fail with EIO, for a time. It applies to the processes that have called
// [Process.LetCallsFail]. report is told of each failure, and must not use the world.
func (w *World) FailDiskCalls(f *FailOnce, d time.Duration, report func(verb, name, where string)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.diskCalls = diskCalls{f, time.Now().Add(d), report}
}

// LetCallsFail subjects the process to [World.FailDiskCalls].
func (p *Process) LetCallsFail() {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.callsMayFail = true
}

// readPlace identifies a read that has failed, and has not been repeated yet.
type readPlace struct {
	name string
	at   int64
}

// failsOnce returns the error of a call to the disk that is selected to fail, or nil. The caller holds the world's lock.
func (p *Process) failsOnce(how use, name string) error {
	calls := p.w.diskCalls
	if p.dead || !p.callsMayFail || !pending(calls.until) {
		return nil
	}
	isRead, place := how.verb == "read", readPlace{name, how.at}
	if i := slices.Index(p.failedReads, place); isRead && i >= 0 {
		p.failedReads = slices.Delete(p.failedReads, i, i+1)
		return nil // the repetition has another stack, and two failed reads would rightly count as damage
	}
	where, fails := calls.Fails()
	if !fails {
		return nil
	}
	if isRead {
		p.failedReads = append(p.failedReads, place)
	}
	calls.report(how.verb, name, where)
	return p.faultError(FailingDisk, syscall.EIO)
}
