package recovery

import (
	"errors"
	"io"
	"path"
	"time"

	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
)

// contents describes a new log directory.
type contents struct {
	history   *history
	config    log.Config
	committed int64
	election  quorumstate.Election
	static    []int32 // the voters of a static quorum; nil for a dynamic one

	// A rebuild adds a batch of election.Epoch with these voters and control records, and then
	// one with these values.
	voters   []int32
	controls []log.ControlRecord
	values   [][]byte
	// snapshot, if set, writes a snapshot that takes the place of the history.
	snapshot func(node.SnapshotWriter) error
}

// now returns the timestamp of new batches.
var now = func() int64 { return time.Now().UnixMilli() }

// write durably fills dir, discarding any leftovers of an interrupted call. It returns the end offset of the log.
func (c *contents) write(fsys fs.FS, dir string) (int64, error) {
	if err := makeEmpty(fsys, dir); err != nil {
		return 0, err
	}
	c.config.PadBytes = 0
	l, _, err := log.Open(fsys, dir, c.config)
	if err != nil {
		return 0, err
	}
	if c.snapshot != nil {
		err = c.writeSnapshot(fsys, dir, l)
	} else {
		err = c.copyHistory(fsys, dir, l)
	}
	if err == nil && c.voters != nil {
		_, err = l.AppendLeaderChange(c.election.Epoch, c.voters[0], c.voters, nil, now(), c.controls...)
	}
	if err == nil && c.values != nil {
		_, err = l.AppendData(c.election.Epoch, c.values, now())
	}
	if err != nil {
		return 0, errors.Join(err, l.Abandon())
	}
	end := l.EndOffset()
	if err := l.Close(); err != nil {
		return 0, err
	}
	if c.committed > 0 {
		if err := driver.WriteCommitted(fsys, dir, c.committed); err != nil {
			return 0, err
		}
	}
	if err := barEarlierRepair(fsys, dir, c.election); err != nil {
		return 0, err
	}
	format := quorumstate.Config{Version: 1}
	if c.static != nil {
		format = quorumstate.Config{Voters: c.static}
	}
	return end, quorumstate.New(fsys, path.Join(dir, quorumstate.FileName), format).Save(c.election)
}

func makeEmpty(fsys fs.FS, dir string) error {
	if err := fs.MkdirAll(fsys, dir); err != nil {
		return err
	}
	names, err := fsys.List(dir)
	for i := 0; err == nil && i < len(names); i++ {
		err = fsys.Remove(path.Join(dir, names[i]))
	}
	return err
}

func (c *contents) copyHistory(fsys fs.FS, dir string, l *log.Log) error {
	h := c.history
	for i, s := range append([]*snapshot.Reader{h.zero}, h.snapshots...) {
		// Only the snapshot at the log start and the latest snapshot are needed.
		if s != nil && (s.ID().End == h.start.end || i == len(h.snapshots)) {
			if err := copyToFile(fsys, path.Join(dir, s.ID().FileName()), io.NewSectionReader(s, 0, s.Size())); err != nil {
				return err
			}
			if err := verifySnapshot(fsys, dir, s.ID()); err != nil { // its source may have changed since it was read
				return err
			}
		}
	}
	if start := h.start; start.end > 0 {
		if err := l.ResetTo(start.end, start.epoch, log.StartDigest(start.end, start.epoch)); err != nil {
			return err
		}
	}
	return h.read(h.start.end, h.end().end, func(b log.Batch) error {
		_, err := l.AppendRaw(b.Bytes)
		return err
	})
}

func copyToFile(fsys fs.FS, name string, content io.Reader) error {
	f, err := fsys.Create(name)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := io.Copy(io.NewOffsetWriter(f, 0), content); err != nil {
		return fs.About("copy to", name, err)
	}
	if err := f.Sync(); err != nil {
		return fs.About("flush", name, err)
	}
	return nil
}

func verifySnapshot(fsys fs.FS, dir string, id snapshot.ID) error {
	r, err := snapshot.Open(fsys, dir, id)
	if err != nil {
		return err
	}
	defer r.Close()
	return r.VerifyChecksums()
}

// writeSnapshot starts the log at a snapshot that ends after the history, in an epoch of its own.
// No old log can continue there, so every node that has one must load the snapshot.
func (c *contents) writeSnapshot(fsys fs.FS, dir string, l *log.Log) error {
	id := snapshot.ID{End: c.history.end().end + 1, Epoch: c.election.Epoch - 1}
	w, err := snapshot.Create(fsys, dir, id, now(), c.controls...)
	if err != nil {
		return err
	}
	if err = c.snapshot(w); err == nil {
		err = w.Freeze()
	}
	if err != nil {
		return errors.Join(err, w.Abort())
	}
	return l.ResetTo(id.End, id.Epoch, log.StartDigest(id.End, id.Epoch))
}
