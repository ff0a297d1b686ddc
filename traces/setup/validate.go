package setup

// This file validates the setup events of a run.

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/traces"
	event "github.com/quorate/quorate/traces/event/setup"
	"github.com/quorate/quorate/traces/internal/segments"
)

// Source returns the events of one node in order, and then io.EOF. [event.Reader] is a Source.
type Source interface {
	Read(e *event.Event) error
	// Line returns the line of the last event read, from 1.
	Line() int64
}

// Input holds the recorded events of one node.
type Input struct {
	// Name is the file name for reports.
	Name string
	// Open starts reading from the beginning. A Source that is an io.Closer is closed.
	Open func() (Source, error)
	// Replica is the trace of the node's replica, or nil.
	Replica *traces.Input

	recording bool // the file is a recording, with the events of the replica
}

// Events returns an input that reads events from memory.
func Events(name string, events []event.Event) Input {
	return Input{Name: name, Open: func() (Source, error) { return &traces.Memory[event.Event]{Events: events}, nil }}
}

// Find returns the setup recordings next to the trace files in inputs. Nodes without such a file are omitted. A
// node's recording is its own setup recording.
func Find(inputs []traces.Input) (list []Input, err error) {
	var dirs []string
	for i, in := range inputs {
		if own := File(in.Name); own.recording {
			own.Replica = &inputs[i]
			list = append(list, own)
		}
		if dir := filepath.Dir(in.Name); !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	for _, dir := range dirs {
		names, err := filepath.Glob(filepath.Join(dir, "concerns-*"))
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			node, ok := event.IsFileName(name)
			if !ok {
				continue
			}
			in := File(name)
			for i := range inputs {
				of := filepath.Join(dir, fmt.Sprintf("node-%d.", node)) // match any file extension
				if strings.HasPrefix(filepath.Clean(inputs[i].Name), of) && !segments.IsRecording(inputs[i].Name) {
					in.Replica = &inputs[i]
				}
			}
			list = append(list, in)
		}
	}
	return list, nil
}

// File returns an input that reads a file.
func File(name string) Input {
	return Input{Name: name, recording: segments.IsRecording(name), Open: func() (Source, error) {
		r, err := event.Open(name)
		if err != nil {
			return nil, err
		}
		return r, nil
	}}
}

// Options configures Validate.
type Options struct {
	// Hidden is the number of unrecorded disk steps that a process may have taken just before it ended.
	Hidden int
	// Rules are the specification's rules. Nil means composed.CleanRules.
	Rules *composed.Rules
}

// Result is the result of Validate.
type Result struct {
	Verdict traces.Verdict `json:"verdict"`
	// Events counts the validated events by concern and action.
	Events map[string]map[string]int `json:"events"`
	// Processes is the number of processes that ran. Ends is the number of process ends that a later process
	// observed.
	Processes, Ends int
	// Tied counts the events that were also checked against the replica's trace.
	Tied int `json:"tied"`
	// Hidden is the number of hidden steps that were needed. Idle is the number of events that left the
	// specification's state unchanged.
	Hidden, Idle int
	// Unchecked counts the events that depend on what happened before a recording began.
	Unchecked int        `json:"unchecked,omitempty"`
	Rejection *Rejection `json:"rejection,omitempty"`
	// Exits has the first errors that have ended processes for causes outside the specifications.
	Exits []string `json:"exits,omitempty"`
	// Reached holds the goals that events have reached, whichever state explains them.
	Reached Goals `json:"-"`
}

// Of returns the number of events of a concern.
func (r *Result) Of(concern string) (n int) {
	for _, k := range r.Events[concern] {
		n += k
	}
	return n
}

// Text formats the result on one line.
func (r *Result) Text() string {
	hidden := ""
	if r.Hidden > 0 {
		hidden = fmt.Sprintf(", %d hidden steps", r.Hidden)
	}
	if r.Unchecked > 0 {
		hidden += fmt.Sprintf(", %d more events not checked because their recording begins late", r.Unchecked)
	}
	if r.Processes == 0 { // embedded nodes have no other setup events
		return fmt.Sprintf("%d decisions of empty nodes", r.Of(Creation))
	} else if n := r.Of(Creation); n > 0 {
		hidden += fmt.Sprintf(", %d decisions of empty nodes", n)
	}
	if r.Exits != nil {
		hidden += fmt.Sprintf("; exits whose causes were not checked: %q", r.Exits)
	}
	return fmt.Sprintf("%d events of bootstrap and %d of cluster ids (%d also checked against the replica's log), %d processes%s",
		r.Of(event.Bootstrap), r.Of(event.ClusterID), r.Tied, r.Processes, hidden)
}

// line is an event and its line number.
type line struct {
	event.Event
	number int64
}

// node holds the recorded events of one node.
type node struct {
	name    string
	id      int32
	lines   []line
	replica *replica
	states  []*state // those that explain the events so far
}

// validator is one validation in progress.
type validator struct {
	opt      Options
	rules    *composed.Rules
	boot     bootstrap.Ctx
	ids      clusterid.Ctx
	refused  module.Refusal
	clusters []string     // cluster ids, indexed by clusterid.ID minus one
	contents []event.File // bootstraps, indexed by bootstrap.Content minus firstContent
	records  *records     // of the current event's cluster
	reached  Goals        // by the current event
	res      Result

	// formerIDs are the rules for a process that does not scan. They differ only while it lacks an id.
	formerIDs *clusterid.Rules
}

// Validate is [Stream] for some inputs, which may be recordings or the separate files of earlier releases. It returns
// an error only for bad input: a [*traces.MalformedError] or a read error.
func Validate(inputs []Input, opt Options) (*Result, error) {
	var old []Input
	var recordings []string
	for _, in := range inputs {
		if in.recording {
			recordings = append(recordings, in.Name)
		} else {
			old = append(old, in)
		}
	}
	converted := &Stream{v: newValidator(opt), groups: map[string]*records{}, complete: true}
	if err := convert(old, converted.Take); err != nil {
		return nil, err
	}
	res := converted.finish()
	if res.Verdict != traces.Accepted || recordings == nil {
		return res, nil
	}
	s := NewStream(opt)
	s.v.res = *res
	_, err := segments.Each(segments.Selection{Paths: recordings}, s.Take)
	return &s.v.res, err
}

func newValidator(opt Options) *validator {
	v := &validator{opt: opt, rules: opt.Rules}
	if v.rules == nil {
		v.rules = composed.CleanRules()
	}
	v.boot = bootstrap.Ctx{Rules: v.rules.Bootstrap, Drop: module.Drop{Refused: &v.refused}}
	v.ids = clusterid.Ctx{Rules: v.rules.ClusterID, Drop: module.Drop{Refused: &v.refused}}
	v.formerIDs = new(*v.rules.ClusterID)
	v.formerIDs.Uncorrect()
	v.res.Events = map[string]map[string]int{event.Bootstrap: {}, event.ClusterID: {}}
	return v
}

// bounded runs the check of a node's event i, which may panic with errBounds, and sets the verdict if it fails.
func (v *validator) bounded(n *node, i int, check func() *Rejection) {
	defer func() {
		if p := recover(); p == error(errBounds) {
			v.res.Verdict, v.res.Rejection = traces.OutOfBudget, v.reject(n, i, because("%v", errBounds))
		} else if p != nil {
			panic(p)
		}
	}()
	if r := check(); r != nil {
		v.res.Verdict, v.res.Rejection = traces.Rejected, r
	}
}

// take applies a node's event i to its states, or returns why none of them allows it.
func (v *validator) take(n *node, i int) *Rejection {
	e := &n.lines[i]
	var next []*state
	var why *refusal
	var reached Goals
	for _, s := range n.states {
		now := s.clone()
		now.idle = false
		v.refused, v.reached = module.Refusal{}, Goals{}
		r := v.step(n, now, &e.Event)
		if r == nil {
			if len(next) == 0 {
				reached = v.reached
			}
			next, reached = append(next, now), reached.and(v.reached)
		} else if why == nil || len(r.differences) < len(why.differences) {
			r.before = v.describe(s)
			why = r
		}
	}
	if len(next) == 0 {
		return v.reject(n, i, why)
	}
	n.states, v.res.Reached = fewest(next), v.res.Reached.or(reached)
	if n.states[0].idle {
		v.res.Idle++
	}
	v.res.Events[e.Concern][e.Action]++
	if n.replica.tied(e.Inc, e.After) {
		v.res.Tied++
	}
	return nil
}

// fewest removes duplicate states. Among equal states, it keeps the one with the fewest hidden steps.
func fewest(list []*state) (kept []*state) {
	if len(list) == 1 {
		return list
	}
	slices.SortStableFunc(list, func(a, b *state) int { return cmp.Compare(a.hidden, b.hidden) })
	seen := map[string]bool{}
	for _, s := range list {
		if key := s.key(); !seen[key] {
			seen[key] = true
			kept = append(kept, s)
		}
	}
	return kept
}
