package segments

import (
	"cmp"
	"fmt"
	"io"

	"github.com/quorate/quorate/traces/event"
)

// Item is an entry of a recording, with its context.
type Item struct {
	event.Entry
	Node int32
	// File and Line are the position. Line counts entries, as quorate trace lines prints them.
	File string
	Line int64
	// Break is set at a segment that does not continue the previous entry's process without a gap. AfterClose is then
	// set if that process closed its recording, and no file is missing in between.
	Break, AfterClose bool
	// ClusterID is the node's cluster id, as far as it knows one.
	ClusterID string
	// Group is equal for nodes that must have the same committed log.
	Group string
}

// Gap is a place where a running node's entries are missing.
type Gap struct {
	Node int32  `json:"node"`
	File string `json:"file"`
	Line int64  `json:"line"`
	Why  string `json:"why"`
}

const (
	whyLost = "the node could not write some entries"
	// maxGaps bounds the gaps that are listed for one node.
	maxGaps = 100
	// lineBits is the part of a position that holds the line. The rest is the index of the file.
	lineBits = 40
)

// Node is the recording of one node id, over all of its processes and disks.
type Node struct {
	ID   int32
	Item Item // the result of the last Next
	Gaps []Gap
	// Unclosed counts the processes that did not close their recording, and so may have lost their last entries.
	Unclosed int

	all    *Files
	files  []*file   // the current file, and the later ones
	reader reader    // of the current file, if that is open
	names  []*string // of the files so far
	torn   int       // lines in earlier files

	segment   *event.Segment // the current one, or nil
	index     int64          // of the process's next entry
	closed    bool
	damaged   bool
	discovers bool
}

// Next reads the next entry into n.Item. It returns io.EOF if the last scan found no more.
func (n *Node) Next() error {
	it := &n.Item
	it.Node, it.Break, it.AfterClose = n.ID, false, false
	for {
		if n.reader.file == nil {
			if err := n.open(); err != nil {
				return err
			}
		}
		err := n.reader.read(it)
		if err == nil {
			break
		}
		if err != io.EOF || len(n.files) == 1 {
			return err
		}
		n.torn += n.reader.wait().Torn()
		n.reader.wait().Close()
		n.files[0].handle.Close()
		n.reader.file, n.files = nil, n.files[1:]
	}
	it.File = *n.files[0].name
	n.index++
	switch {
	case it.Event != nil, it.Call != nil:
	case it.Segment != nil:
		if it.Segment.Node != n.ID {
			return fmt.Errorf("%s:%d: a segment of node %d in the file of node %d", it.File, it.Line, it.Segment.Node, n.ID)
		}
		n.begin(it.Segment)
	case it.Replica != nil:
		n.discovers = it.Replica.Discovers
		n.setCluster(it.Replica.Cluster)
	case it.Cluster != "":
		n.setCluster(it.Cluster)
	case it.Setup != nil && it.Setup.Memory != "":
		n.setCluster(it.Setup.Memory)
	case it.End == event.EndOfRecording:
		n.closed = true
	case it.End == event.EndOfReadable:
		n.damaged = true
		n.gap("the file is damaged")
	}
	return nil
}

func (n *Node) open() (err error) {
	f := n.files[0]
	if !f.recording {
		n.endProcess()
		n.Item.Break, n.segment = true, nil
	}
	n.names = append(n.names, f.name)
	n.reader.file, err = event.NewReader(f, *f.name)
	return err
}

// begin compares a segment with the entries before it.
func (n *Node) begin(s *event.Segment) {
	last, it := n.segment, &n.Item
	it.Break = true
	if last != nil {
		same := s.Process == last.Process
		skipsFile := s.File != last.File && s.Previous != 0 && s.Previous != last.File
		switch {
		case n.damaged:
		case s.Lost || last.Cut:
			n.gap(whyLost)
		case skipsFile:
			n.gap("the previous file is missing")
		case same && s.Index != n.index-1, !same && s.Index > 0:
			n.gap("entries are missing")
		default:
			it.Break, it.AfterClose = !same, n.closed
		}
		if !same {
			n.endProcess()
		}
	} else if s.Lost {
		n.gap(whyLost)
	}
	n.segment, n.index, n.closed, n.damaged = s, s.Index, false, false
}

func (n *Node) endProcess() {
	if n.segment != nil && !n.closed {
		n.Unclosed++
	}
}

// Finish completes Gaps and Unclosed after the last entry.
func (n *Node) Finish() {
	if n.segment == nil {
		return
	}
	n.endProcess()
	// The node may have set the mark after the line was read.
	var mark [1]byte
	if f := n.files[0]; f.plain {
		f.handle.ReadAt(mark[:], n.reader.wait().SegmentOffset()+event.CutOffset) // without the byte, the line's value holds
	}
	if n.segment.Cut || mark[0] == '1' {
		n.gap(whyLost)
	}
}

func (n *Node) gap(why string) {
	if len(n.Gaps) < maxGaps {
		n.Gaps = append(n.Gaps, Gap{n.ID, n.Item.File, n.Item.Line, why})
	}
}

// setCluster notes the node's cluster id. Nodes without an id belong to the first cluster, unless they look for one.
func (n *Node) setCluster(id string) {
	n.all.cluster = cmp.Or(n.all.cluster, id)
	n.Item.ClusterID, n.Item.Group = id, id
	switch {
	case id == "" && n.discovers:
		n.Item.Group = fmt.Sprintf("unknown to node %d at %d", n.ID, n.Line())
	case id == n.all.cluster:
		n.Item.Group = ""
	}
}

// IsTrace reports whether the current file is the trace of an earlier release, which has only events.
func (n *Node) IsTrace() bool { return !n.files[0].recording }

// Line returns the position of the last entry, for Where.
func (n *Node) Line() int64 { return int64(max(0, len(n.names)-1))<<lineBits | n.Item.Line }

// Where returns the file and line of a position.
func (n *Node) Where(position int64) (file string, line int64) {
	return *n.names[position>>lineBits], position & (1<<lineBits - 1)
}

// Torn returns the number of torn lines so far.
func (n *Node) Torn() int {
	if n.reader.file == nil {
		return n.torn
	}
	return n.torn + n.reader.wait().Torn()
}

// Read reads the next event, and skips other entries.
func (n *Node) Read(e *event.Event) error {
	for {
		if err := n.Next(); err != nil {
			return err
		}
		if n.Item.Event != nil {
			*e = *n.Item.Event
			return nil
		}
	}
}
