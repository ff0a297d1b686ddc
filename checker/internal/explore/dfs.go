package explore

// This file has the depth-first search.

import (
	"fmt"
	"time"
	"unsafe"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// depthFirst explores like Run, but with a stack. A state enters the visited set when it is pushed, so it is on the
// stack once, and the stack holds one behaviour with its pending siblings. A complete run has the same counts as a
// breadth-first run.
//
// A depth bound is sound: a state that is reached again by a shorter path is expanded again, since more of its
// successors may now be within the bound. The counts therefore equal those of a breadth-first run with the same
// bound.
func depthFirst(spec *Erased, opt Options) (result *report.Result, err error) {
	switch {
	case opt.Exact:
		return nil, fmt.Errorf("a depth-first search does not support exact comparison")
	case opt.Projected:
		return nil, fmt.Errorf("a depth-first search cannot count states without budgets")
	case opt.onDisk():
		return nil, fmt.Errorf("a depth-first search runs in memory: -mem, -dir and checkpoints need a breadth-first search")
	case opt.MaxDepth > maxDepth:
		return nil, fmt.Errorf("a depth-first search supports a depth bound of at most %d", maxDepth)
	case opt.Workers > 1:
		return nil, fmt.Errorf("a depth-first search supports only one worker, not %d", opt.Workers)
	}
	w, err := NewWalker(spec, &opt)
	if err != nil {
		return nil, err
	}
	d := &depthSearch{Walker: w, opt: opt, stack: NewStack(spec.Type), seen: store.NewSeen(16, opt.MaxDepth > 0), began: time.Now()}
	defer d.seen.Free()
	w.Path = d.stack.Path
	defer w.Recover(&err)
	d.Begin()
	if len(d.Children) == 0 {
		return nil, fmt.Errorf("%s has no initial state", d.Info.Name)
	}
	stop := d.report()
	defer stop()
	initial := d.push(1)
	d.explore()
	d.Finish()
	if d.cut == 0 && d.limitedBy == "" && !d.done {
		if err := validateMerging(w.spec, &opt, w.Selected, uint64(d.seen.N)); err != nil {
			return nil, err
		}
	}
	return d.result(initial)
}

// depthSearch is a depth-first search.
type depthSearch struct {
	*Walker
	opt       Options
	seen      *store.Seen
	stack     Stack
	began     time.Time
	known     contract.PropSet
	found     [contract.MaxProperties][]uint32 // the edges of a counterexample, by property
	deepest   uint32
	cut       int // the number of states that were not expanded because of the depth bound
	limitedBy string
	done      bool
	shown     progress
	touched   uint64
}

// The visited set stores a depth for each state, with two flags. counted means that the state's steps were counted.
// cutOff means that the state was not expanded because of the depth bound.
const (
	counted  = 1 << 31
	cutOff   = 1 << 30
	depthOf  = cutOff - 1
	maxDepth = depthOf // the largest supported depth bound
)

func (d *depthSearch) explore() {
	context := ContextOf(&d.opt)
	bounded := d.opt.MaxDepth > 0
	for n := uint64(0); d.stack.Len() > 0 && !d.done; n++ {
		if n%1024 == 0 {
			d.shown.distinct.Store(uint64(d.seen.N))
			d.shown.generated.Store(d.Generated)
			d.shown.level.Store(uint64(d.deepest))
			d.shown.queue.Store(uint64(d.stack.Len()))
			if context.Err() != nil {
				d.limitedBy = "canceled"
				return
			}
		}
		if d.opt.MaxDistinct > 0 && uint64(d.seen.N) >= d.opt.MaxDistinct {
			d.limitedBy = "states"
			return
		}
		state, top := d.stack.Top()
		if top.Expanded {
			d.stack.Pop()
			continue
		}
		first := true
		if bounded {
			place, _ := d.seen.Add(top.Fp)
			v := d.seen.Value(place)
			if v&depthOf < top.Depth { // the state has since been expanded at a smaller depth
				d.stack.Pop()
				continue
			}
			if int(top.Depth) >= d.opt.MaxDepth {
				d.deepest = max(d.deepest, top.Depth)
				if v&cutOff == 0 {
					d.cut++
					d.seen.SetValue(place, v|cutOff)
				}
				d.stack.Pop()
				continue
			}
			if v&cutOff != 0 {
				d.cut--
			}
			first = v&counted == 0
			d.seen.SetValue(place, v&^cutOff|counted)
		}
		top.Expanded = true
		d.deepest = max(d.deepest, top.Depth)
		if first {
			d.expand(state)
		} else {
			d.Enumerate(state)
		}
		d.push(top.Depth + 1)
	}
}

// push checks the children and pushes the new ones, so that the first child is on top.
func (d *depthSearch) push(depth uint32) (fresh int) {
	var touched uint64
	for i := range d.Children {
		touched ^= d.seen.Touch(d.Children[i].Fp)
	}
	d.touched = touched // keeps the compiler from removing the loads
	for i := len(d.Children) - 1; i >= 0; i-- {
		k := &d.Children[i]
		place, isNew := d.seen.Add(k.Fp)
		violated := k.Violated
		if isNew {
			fresh++
			v, _ := d.Check(k)
			violated = violated.Or(v)
		}
		violated = violated.Without(d.known)
		if violated.Any() {
			d.recordViolation(violated, k.Edge)
		}
		wanted := isNew
		if d.seen.Values != nil {
			if old := d.seen.Value(place); isNew || depth < old&depthOf {
				d.seen.SetValue(place, depth|old&^depthOf)
				wanted = true
			}
		}
		if wanted {
			d.stack.Push(k.State, Entry{Fp: k.Fp, Edge: k.Edge, Depth: depth})
		}
	}
	return fresh
}

func (d *depthSearch) recordViolation(violated contract.PropSet, edge uint32) {
	edges := append(d.stack.Path(), edge)
	for i := range each(violated) {
		d.found[i] = edges
	}
	d.known = d.known.Or(violated)
	d.done = violated.Without(d.Restating).Any() && !d.opt.KeepGoing
}

func (d *depthSearch) result(initial int) (*report.Result, error) {
	if d.cut > 0 && !d.done && d.limitedBy == "" {
		d.limitedBy = "depth"
	}
	r := &report.Result{
		LimitedBy: d.limitedBy, Order: report.DepthFirst, Distinct: uint64(d.seen.N), Initial: uint64(initial),
		Depth: int(d.deepest), Partial: d.limitedBy != "" && d.limitedBy != "depth",
		TableBytes: d.seen.Peak, Memory: report.Memory{Tables: d.seen.Peak, Frontier: d.stack.peak()},
	}
	d.fillResult(r, d.began)
	r.Properties = verdicts(d.Info, d.Selected, d.known, d.reached, d.limitedBy != "" || d.done)
	r.MarkUntested(d.Info, d.reached)
	known := d.known.And(contract.Below(len(d.Info.Properties)))
	for i := range each(known.Without(d.Restating), known.And(d.Restating)) {
		v, err := d.Violation(i, d.found[i])
		if err != nil {
			return nil, err
		}
		r.Status, r.Violations = report.Violated, append(r.Violations, v)
	}
	return r, nil
}

// Entry describes a state on the stack.
type Entry struct {
	Fp          uint64
	Edge, Depth uint32
	// Expanded marks an entry of the current behaviour. The entries above it are its successors.
	Expanded bool
	SortKey  float32 // in a swarm search, the random key that orders siblings
}

const (
	segmentBits = 10
	segmentLen  = 1 << segmentBits
)

// Stack is a stack of states and their entries. It is stored in segments, so that it can grow without copying and can
// shrink.
type Stack struct {
	states       store.List
	segments     []*[segmentLen]Entry
	stateSize    int
	peakSegments int
}

// NewStack returns an empty stack for states of type t.
func NewStack(t *store.Type) Stack {
	return Stack{states: store.NewList(t, segmentBits), stateSize: t.Size}
}

// peak returns the stack's peak size in bytes.
func (s *Stack) peak() uint64 {
	return uint64(s.peakSegments) * segmentLen * (uint64(s.stateSize) + uint64(unsafe.Sizeof(Entry{})))
}

func (s *Stack) Len() int { return s.states.Len() }

func (s *Stack) Clear() { s.states.Truncate(0) }

// Push adds a copy of a state.
func (s *Stack) Push(state State, e Entry) {
	n := s.Len()
	if n == len(s.segments)*segmentLen {
		s.segments = append(s.segments, new([segmentLen]Entry))
		s.peakSegments = max(s.peakSegments, len(s.segments))
	}
	s.segments[n/segmentLen][n%segmentLen] = e
	s.states.Append(state)
}

func (s *Stack) Top() (State, *Entry) {
	i := s.Len() - 1
	return s.states.At(i), &s.segments[i/segmentLen][i%segmentLen]
}

func (s *Stack) Pop() {
	s.states.Truncate(s.Len() - 1)
	if keep := s.Len()/segmentLen + 2; len(s.segments) > keep {
		s.segments[len(s.segments)-1] = nil
		s.segments = s.segments[:keep]
		s.states.Shrink()
	}
}

// Path returns the edges of the current behaviour.
func (s *Stack) Path() []uint32 {
	var edges []uint32
	for i := range s.Len() {
		if e := &s.segments[i/segmentLen][i%segmentLen]; e.Expanded {
			edges = append(edges, e.Edge)
		}
	}
	return edges
}
