// Package trace records the actions of registry instances, under their names in spec/kafkasql, and validates them.
package trace

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"sync"
)

// Event is one action. Fields that do not apply to it are zero.
type Event struct {
	// Seq numbers the events of a recorder from 1.
	Seq    int64  `json:"seq"`
	Action string `json:"action"`
	// Instance identifies one start of a process.
	Instance string `json:"instance,omitempty"`
	// Journal is the identity of the journal.
	Journal string `json:"journal,omitempty"`
	// Offset and Epoch identify the last record appended, applied or in an image. For TrimJournal, Offset is the
	// new start, and for GiveUp and OutOfRange the first missing offset. -1 means none.
	Offset int64 `json:"offset"`
	Epoch  int32 `json:"epoch,omitempty"`
	// First is the first offset of an Apply, and Sum a checksum of its records.
	First int64  `json:"first,omitempty"`
	Sum   string `json:"sum,omitempty"`
	// Start and End are the journal's bounds as Start and TrimJournal saw them. For BecomeReady, End is the offset
	// that had to be reached.
	Start int64 `json:"start,omitempty"`
	End   int64 `json:"end,omitempty"`
	// Checkpoint and Key identify an attempt. Kept lists the checkpoints that a TrimJournal or CollectGarbage
	// relies on.
	Checkpoint string   `json:"checkpoint,omitempty"`
	Key        string   `json:"key,omitempty"`
	Digest     string   `json:"digest,omitempty"`
	Kept       []string `json:"kept,omitempty"`
	// Tail is the number of records that an Install skipped, or that a BecomeReady replayed.
	Tail int64 `json:"tail,omitempty"`
	// Reason explains a refusal.
	Reason string `json:"reason,omitempty"`
}

// The actions, which are those of spec/kafkasql.
const (
	Append         = "Append"
	Start          = "Start"
	Choose         = "Choose"
	FetchImage     = "FetchImage"
	RejectImage    = "RejectImage"
	Install        = "Install"
	ReplayAll      = "ReplayAll"
	GiveUp         = "GiveUp"
	Apply          = "Apply"
	BecomeReady    = "BecomeReady"
	OutOfRange     = "OutOfRange"
	NoticeRewind   = "NoticeRewind"
	BeginCapture   = "BeginCapture"
	FinishCapture  = "FinishCapture"
	UploadChunk    = "UploadChunk"
	VerifyUpload   = "VerifyUpload"
	AbandonAttempt = "AbandonAttempt"
	AppendCommit   = "AppendCommit"
	TrimJournal    = "TrimJournal"
	CollectGarbage = "CollectGarbage"
	Crash          = "Crash"
	Pause          = "Pause"
	Resume         = "Resume"
	DamageObject   = "DamageObject"
)

// Recorder records the events of all instances in a process, in order. A nil *Recorder records nothing.
type Recorder struct {
	mu  sync.Mutex
	w   io.Writer
	n   int64
	err error
}

// NewRecorder returns a recorder that writes each event to w as one JSON line, in one write.
func NewRecorder(w io.Writer) *Recorder { return &Recorder{w: w} }

// Record sets an event's Seq, and records it.
func (r *Recorder) Record(e Event) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.n++
	e.Seq = r.n
	b, err := json.Marshal(e)
	if err == nil && r.err == nil {
		_, err = r.w.Write(append(b, '\n'))
	}
	if r.err == nil {
		r.err = err
	}
}

// Err returns the first write error.
func (r *Recorder) Err() error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// Read reads recorded events. It skips a line that a kill cut off, whether at the end of the file or before the
// next process's events.
func Read(r io.Reader) (events []Event, err error) {
	lines := bufio.NewReader(r)
	for n := 1; ; n++ {
		line, err := lines.ReadBytes('\n')
		if err == io.EOF {
			return events, nil
		}
		if err != nil {
			return events, err
		}
		var e Event
		err = json.Unmarshal(line, &e)
		if at := bytes.LastIndex(line, []byte(`{"seq":`)); err != nil && at > 0 {
			e = Event{}
			err = json.Unmarshal(line[at:], &e)
		}
		if err != nil {
			return events, fmt.Errorf("line %d: %w", n, err)
		}
		if e.Action == "" {
			return events, fmt.Errorf("line %d: no action", n)
		}
		events = append(events, e)
	}
}
