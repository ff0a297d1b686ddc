package main

// This file writes the files of a simulated run of the core.

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/klauspost/compress/zstd"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/history"
	"github.com/quorate/quorate/traces/judge"
)

// runInfo is the content of run.json.
type runInfo struct {
	Kind      string  `json:"kind"`
	Seed      uint64  `json:"seed"`
	Voters    []int32 `json:"voters"`
	Observers []int32 `json:"observers,omitempty"`
	PreVote   bool    `json:"preVote"`
	// DoubtsDisk is set for real nodes, whose new voters take a floor.
	DoubtsDisk bool `json:"doubtsDisk,omitempty"`
	// KRaftVersion is 1 if the voter set is stored in the log.
	KRaftVersion int16            `json:"kraftVersion,omitempty"`
	Nodes        []traces.RunNode `json:"nodes"`
}

func (info *runInfo) write(dir string) error {
	text, err := json.MarshalIndent(info, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, traces.RunFile), append(text, '\n'), 0o644)
}

// recorder writes the files of one simulated run.
type recorder struct {
	nodes     []*event.Writer // indexed by id - 1; nil if no files are written
	written   []int
	kept      [][]event.Event // indexed by id - 1; nil if events are not kept
	run       *traces.Run     // the participating nodes
	history   history.History
	pending   map[int64]sim.Operation
	committed []history.Record
	path      string // path of the history file
	log       string // path of the committed log file

	now int64
	// standing is the time of the first candidacy since the last election, or -1. led is set once there has been a
	// leader.
	standing int64
	led      bool
}

func newRecorder(cfg sim.Config, setup sim.Setup) *recorder {
	r := &recorder{pending: map[int64]sim.Operation{}, standing: -1, run: &traces.Run{PreVote: traces.PreVote{All: setup.PreVote}}}
	r.history.Header = history.Header{Run: fmt.Sprintf("seed %d", cfg.Seed), Clock: "us"}
	if cfg.Members && !cfg.BeginsStatic {
		r.run.KRaftVersion = 1
	}
	for i := range setup.Voters + setup.Observers {
		id := int32(i + 1)
		r.run.Nodes = append(r.run.Nodes, traces.RunNode{ID: id, Dir: cfg.Directory(core.ReplicaID(id)).String()})
		if i < setup.Voters {
			r.run.Voters = append(r.run.Voters, id)
		} else {
			r.run.Observers = append(r.run.Observers, id)
		}
	}
	return r
}

// create makes the recorder write its files to a new directory under out.
func (r *recorder) create(out string, seed uint64, plain bool) error {
	dir, err := makeRunDir(out, "seed", seed)
	if err != nil {
		return err
	}
	ext := ".ndjson.zst"
	if plain {
		ext = ".ndjson"
	}
	r.path, r.log = filepath.Join(dir, "history"+ext), filepath.Join(dir, history.LogFile+ext)
	for _, n := range r.run.Nodes {
		f, err := createFile(filepath.Join(dir, fmt.Sprintf("node-%d%s", n.ID, ext)))
		if err != nil {
			return err
		}
		r.nodes = append(r.nodes, event.NewWriter(f, event.Node{ID: n.ID, Dir: n.Dir}))
		r.written = append(r.written, 0)
	}
	info := runInfo{"sim", seed, r.run.Voters, r.run.Observers, r.run.PreVote.All, r.run.DoubtsDisk, r.run.KRaftVersion, r.run.Nodes}
	return info.write(dir)
}

// compressed is a compressor and the file that it writes to.
type compressed struct {
	*zstd.Encoder
	file *os.File
}

func (c compressed) Close() error { return errors.Join(c.Encoder.Close(), c.file.Close()) }

// createFile creates a file, which is compressed if its name ends in .zst.
func createFile(path string) (io.WriteCloser, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil || filepath.Ext(path) != ".zst" {
		return f, err
	}
	// An event resembles recent ones, so a small window compresses as well, and stays in the reader's CPU cache.
	z, err := zstd.NewWriter(f, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<17))
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return compressed{z, f}, nil
}

// flushEvery is the number of events that are written together. A simulated crash does not end this process, so
// buffering loses nothing.
const flushEvery = 200

func (r *recorder) sinks() sim.Sinks {
	s := sim.Sinks{Invoke: r.invoke, Return: r.returned, Committed: r.commit}
	if r.kept != nil || r.nodes != nil {
		s.Event = r.event
		s.Clock = func(now sim.Time) { r.now = int64(now) }
	}
	return s
}

// election marks the period from a candidacy to the election of a leader, except for the first election.
func (r *recorder) election(e *event.Event) {
	switch e.Action {
	case "BecomeProspective", "BecomeCandidate":
		if r.standing < 0 {
			r.standing = r.now
		}
	case "BecomeLeader":
		if r.standing < 0 {
			r.standing = r.now // the node became a candidate before the previous leader was elected
		}
		if r.led {
			note := fmt.Sprintf("node %d leads epoch %d", e.Node.ID, e.State.Epoch)
			r.history.Marks = append(r.history.Marks, history.Mark{What: history.LeaderChange, From: r.standing, To: r.now, Note: note})
		}
		r.standing, r.led = -1, true
	}
}

// protocol adds marks for the node events that may explain client results. Diagrams show these marks.
func (r *recorder) protocol(e *event.Event) {
	note := ""
	switch {
	case e.Log != nil && e.Log.Truncated >= 0:
		note = fmt.Sprintf("%s: truncates to offset %d", e.Action, e.Log.Truncated)
	case e.Action == "Restart" || e.Action == "BecomeCandidate" || e.Action == "BecomeLeader" || e.Action == "InstallSnapshot" ||
		e.Action == "Resign" || e.Action == "CheckQuorumResign":
		note = fmt.Sprintf("%s: epoch %d, log ends at %d", e.Action, e.State.Epoch, e.State.LogEnd)
	default:
		return
	}
	r.history.Marks = append(r.history.Marks, history.Mark{What: fmt.Sprintf("node %d", e.Node.ID), From: r.now, To: r.now, Note: note})
}

func (r *recorder) event(e *event.Event) error {
	r.election(e)
	r.protocol(e)
	i := e.Node.ID - 1
	if r.kept != nil {
		r.kept[i] = append(r.kept[i], *e)
		return nil
	}
	if err := r.nodes[i].Write(e); err != nil {
		return err
	}
	r.written[i]++
	if r.written[i]%flushEvery == 0 {
		return r.nodes[i].Flush()
	}
	return nil
}

func (r *recorder) invoke(op sim.Operation) error {
	r.pending[op.ID] = op
	return nil
}

func (r *recorder) returned(op sim.Operation) error {
	delete(r.pending, op.ID)
	h := history.Op{
		Client: int32(op.Client), Call: int64(op.Invoked), Return: int64(op.Returned), Value: string(op.Value),
		Kind: linear.Append,
	}
	if op.Kind == sim.Read {
		h.Kind = linear.Read
	}
	switch op.Outcome {
	case sim.OK:
		h.Outcome, h.Offset = linear.Known, op.Offset
	case sim.Failed:
		h.Outcome = linear.Failed
	default:
		h.Outcome = linear.Unknown
	}
	r.history.Ops = append(r.history.Ops, h)
	return nil
}

func (r *recorder) commit(offset int64, value []byte) error {
	for int64(len(r.committed)) < offset {
		r.committed = append(r.committed, history.Record{Internal: true})
	}
	r.committed = append(r.committed, history.Record{Value: string(value)})
	return nil
}

// close writes the history, including the unfinished operations of an aborted run, and closes all files.
func (r *recorder) close(now int64) error {
	for id := range int64(len(r.history.Ops) + len(r.pending) + 1) {
		if op, ok := r.pending[id]; ok {
			op.Outcome, op.Returned = sim.Unknown, sim.Time(now)
			if err := r.returned(op); err != nil {
				return err
			}
		}
	}
	if r.nodes == nil {
		return nil
	}
	var errs []error
	for _, w := range r.nodes {
		errs = append(errs, w.Close())
	}
	return errors.Join(append(errs, writeHistory(r.path, &r.history))...)
}

// judge completes and writes the committed log of a finished run, and checks the client history and the retained
// events.
func (r *recorder) judge(stats *sim.Stats, register linear.Limits) (*judge.Report, error) {
	for int64(len(r.committed)) < stats.Committed {
		r.committed = append(r.committed, history.Record{Internal: true})
	}
	if r.nodes != nil {
		if err := history.WriteLog(r.log, r.committed); err != nil {
			return nil, err
		}
	}
	report, err := judge.Judge(judge.Run{Traces: r.inputs(), Clients: &r.history, Log: r.committed},
		judge.Options{Traces: traces.Options{Run: r.run}, Clients: history.Options{Whole: true, Register: register}})
	if err == nil {
		report.Lacking = "" // every event is recorded, so a voter without one has never run
	}
	return report, err
}
