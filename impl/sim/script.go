package sim

// This file names the parts of a run that can be left out, so that a failing run can be shrunk and repeated.

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Knob is a part of a run that can be left out: a kind of fault, or another feature that makes the run
// larger.
type Knob uint8

// The knobs up to Resign are faults injected at intervals. The following knobs, up to Wipe, affect random messages,
// writes and processes. The remaining knobs are properties of the whole run.
const (
	CrashOne Knob = iota
	CrashLeader
	CrashInStep
	CrashAll
	Storage
	FlipBit
	Partition
	OneWay
	Isolate
	ResetConnections
	Resign

	Loss
	Reset
	Duplicate
	Slow
	ClientLoss
	Aim
	CrashAgain
	Damage
	Wipe
	Pause
	Flap

	Drift
	SlowFlush
	FullDisk

	numKnobs
)

var knobNames = [numKnobs]string{
	"crash", "crash-leader", "crash-in-step", "crash-all", "storage", "bit-flip", "partition", "one-way", "isolate",
	"reset-connections", "resign",
	"loss", "reset", "duplicate", "slow", "client-loss", "crash-at-write", "crash-again", "damage", "wipe", "pause", "flap",
	"drift", "slow-flush", "full-disk",
}

// String returns the name.
func (k Knob) String() string { return knobNames[k] }

// Knobs is a set of Knob values.
type Knobs uint32

func (s Knobs) has(k Knob) bool { return s>>k&1 == 1 }

// With returns the set with k added.
func (s Knobs) With(k Knob) Knobs { return s | 1<<k }

// String returns the names, separated by commas.
func (s Knobs) String() string {
	var names []string
	for k := range numKnobs {
		if s.has(k) {
			names = append(names, k.String())
		}
	}
	return strings.Join(names, ",")
}

// Others returns the knobs that are not in the set.
func (s Knobs) Others() Knobs { return ^s & (1<<numKnobs - 1) }

// ParseKnobs parses comma-separated names. An empty text yields the empty set.
func ParseKnobs(text string) (Knobs, error) {
	var s Knobs
	if text == "" {
		return 0, nil
	}
	for name := range strings.SplitSeq(text, ",") {
		k := slices.Index(knobNames[:], name)
		if k < 0 {
			return 0, fmt.Errorf("sim: %q: want %s", name, strings.Join(knobNames[:], ", "))
		}
		s = s.With(Knob(k))
	}
	return s, nil
}

// Range is the numbers from First to Last.
type Range struct{ First, Last int64 }

// Ranges is a set of numbers, stored as ascending, disjoint ranges.
type Ranges []Range

func (l Ranges) has(n int64) bool {
	i, _ := slices.BinarySearchFunc(l, n, func(r Range, n int64) int {
		if r.Last < n {
			return -1
		}
		return 1
	})
	return i < len(l) && l[i].First <= n
}

// With returns the set with the numbers from first to last added.
func (l Ranges) With(first, last int64) Ranges {
	all := append(slices.Clone(l), Range{first, last})
	slices.SortFunc(all, func(a, b Range) int {
		if a.First < b.First {
			return -1
		}
		return 1
	})
	out := all[:1]
	for _, r := range all[1:] {
		if at := &out[len(out)-1]; at.Last == math.MaxInt64 || r.First <= at.Last+1 {
			at.Last = max(at.Last, r.Last)
		} else {
			out = append(out, r)
		}
	}
	return out
}

// String returns the format that ParseRanges reads, such as 3,7-9,12-.
func (l Ranges) String() string {
	var parts []string
	for _, r := range l {
		switch {
		case r.First == r.Last:
			parts = append(parts, fmt.Sprint(r.First))
		case r.Last == math.MaxInt64:
			parts = append(parts, fmt.Sprintf("%d-", r.First))
		default:
			parts = append(parts, fmt.Sprintf("%d-%d", r.First, r.Last))
		}
	}
	return strings.Join(parts, ",")
}

// ParseRanges parses comma-separated numbers and ranges. A range without an end is unbounded.
func ParseRanges(text string) (Ranges, error) {
	var l Ranges
	if text == "" {
		return nil, nil
	}
	for part := range strings.SplitSeq(text, ",") {
		first, last, isRange := strings.Cut(part, "-")
		if !isRange {
			last = first
		}
		a, err := strconv.ParseInt(first, 10, 64)
		b, err2 := int64(math.MaxInt64), error(nil)
		if last != "" || !isRange {
			b, err2 = strconv.ParseInt(last, 10, 64)
		}
		if err != nil || err2 != nil || a < 1 || b < a {
			return nil, fmt.Errorf("sim: invalid range %q: want positive numbers and ranges, such as 3,7-9,12-", text)
		}
		l = l.With(a, b)
	}
	return l, nil
}

// Happening is a fault of a run.
type Happening struct {
	// Number is the fault's position in the run, from 1. Skipped faults are counted too.
	Number int64
	At     Time
	Kind   Knob
	// Nodes holds the affected nodes, or 0. For a message, they are the sender and the receiver.
	Nodes [2]int32
}

// String returns one line, without a newline.
func (h *Happening) String() string {
	text := fmt.Sprintf("%6d  %9.3f ms  %s", h.Number, float64(h.At)/float64(millisecond), h.Kind)
	switch {
	case h.Nodes[1] > 0:
		text += fmt.Sprintf(" %d to %d", h.Nodes[0], h.Nodes[1])
	case h.Nodes[0] > 0:
		text += fmt.Sprintf(" of %d", h.Nodes[0])
	}
	return text
}

// happens assigns a number to a planned fault, and reports whether to inject it.
func (c *cluster) happens(k Knob, a, b *node) bool {
	c.stats.Faults++
	if c.cfg.Skip.has(c.stats.Faults) {
		return false
	}
	if c.sinks.Fault != nil {
		h := Happening{Number: c.stats.Faults, At: c.now, Kind: k}
		for i, n := range [...]*node{a, b} {
			if n != nil {
				h.Nodes[i] = int32(n.id)
			}
		}
		c.sinks.Fault(&h)
	}
	return true
}

// without disables the features that the configuration omits.
func (k *knobs) without(s Knobs) {
	for fault := range numFaults {
		if s.has(Knob(fault)) {
			k.weights[fault] = 0
		}
	}
	zero := func(of Knob, fields ...*int) {
		for _, f := range fields {
			if s.has(of) {
				*f = 0
			}
		}
	}
	zero(Isolate, &k.isolateLeader)
	zero(Loss, &k.loss)
	zero(Reset, &k.reset)
	zero(Duplicate, &k.duplicate)
	zero(Slow, &k.slow)
	zero(ClientLoss, &k.clientLoss)
	zero(Aim, &k.aim)
	zero(CrashAgain, &k.again)
	zero(Damage, &k.damage)
	zero(Wipe, &k.wipe)
	zero(Flap, &k.flap)
	zero(Drift, &k.drift)
	zero(FullDisk, &k.fullDisk)
	if s.has(Pause) {
		k.pauseEvery = 0
	}
	if s.has(SlowFlush) {
		k.flushMax = k.flushMin + millisecond
	}
}
