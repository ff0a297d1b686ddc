// Package pending keeps a trace complete when its process is killed.
//
// A process can be killed after an action has changed a file and before its event is in the trace. The
// next incarnation would then find changes that no event explains. So the actions that are about to
// change files are first written to a separate file, and the next incarnation appends the interrupted
// one to the trace if it finds its changes on disk. That action's messages were never sent. The file
// needs no flush: like the trace, it must survive the process, not the machine.
package pending

import (
	"encoding/binary"
	"errors"
	"os"
	"path"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/mapped"
)

// fileName is the name of the pending file in the replica's directory.
const fileName = "trace.pending"

// File is the memory-mapped pending file. It holds a byte count and, from [mapped.Head] on, that many bytes of
// length-prefixed binary events.
type File struct {
	f    *mapped.File
	path string
	node event.Node
	inc  int32
	buf  []byte
}

// Write records the actions of a step that change files. seq is the sequence number of the last event before the
// step, and link is the connection of the step's input.
func (p *File) Write(ops []core.Op, step, seq int64, link driver.Link) error {
	p.buf = p.buf[:0]
	changes := false
	for i := range ops {
		op := &ops[i]
		switch op.Kind {
		case core.OpPersist, core.OpAppendLeaderChange, core.OpAppendVoters, core.OpAppendData, core.OpAppendRaw, core.OpTruncate,
			core.OpInstallSnapshot, core.OpAdvanceLogStart:
			changes = true
		case core.OpEvent:
			seq++
			if changes {
				p.add(op.Event, step, seq, link)
			}
			changes = false
		}
	}
	if len(p.buf) == 0 {
		return nil // already recorded
	}
	return p.f.Replace(p.buf, mapped.Head, 0, uint64(len(p.buf))) // replace atomically, so a crash never leaves a partial update
}

func (p *File) add(of *event.Event, step, seq int64, link driver.Link) {
	e := *of
	e.Node, e.Inc, e.Seq, e.Step = p.node, p.inc, seq, step
	if e.Recv != nil {
		m := *e.Recv
		m.Conn, m.External = link.Conn, link.External
		e.Recv = &m
	}
	e.Send = nil
	at := len(p.buf)
	p.buf = event.AppendBinary(append(p.buf, 0, 0, 0, 0), &e)
	binary.LittleEndian.PutUint32(p.buf[at:], uint32(len(p.buf)-at-4))
}

// read returns the events that a process was about to record. A missing or empty file yields no events, and a
// damaged file yields the events before the damage.
func read(dir string, node event.Node) (events []event.Event, err error) {
	b, err := os.ReadFile(path.Join(dir, fileName))
	if errors.Is(err, os.ErrNotExist) || err == nil && len(b) < mapped.Head {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	size, b := binary.LittleEndian.Uint64(b), b[mapped.Head:]
	if size > uint64(len(b)) {
		return nil, nil
	}
	b = b[:size]
	for len(b) >= 4 {
		n, rest := uint64(binary.LittleEndian.Uint32(b)), b[4:]
		if n > uint64(len(rest)) {
			break
		}
		var e event.Event
		if event.DecodeBinary(rest[:n], node, &e) != nil {
			break
		}
		events, b = append(events, e), rest[n:]
	}
	return events, nil
}

// Close removes the file if nothing is in progress.
func (p *File) Close(clean bool) {
	p.f.Close(mapped.Head + int64(len(p.buf)))
	if clean {
		os.Remove(p.path)
	}
}

// Open opens and empties the pending file for an incarnation of a node.
func Open(dir string, node event.Node, inc int32) (*File, error) {
	p := &File{node: node, inc: inc, path: path.Join(dir, fileName)}
	var err error
	if p.f, err = mapped.Open(p.path, os.O_CREATE|os.O_TRUNC, 0o640); err != nil {
		return nil, err
	}
	return p, nil
}

// Complete appends the events that the previous process did not record after last, if the disk shows their effects:
// the interrupted action, and a durable snapshot that the replica had not yet registered.
func Complete(trace, dir string, last *event.Event, d *driver.Driver) error {
	if err := completeAction(trace, dir, last, d); err != nil {
		return err
	}
	all := d.Disk().Snapshots
	if len(all) == 0 {
		return nil
	}
	id := event.SnapshotID{End: int64(all[len(all)-1].ID.End), Epoch: int32(all[len(all)-1].ID.Epoch)}
	if id.End <= last.State.Snapshot.End || id.End > last.State.HighWatermark {
		return nil
	}
	e := *last
	e.Seq, e.Step = last.Seq+1, last.Step+1
	e.Action, e.Args, e.Recv, e.Send, e.Log = "TakeSnapshot", event.Args{Snapshot: id}, nil, nil, nil
	e.State.Has |= event.HasSnapshot
	e.State.Snapshot, e.Durable = id, &event.Durable{LogEnd: -1, Snapshot: id}
	return event.Amend(trace, &e)
}

// Unrecorded reports whether no event can account for a snapshot: it was written while a new leader
// did not know the high watermark, so the replica had not taken it when it was killed. Such a
// snapshot is treated as unfinished. last is the last event of the previous process.
func Unrecorded(id core.SnapshotID, last *event.Event) bool {
	end, s := int64(id.End), &last.State
	received := end == s.Fetching.Snapshot.End && int32(id.Epoch) == s.Fetching.Snapshot.Epoch
	return end > s.Snapshot.End && end > s.HighWatermark && !received
}

// completeAction appends the action during which the process was killed, and updates last to its event.
func completeAction(trace, dir string, last *event.Event, d *driver.Driver) error {
	events, err := read(dir, last.Node)
	if err != nil {
		return err
	}
	for _, e := range events {
		if e.Inc != last.Inc || e.Seq != last.Seq+1 || !happened(&e, d) {
			continue
		}
		digest, known := d.Digest()
		if e.Log != nil {
			e.Log.Digest, e.Log.NoDigest = digest, !known
		}
		if known {
			e.State.Has |= event.HasDigest
			e.State.Digest = digest
		} else if e.Log != nil {
			e.Log.Digest = 0
		}
		*last = e
		return event.Amend(trace, &e)
	}
	return nil
}

// happened reports whether the disk shows the effects of the action.
func happened(e *event.Event, d *driver.Driver) bool {
	disk := d.Disk()
	was := disk.Election
	if d := e.Durable; d != nil && d.Snapshot != (event.SnapshotID{}) {
		id := core.SnapshotID{End: core.Offset(d.Snapshot.End), Epoch: core.Epoch(d.Snapshot.Epoch)}
		if n := len(disk.Snapshots); n == 0 || disk.Snapshots[n-1].ID != id {
			return false
		}
	}
	return disk.HasElection && int32(was.Epoch) == e.State.Epoch && int32(was.Leader) == e.State.Leader &&
		int32(was.Voted.ID) == e.State.Voted && int64(disk.LogEnd) == e.State.LogEnd && int64(disk.LogStart) == e.State.LogStart
}
