// Package calls validates the state machine calls and append results that nodes recorded, against the properties of
// spec/designs/users.
//
// The committed log is assumed to consist of the batches that any node has applied. Start at [Stream].
package calls

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	event "github.com/quorate/quorate/traces/event/calls"
	"github.com/quorate/quorate/traces/internal/segments"
)

// Result is the verdict on the files of one run.
type Result struct {
	Events int `json:"events"`
	// Violation is the first violation found, or nil.
	Violation *Violation `json:"violation,omitempty"`
	// State is nil for the files of earlier releases, which have no digests of the state.
	State *StateStats `json:"state,omitempty"`

	shown *shown // nil unless there is a violation or an undecided difference
}

// Violation is an event that violates a property of spec/designs/users.
type Violation struct {
	Property string `json:"property"`
	File     string `json:"file"`
	Line     int    `json:"line"`
	Reason   string `json:"reason"`
}

var oldName = regexp.MustCompile(`^calls-.*\.ndjson(\.(zst|gz|bz2|xz|lz4))?$`)

// Find returns the paths of the call recordings in a directory.
func Find(dir string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if oldName.MatchString(e.Name()) || segments.IsName(e.Name()) && segments.IsRecording(path) {
			paths = append(paths, path)
		}
	}
	return paths, err
}

// position is the file and line of an event.
type position struct {
	file string
	line int
}

// record is a committed record.
type record struct {
	epoch  int32
	digest uint64
}

type validator struct{ Result }

func (v *validator) reject(at position, property, format string, args ...any) {
	if v.Violation == nil {
		v.Violation = &Violation{property, at.file, at.line, fmt.Sprintf(format, args...)}
		v.shown = &shown{[]shownCall{{at, "violates " + property}}}
	}
}

// Validate is [Stream] for the files of one run, which may be recordings or the calls-N.ndjson of earlier releases. An
// error means that a file is unreadable or malformed.
func Validate(paths []string) (*Result, error) {
	old := slices.DeleteFunc(slices.Clone(paths), segments.IsRecording)
	recordings := slices.DeleteFunc(slices.Clone(paths), func(p string) bool { return slices.Contains(old, p) })
	var converted Stream
	calls, err := convert(old, converted.Take)
	if err != nil {
		return nil, err
	}
	// Their digests cannot be compared with those of a recording.
	s := Stream{v: validator{Result{Events: calls, Violation: converted.v.Violation, shown: converted.v.shown}}}
	if s.v.Violation == nil && len(recordings) > 0 {
		_, err = segments.Each(segments.Selection{Paths: recordings}, s.Take)
	}
	return s.Result(), err
}

// machine is the position of a state machine.
type machine struct {
	applied int64
	epoch   int32 // of the last applied record
	closed  bool
	unknown bool // the recording began late, and has not shown the position yet
}

// checkOrder checks that a call may follow the earlier ones.
func (v *validator) checkOrder(m *machine, e *event.Event, at position) {
	v.Events++
	if m.closed && slices.Contains([]event.Action{event.Load, event.Apply, event.Snapshot, event.Lead}, e.Action) {
		v.reject(at, "QuietAfterShutdown", "%s follows Close", e.Action)
	}
	const reached = "but the state machine has applied up to %d"
	switch {
	case m.unknown:
	case e.Action == event.Load && e.End < m.applied:
		v.reject(at, "StateIsReplay", "the snapshot ends at %d, "+reached, e.End, m.applied)
	case e.Action == event.Apply && e.Base != m.applied:
		v.reject(at, "StateIsReplay", "the batch starts at %d, "+reached, e.Base, m.applied)
	case e.Action == event.Snapshot && (e.End != m.applied || e.Epoch != m.epoch):
		v.reject(at, "StateIsReplay", "the snapshot is named (%d, epoch %d), but holds the state at (%d, epoch %d)",
			e.End, e.Epoch, m.applied, m.epoch)
	case e.Action == event.Lead && e.Epoch != m.epoch:
		v.reject(at, "LeaderCaughtUp",
			"the state machine became the leader of epoch %d, but its last record has epoch %d", e.Epoch, m.epoch)
	}
	switch e.Action {
	case event.Start:
		*m = machine{}
	case event.Close:
		m.closed = true
	case event.Load, event.Apply:
		m.applied, m.epoch, m.unknown = e.End, e.Epoch, false
	}
}
