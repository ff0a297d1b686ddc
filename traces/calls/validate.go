// Package calls validates the state machine calls and append results that nodes recorded, against the properties of
// spec/users.
//
// The committed log is assumed to consist of the batches that any node has applied. [Stream] validates the calls in a
// node's recording, which include digests of the state. This file reads the calls-N.ndjson of earlier releases.
package calls

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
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
}

// Violation is an event that violates a property of spec/users.
type Violation struct {
	Property string `json:"property"`
	File     string `json:"file"`
	Line     int    `json:"line"`
	Reason   string `json:"reason"`
}

// Text describes the result in one line.
func (r *Result) Text() string {
	if v := r.Violation; v != nil {
		return fmt.Sprintf("rejected: %s:%d violates %s: %s", v.File, v.Line, v.Property, v.Reason)
	}
	text := fmt.Sprintf("accepted: %d calls of state machines and clients", r.Events)
	if s := r.State; s != nil {
		text += fmt.Sprintf("; compared between processes: %d batches, %d states, %d of %d loaded snapshots",
			s.Batches, s.States, s.LoadsCompared, s.Loads)
		if k := s.OtherKey; k != (Uncompared{}) {
			text += fmt.Sprintf("; not compared, for lack of a shared key: %d batches, %d states, %d loaded snapshots",
				k.Batches, k.States, k.Loads)
		}
	}
	return text
}

// Find returns the paths of the call recordings in a directory.
func Find(dir string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		separate, _ := filepath.Match("calls-*.ndjson", e.Name())
		if separate || segments.IsName(e.Name()) && segments.IsRecording(path) {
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
	epoch   int32
	control bool
	digest  uint64
	applied position // where a node first applied the record
}

type validator struct {
	Result
	log map[int64]record
}

func (v *validator) reject(at position, property, format string, args ...any) {
	if v.Violation == nil {
		v.Violation = &Violation{property, at.file, at.line, fmt.Sprintf(format, args...)}
	}
}

// Validate checks the files of one run. An error means that a file is unreadable or malformed.
func Validate(paths []string) (*Result, error) {
	separate := slices.DeleteFunc(slices.Clone(paths), segments.IsRecording)
	res, err := validateSeparate(separate)
	if err != nil || res.Violation != nil || len(separate) == len(paths) {
		return res, err
	}
	s := Stream{v: validator{Result: *res}}
	recordings := slices.DeleteFunc(slices.Clone(paths), func(p string) bool { return slices.Contains(separate, p) })
	_, err = segments.Each(segments.Selection{Paths: recordings}, s.Take)
	return s.Result(), err
}

func validateSeparate(paths []string) (*Result, error) {
	v := &validator{log: map[int64]record{}}
	for _, check := range []func(string) error{v.checkMachine, v.checkClaims} { // the first pass collects the log
		for _, path := range paths {
			if err := check(path); err != nil {
				return nil, err
			}
		}
	}
	return &v.Result, nil
}

// checkMachine checks the order of one node's state machine calls, and adds the applied records to the log.
func (v *validator) checkMachine(path string) error {
	var m machine
	return read(path, func(e *event.Event, at position) {
		v.checkOrder(&m, e, at)
		if e.Action == event.Apply {
			v.addBatch(e, at)
		}
	})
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

func (v *validator) addBatch(e *event.Event, at position) {
	for offset := e.Base; offset < e.End; offset++ {
		r := record{epoch: e.Epoch, control: len(e.Records) == 0, applied: at}
		if !r.control {
			r.digest = e.Records[offset-e.Base]
		}
		if old, ok := v.log[offset]; !ok {
			v.log[offset] = r
		} else if r.applied = old.applied; r != old {
			v.reject(at, "StateIsReplay", "a different record was applied at offset %d in %s:%d", offset, old.applied.file, old.applied.line)
		}
	}
}

// checkClaims compares one node's snapshots and append results with the log.
func (v *validator) checkClaims(path string) error {
	led := map[int32]bool{}
	open := map[uint64]int{} // number of proposed records that have not failed, by digest
	failed := map[uint64]position{}
	err := read(path, func(e *event.Event, at position) {
		switch e.Action {
		case event.Lead:
			led[e.Epoch] = true
		case event.Load:
			if r, ok := v.log[e.End-1]; ok && r.epoch != e.Epoch {
				v.reject(at, "StateIsReplay", "the snapshot ends in epoch %d, but the committed record at %d has epoch %d", e.Epoch, e.End-1, r.epoch)
			}
		case event.Propose, event.Failed, event.Committed:
			for i, digest := range e.Records {
				switch offset := e.Base + int64(i); e.Action {
				case event.Propose:
					open[digest]++
				case event.Failed:
					open[digest]--
					failed[digest] = at
				default:
					if r, ok := v.log[offset]; !ok || r.control || r.digest != digest || r.epoch != e.Epoch {
						v.reject(at, "CommittedIsTrue", "no node has applied this record of epoch %d at offset %d", e.Epoch, offset)
					}
				}
			}
		}
	})
	// Equal values are indistinguishable, so a reported failure is wrong only if more copies were committed than
	// are still open.
	first := position{}
	for _, r := range v.log {
		if at, ok := failed[r.digest]; ok && !r.control && led[r.epoch] {
			if open[r.digest]--; open[r.digest] < 0 && (first.line == 0 || at.line < first.line) {
				first = at
			}
		}
	}
	if first.line > 0 {
		v.reject(first, "FailedIsTrue", failedButCommitted)
	}
	return err
}

const failedButCommitted = "the append was reported as failed, " +
	"but one of its records was committed in an epoch that this node led"

// maxControlRecords bounds the length of a batch without Records.
const maxControlRecords = 1000

// read calls visit with each event of a file. It skips a torn line at the end of a process.
func read(path string, visit func(*event.Event, position)) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	var torn error
	lines := bufio.NewReader(file)
	for at := (position{path, 1}); ; at.line++ {
		line, err := lines.ReadBytes('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if line = bytes.TrimSpace(bytes.TrimPrefix(line, []byte("\ufeff"))); len(line) > 0 {
			var e event.Event
			malformed := decode(line, &e)
			switch {
			case torn != nil && (malformed != nil || e.Action != event.Start):
				return torn
			case malformed == nil:
				torn = nil
				visit(&e, at)
			default:
				if torn = fmt.Errorf("%s:%d: %w", path, at.line, malformed); !errors.Is(malformed, io.ErrUnexpectedEOF) {
					return torn
				}
			}
		}
		if err != nil {
			return nil
		}
	}
}

func decode(line []byte, e *event.Event) error {
	d := json.NewDecoder(bytes.NewReader(line))
	d.DisallowUnknownFields()
	switch err := d.Decode(e); {
	case err != nil:
		return err
	case e.Version != event.Version:
		return fmt.Errorf("format version %d, want %d", e.Version, event.Version)
	case e.Base < 0 || e.End < 0:
		return errors.New("an offset is negative")
	}
	switch n := e.End - e.Base; e.Action {
	case event.Apply:
		if n <= 0 || n != int64(len(e.Records)) && (len(e.Records) > 0 || n > maxControlRecords) {
			return fmt.Errorf("the batch from %d to %d has %d records", e.Base, e.End, len(e.Records))
		}
	case event.Start, event.Load, event.Snapshot, event.Lead, event.Close, event.Propose, event.Committed, event.Failed:
	default:
		return fmt.Errorf("unknown action %q", e.Action)
	}
	return nil
}
