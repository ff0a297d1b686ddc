package history

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/traces/event/ndjson"
)

// Run is the history of one run as it was read from its files. It knows the line of each operation.
type Run struct {
	// Log is set for the history of a log, and Objects for any other.
	Log     *History
	Objects *Objects

	// sources has an entry for each operation.
	sources []source
	files   []string
	// jepsenObject is the kind of object in a history of Jepsen, or empty.
	jepsenObject string
}

// source is where an operation was read. Jepsen has a second line for its completion.
type source struct {
	file            int
	line, completed int64
}

// OpenRun reads the files of one run, whose headers must be equal. Their order matters as the order of lines does.
func OpenRun(path string, more ...string) (*Run, error) {
	r, err := openFile(path)
	if err != nil {
		return nil, err
	}
	for _, path := range more {
		other, err := openFile(path)
		if err != nil {
			return nil, err
		}
		if other.Heading() != r.Heading() || r.jepsenObject != "" {
			return nil, fmt.Errorf("%s: the header differs from that of %s", path, r.files[0])
		}
		r.add(other)
	}
	if len(more) > 0 && r.Log != nil {
		return r, r.checkUnique()
	}
	return r, nil
}

func openFile(path string) (*Run, error) {
	object, err := ObjectOf(path)
	if err != nil {
		return nil, err
	}
	lines, err := ndjson.Open(path)
	if err != nil {
		return nil, err
	}
	defer lines.Close()
	r := &Run{files: []string{path}}
	if object == "" {
		r.Log, err = r.readLog(lines)
	} else {
		r.Objects, err = r.readObjects(lines)
	}
	return r, err
}

// add appends the operations and marks of one more file.
func (r *Run) add(other *Run) {
	for _, s := range other.sources {
		r.sources = append(r.sources, source{file: len(r.files), line: s.line})
	}
	r.files = append(r.files, other.files[0])
	if h := r.Log; h != nil {
		h.Ops, h.Marks = append(h.Ops, other.Log.Ops...), append(h.Marks, other.Log.Marks...)
		return
	}
	h := r.Objects
	h.Ops, h.Marks = append(h.Ops, other.Objects.Ops...), append(h.Marks, other.Objects.Marks...)
}

// checkUnique returns an error if two files append the same value.
func (r *Run) checkUnique() error {
	appended := map[string]source{}
	for i, op := range r.Log.Ops {
		if op.Kind != linear.Append {
			continue
		}
		at := r.sources[i]
		if first, ok := appended[op.Value]; ok {
			return fmt.Errorf("%s:%d and %s:%d append the same value, %q; if these are two runs, give each its own label or directory",
				r.files[first.file], first.line, r.files[at.file], at.line, op.Value)
		}
		appended[op.Value] = at
	}
	return nil
}

// Heading is all that the first line of a history says.
type Heading struct {
	Header
	// Object and Initial are as in [Objects], and empty for a log.
	Object, Initial string
}

// Heading returns the header of the run's files.
func (r *Run) Heading() Heading {
	if r.Log != nil {
		return Heading{Header: r.Log.Header}
	}
	return Heading{r.Objects.Header, r.Objects.Object, r.Objects.Initial}
}

// HeadingOf reads only the first line of a file. It reports false unless that is a valid header, so also for a history of Jepsen.
func HeadingOf(path string) (Heading, bool) {
	lines, err := ndjson.Open(path)
	if err != nil {
		return Heading{}, false
	}
	defer lines.Close()
	text, err := lines.Next()
	if err != nil {
		return Heading{}, false
	}
	var l line
	object, of := objectIn(text), ofLog
	if object != "" {
		of = "" // the header names it
	}
	if l.decode(&ndjson.Scanner{}, text, of) != nil || l.kind != "history" {
		return Heading{}, false
	}
	return Heading{l.header, object, l.initial}, true
}

// Activity is the time in which a client has called operations.
type Activity struct{ FirstCall, LastCall int64 }

// Clients returns the activity of each client.
func (r *Run) Clients() map[int32]Activity {
	all := map[int32]Activity{}
	for i := range r.sources {
		op := r.timing(i)
		seen, ok := all[op.Client]
		if !ok {
			seen = Activity{op.Call, op.Call}
		}
		all[op.Client] = Activity{min(seen.FirstCall, op.Call), max(seen.LastCall, op.Call)}
	}
	return all
}

// UnorderedClients returns the clients whose own order a check leaves out, although it might matter. Some of their answered
// operations touch, but others overlap, so that they count as several threads.
func (r *Run) UnorderedClients() []int32 {
	return linear.UnorderedClients(len(r.sources), r.timing)
}

// timing returns what operations of all kinds have in common.
func (r *Run) timing(i int) linear.ObjectOp {
	if r.Log == nil {
		return r.Objects.Ops[i]
	}
	op := &r.Log.Ops[i]
	return linear.ObjectOp{Client: op.Client, Outcome: op.Outcome, Call: op.Call, Return: op.Return}
}

// inOrderOfCalls sorts the indices of some operations.
func (r *Run) inOrderOfCalls(ops []int) []int {
	return slices.SortedFunc(slices.Values(ops), func(i, j int) int {
		a, b := r.timing(i), r.timing(j)
		return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.Return, b.Return), cmp.Compare(i, j))
	})
}
