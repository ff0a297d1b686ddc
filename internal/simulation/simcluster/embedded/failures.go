package embedded

import (
	"bytes"
	"errors"
	"io"
	"path"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// The calls of a machine fail once for each call stack, as those of a disk do. Snapshots fail in every run with an operator,
// and only the Open of a founder may fail for that. The other methods fail only in runs with failing calls, and then excuse an exit.

var (
	errSnapshot = errors.New("simtest: injected failure of a snapshot")
	errStorage  = errors.New("injected failure of the machine's storage")
)

// snapshotFailure returns the error of a step of a snapshot that is due to fail, or nil. The caller holds the cluster's lock.
func (m *machine) snapshotFailure() error {
	if !m.e.c.Operator || !m.callFails() {
		return nil
	}
	m.e.SnapshotErrors++
	return errSnapshot
}

// storageFailure is snapshotFailure for the other methods, which then have no effect.
func (m *machine) storageFailure() error {
	if !m.e.c.FailingCalls || !m.callFails() {
		return nil
	}
	return errStorage
}

func (m *machine) callFails() bool {
	c := m.e.c
	if m.e.failOnce == nil || c.Calm() || m.process.Dead() || m.detached {
		return false
	}
	where, fails := m.e.failOnce.Fails()
	if fails {
		c.Counts["action: a call of a machine fails"]++
		c.Logf("a call of the machine of node %d fails: %s", m.node.ID, where)
	}
	return fails
}

// spoiled is what a snapshot has written before it fails. It exceeds the node's buffers, so a part reaches the file.
var spoiled = bytes.Repeat([]byte(spoiledWord), 20_000)

const spoiledWord = "a failed snapshot "

// spoil writes the beginning of a snapshot that fails, and checks that the node does not keep it.
func (m *machine) spoil(w io.Writer) {
	w.Write(spoiled) // the snapshot fails anyway
	c := m.e.c
	c.Go(func() {
		// A later snapshot may replace it soon, so look early and often.
		for pause := c.Hardware.Flush; pause < 4*c.Unit; pause += pause / 2 {
			c.Sleep(pause)
			if name := findSpoiled(m.computer.Disk(), simcluster.DataDir); name != "" {
				m.breaks("has kept %s, although the machine had failed to write it", name)
			}
		}
		c.Counts["checked: failed snapshot is not kept"]++
	})
}

// findSpoiled returns a finished snapshot below a directory whose writing had failed, or "".
func findSpoiled(disk fs.FS, dir string) string {
	names, _ := disk.List(dir) // a file has none
	for _, name := range names {
		name = path.Join(dir, name)
		if !strings.HasSuffix(name, ".checkpoint") {
			if found := findSpoiled(disk, name); found != "" {
				return found
			}
			continue
		}
		content, _ := fs.ReadFile(disk, name) // it may just have been deleted
		if bytes.Contains(content, []byte(spoiledWord)) {
			return name
		}
	}
	return ""
}
