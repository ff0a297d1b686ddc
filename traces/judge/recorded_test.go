package judge_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/calls"
	"github.com/quorate/quorate/traces/judge"
)

// These are two simulated runs of three kraftd processes, with the same cluster id and very small files. In the first,
// nodes are killed.
const rotating, sameIDs = "testdata/rotating", "testdata/same-ids"

// written is a file as its node writes it.
type written struct {
	node    int32
	number  int64
	content []byte
}

// recording has the files of nodes 1 to 3, the oldest first.
type recording struct {
	ext   string
	nodes [3][]*written
	// sides has the line with a changed state, and the lines of other nodes that contradict it.
	sides [2][][]byte
}

// load returns a stored run in the format that ext selects. If diverged, one state of node 3 is changed.
func load(t *testing.T, dir, ext string, diverged bool) *recording {
	r := &recording{ext: ext}
	var entries [3][]event.Entry
	states := [3]map[int64]bool{{}, {}, {}}
	for i := range entries {
		in, err := event.Open(filepath.Join(dir, fmt.Sprintf("node-%d.events.zst", i+1)))
		require.NoError(t, err)
		defer in.Close()
		var e event.Entry
		for err := in.ReadEntry(&e); err != io.EOF; err = in.ReadEntry(&e) {
			require.NoError(t, err)
			if e.Call != nil && e.Call.State != 0 {
				states[i][e.Call.End] = true
			}
			entries[i], e = append(entries[i], e), event.Entry{}
		}
	}
	var shared []*calls.Event
	for _, e := range entries[2] {
		if c := e.Call; c != nil && c.State != 0 && states[0][c.End] && states[1][c.End] {
			shared = append(shared, c)
		}
	}
	changed := &calls.Event{End: -1}
	if diverged {
		changed = shared[len(shared)/2]
		changed.State++
	}
	for i := range entries {
		var packer event.Packer
		for _, e := range entries[i] {
			if h := e.Segment; h != nil {
				packer = event.Packer{}
				if files := r.nodes[i]; files == nil || files[len(files)-1].number != h.File {
					r.nodes[i] = append(files, &written{node: h.Node, number: h.File})
				}
			}
			line := event.AppendEntry(nil, &e)
			if ext == event.BinaryExt {
				line = bytes.Clone(packer.Pack(event.AppendUnpacked(nil, &e)))
			}
			if e.Call == changed {
				r.sides[0] = append(r.sides[0], line)
			} else if i < 2 && e.Call != nil && e.Call.State != 0 && e.Call.End == changed.End {
				r.sides[1] = append(r.sides[1], line)
			}
			last := r.nodes[i][len(r.nodes[i])-1]
			last.content = append(last.content, line...)
		}
	}
	return r
}

// name returns the name of a node's file number i, while the node writes file number current.
func (r *recording) name(node, i, current int) string {
	name := fmt.Sprint("node-", node+1, r.ext)
	if i < current {
		return event.RotatedName(name, r.nodes[node][i].number)
	}
	return name
}

// layout is the contents of files by their paths.
type layout map[string][]byte

// place adds the files of some nodes, from 1, to a directory. %d in its name stands for the node.
func (l layout) place(r *recording, dir string, nodes ...int) layout {
	for _, id := range nodes {
		files := r.nodes[id-1]
		for i, f := range files {
			home := string(bytes.ReplaceAll([]byte(dir), []byte("%d"), fmt.Append(nil, id)))
			l[filepath.Join(home, r.name(id-1, i, len(files)-1))] = f.content
		}
	}
	return l
}

// write writes the files to a new directory.
func (l layout) write(t *testing.T) (dir string) {
	dir = t.TempDir()
	for name, content := range l {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	return dir
}

func gzipped(content []byte) []byte {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed) // a valid level and a buffer cannot fail
	z.Write(content)
	z.Close()
	return b.Bytes()
}

// checkAll does what quorate trace check does.
func checkAll(paths ...string) (reports []*judge.Report, err error) {
	found, err := traces.Find(paths...)
	if err != nil {
		return nil, err
	}
	defer found.Close()
	for _, run := range found.Runs {
		r, err := judge.Judge(judge.Run{Traces: run.Inputs, Dir: run.Dir}, judge.Options{})
		if err != nil {
			return nil, err
		}
		r.Doubt, reports = run.Doubt, append(reports, r)
	}
	return reports, nil
}

func verdicts(reports []*judge.Report) (list []traces.Verdict) {
	for _, r := range reports {
		list = append(list, r.Verdict())
	}
	slices.Sort(list)
	return list
}
