package kafkalog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
)

// Hidden is the most unlogged steps between two events of a node: the flush of a leader's append, or of a
// follower's fetch.
const Hidden = 2

// MaxEntries is how many lines of the raft layer can be validated together. They take some 3 KB of
// memory each.
const MaxEntries = 4_000_000

// Log is the trace in a cluster's logs.
type Log struct {
	Run traces.Run
	// Events of each node, by id.
	Events map[int32][]event.Event
	// Lines is how many lines were read, Entries how many of them are of the raft layer.
	Lines, Entries int64
	// Unknown counts the unrecognized lines of the protocol's classes, by their first words.
	Unknown map[string]Unknown
	// Account is the timeline, which needs only the lines that Kafka writes by default.
	Account *Timeline
	// Missing are the voters without a usable log, and LeftOut explains why given logs, or
	// their last lines, were not used.
	Missing []int32
	LeftOut []error

	where map[int32][]where
	nodes map[int32]*node
}

// Unknown counts the lines of one kind, and locates the first.
type Unknown struct {
	File  string
	Line  int64
	Count int
}

// Read reads the logs of a cluster as a trace: files, directories or archives, in any order, each of
// one node or of several. Files may be compressed with gzip, bzip2 or zstd. Lines that are in several
// files of a node, such as server.log and the console, are read once.
//
// It returns an error if the logs give no trace or a line cannot be parsed. Log.Account is valid even then.
func Read(paths ...string) (*Log, error) {
	r := newReading()
	b, err := bundle.Open(paths, nil)
	if err == nil {
		defer b.Close()
		err = each(b, r.line, r.end)
	}
	r.log.Account = r.builder.timeline()
	return r.log, r.finish(err)
}

// reading is the state of reading a Log.
type reading struct {
	log     *Log
	nodes   map[int32]*node
	builder *builder
	failed  error  // of the first line that cannot be read
	file    string // the current file
	lines   int64  // its entries of the raft layer so far
}

// ReadTimeline reads any part of the logs of controllers, brokers or kraftd, at any level. If it returns
// an error, the timeline has what could be read.
func ReadTimeline(paths ...string) (*Timeline, error) {
	b, err := bundle.Open(paths, nil)
	if err != nil {
		return newBuilder().timeline(), err
	}
	defer b.Close()
	a, lines, err := readTimeline(b)
	switch names := strings.Join(paths, ", "); {
	case err != nil:
	case lines == 0:
		err = fmt.Errorf("%s: nothing is in it", names)
	case a.Empty():
		err = fmt.Errorf("%s: no line about a quorum in %d lines, and no error: give a controller's server.log, which has lines with [RaftManager id=1]", names, lines)
	}
	return a, err
}

// Tell is the old name of ReadTimeline.
//
// Deprecated: Use [ReadTimeline].
func Tell(paths ...string) (*Timeline, error) { return ReadTimeline(paths...) }

// ReadFiles is like [ReadTimeline] for files that quorate has listed already. An empty timeline is no error.
func ReadFiles(b *bundle.Bundle) (*Timeline, error) {
	a, _, err := readTimeline(b)
	return a, err
}

// logName matches the names of logs, and otherLog those of them that other programs write.
var (
	logName  = regexp.MustCompile(`(?i)\.(log|out)\b`)
	otherLog = regexp.MustCompile(`(?i)\bgc\b`)
)

func readTimeline(b *bundle.Bundle) (a *Timeline, lines int64, err error) {
	t := newBuilder()
	var logs, unread []string
	err = each(b, t.line, func(f *file, n int64) {
		switch base := filepath.Base(f.Name); {
		case f.entries > 0:
			logs = append(logs, f.Name)
		case f.Named, f.unknown > 0 && logName.MatchString(base) && !otherLog.MatchString(base):
			unread = append(unread, f.Name)
		}
		lines += n
	})
	a = t.timeline()
	a.Logs, a.Unread = logs, unread
	return a, lines, err
}

func newReading() *reading {
	return &reading{
		log:   &Log{Events: map[int32][]event.Event{}, Unknown: map[string]Unknown{}, where: map[int32][]where{}},
		nodes: map[int32]*node{}, builder: newBuilder(),
	}
}

// line adds an entry to the timeline and, until one fails to parse, to the trace.
func (r *reading) line(l *line) {
	if l.file != r.file {
		r.file, r.lines = l.file, 0
		for _, n := range r.nodes {
			n.fresh = true
		}
	}
	entry := *l // which the builder may change
	r.builder.line(&entry)
	if l.undated {
		l.when = 0
	}
	if !l.ofRaft() {
		return
	}
	r.lines++
	if r.failed == nil {
		r.failed = r.take(l)
	}
}

// take adds an entry of the raft layer to the trace.
func (r *reading) take(l *line) error {
	if r.log.Entries++; r.log.Entries > MaxEntries {
		return l.fail("more than %d lines of the raft layer: a log of a shorter time is needed", MaxEntries)
	}
	if l.node < 0 {
		return l.fail("whose line is it? It begins with neither [Node 1] nor [RaftManager id=1]: %.80q", l.text)
	}
	n := r.nodes[l.node]
	if n == nil {
		n = &node{id: l.node}
		r.nodes[l.node] = n
	}
	if n.repeats(l) {
		return nil
	}
	n.count(l)
	known, err := n.next(l)
	if err != nil || known {
		return err
	}
	words := strings.Fields(l.text)
	kind := l.logger + ": " + strings.Join(words[:min(3, len(words))], " ")
	u, seen := r.log.Unknown[kind]
	if !seen {
		u = Unknown{File: l.file, Line: l.at}
	}
	u.Count++
	r.log.Unknown[kind] = u
	return nil
}

// finish ends the run, unless something failed.
func (r *reading) finish(err error) error {
	if err = cmp.Or(err, r.failed); err != nil {
		return err
	}
	return r.log.finish(r.nodes)
}

// end is called at the end of a file.
func (r *reading) end(f *file, lines int64) {
	r.log.Lines += lines
	switch {
	case !f.Named || r.failed != nil:
	case lines == 0:
		r.failed = fmt.Errorf("%s: the file is empty", f.Name)
	case r.file != f.Name || r.lines == 0:
		r.failed = fmt.Errorf("%s: no line of a controller's raft layer in %d lines: it writes [RaftManager id=1], and is in server.log unless the logger %s has a file of its own", f.Name, lines, raft)
	}
	if f.backward && r.lines > 0 {
		r.failed = fmt.Errorf("%s: its newest line comes first: reverse it with `tac`", f.Name)
	}
}

func sorted(nodes map[int32]*node) []int32 { return slices.Sorted(maps.Keys(nodes)) }

// leaveOut leaves out nodes whose logs are not usable: observers, and voters as long as one is
// left. It returns an error if nothing can be validated.
func (log *Log) leaveOut(nodes map[int32]*node) error {
	usable := false // the log of some voter
	for id, n := range nodes {
		usable = usable || n.traced && !n.observed(id)
	}
	for _, id := range sorted(nodes) {
		err := nodes[id].untraced()
		if err == nil && nodes[id].observed(id) {
			err = nodes[id].failed
		}
		switch {
		case err == nil:
		case !usable:
			return err
		default:
			log.LeftOut = append(log.LeftOut, err)
			delete(nodes, id)
		}
	}
	return nil
}

// finish ends all events, matches requests, and records which nodes took part.
func (log *Log) finish(nodes map[int32]*node) error {
	var voters []int32
	preVote := []int32{}
	var pending error
	if err := log.leaveOut(nodes); err != nil {
		return err
	}
	for _, id := range sorted(nodes) {
		n := nodes[id]
		if n.failed != nil {
			return n.failed
		}
		n.stop(never)
		if n.voters != nil && voters != nil && !slices.Equal(n.voters, voters) {
			at := n.votersAt
			at.Err = fmt.Errorf("node %d starts with voters %v, others with %v", id, n.voters, voters)
			return &at
		}
		if n.voters != nil {
			voters = n.voters
		}
		for _, r := range n.received {
			if !r.done && r.env.msg.Kind != event.Fetch {
				// Unless the node died before it responded, or the log ends here, lines are missing.
				if last := n.events[len(n.events)-1]; r.events[0] != last && last.Inc == r.inc {
					file, at := n.place(r.events[0].at.first)
					pending = errors.Join(pending, &Error{file, at, errors.New("a request that is never answered: are lines missing?")})
				}
			}
		}
	}
	if pending != nil {
		return pending
	}
	if len(voters) == 0 {
		return errors.New(`no line "Starting voters are": the log has to begin with the start of a node`)
	}
	log.nodes = nodes
	for _, n := range nodes {
		n.forget(func(id int32) bool { return nodes[id] == nil && !slices.Contains(voters, id) })
	}
	log.LeftOut = append(log.LeftOut, match(nodes)...)
	for _, id := range sorted(nodes) {
		n := nodes[id]
		if !slices.Contains(voters, id) {
			log.Run.Observers = append(log.Run.Observers, id)
		}
		asks := false
		seq, inc := int64(0), int32(0)
		if len(n.events) > 0 {
			log.Events[id], log.where[id] = make([]event.Event, 0, len(n.events)), make([]where, 0, len(n.events))
		}
		for _, e := range n.events {
			if e.Action == kraft.ActionSendFetch.String() && e.State.Role == "Follower" && e.Send[0].Conn.To != e.State.Leader {
				log.Run.AsksVoters = true
			}
			if e.Inc != inc {
				inc, seq = e.Inc, 0
			}
			seq++
			e.Node, e.Seq, e.Step = event.Node{ID: id}, seq, e.at.first
			asks = asks || e.State.Role == "Prospective"
			log.Events[id] = append(log.Events[id], e.Event)
			log.where[id] = append(log.where[id], e.at)
		}
		n.events, n.sent, n.received, n.stops = nil, nil, nil, nil // which are large
		if asks {
			preVote = append(preVote, id)
		}
	}
	log.Run.Voters = voters
	for _, id := range voters {
		if len(log.Events[id]) == 0 {
			log.Missing = append(log.Missing, id)
		}
	}
	if len(preVote) > 0 { // assume that all nodes run the same release
		log.Run.PreVote = traces.PreVote{All: true}
	}
	log.Run.Unlogged = &traces.Unlogged{
		Actions: []string{"Flush", "TakeSnapshot", "AdvanceLogStart"},
		Fields:  []string{traces.UnloggedLog, traces.UnloggedDurable, traces.UnloggedRecords},
		Hidden:  Hidden,
		Nodes:   log.Missing,
	}
	return nil
}

// Inputs returns the nodes' traces, with line numbers that refer to the logs.
func (log *Log) Inputs() []traces.Input {
	var list []traces.Input
	for _, id := range slices.Sorted(maps.Keys(log.Events)) {
		if len(log.Events[id]) == 0 {
			continue
		}
		list = append(list, traces.Input{
			Name: log.nodes[id].parts[0].file, Where: log.nodes[id].place,
			Open: func() (traces.Source, error) { return &source{events: log.Events[id], where: log.where[id]}, nil },
		})
	}
	return list
}

// source gives the events of a node, with the lines that they are made of.
type source struct {
	events []event.Event
	where  []where
	at     int
}

func (s *source) Read(e *event.Event) error {
	if s.at == len(s.events) {
		return io.EOF
	}
	*e = s.events[s.at]
	s.at++
	return nil
}

// Line returns the first line of the last event.
func (s *source) Line() int64 { return s.where[s.at-1].first }

// LineOf returns the line that shows a field of the last event, or 0 if no separate line does.
func (s *source) LineOf(field string) int64 {
	w := &s.where[s.at-1]
	switch {
	case strings.HasPrefix(field, "send"):
		return w.sent
	case field == "state.hw":
		return w.hw
	case field == "state.role", field == "state.epoch", field == "state.leader", field == "state.voted":
		return w.role
	case field == "state.logEnd", field == "state.lastEpoch":
		return w.log
	}
	return 0
}
