package sim

import (
	"bytes"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

// Application is a user's state machine and clients, which run on the simulated nodes. Its records share
// the log with those of the simulator's own clients. Nodes are numbered from 0. An error ends the run.
// It remains for released programs. Package simtest in impl/replicated tests a machine in whole nodes.
type Application interface {
	// Start is called once, before any other method.
	Start(w World)
	// Reset gives a node an empty machine when its process starts.
	Reset(node int)
	Apply(node int, offset int64, record []byte) error
	Snapshot(node int) ([][]byte, error)
	Load(node int, snapshot [][]byte) error
	// Idle reports whether all client operations have completed. The run does not end before then.
	Idle() bool
}

// World is an Application's access to the simulation. Callbacks run on the simulator's goroutine.
type World struct{ c *cluster }

// appPrefix is the prefix of the application's records, followed by their number. No simulator client has id 0.
const appPrefix = "0/"

// Now returns the virtual time.
func (w World) Now() Time { return w.c.now }

// Ending reports whether clients must begin no further operations.
func (w World) Ending() bool { return w.c.quiet }

// After calls f after a virtual duration.
func (w World) After(d Time, f func() error) { w.c.after(d, item{kind: calls, node: -1, call: f}) }

// Leader returns the leader that a node knows, or -1 if it knows none or is down.
func (w World) Leader(node int) int {
	if n := w.c.nodes[node]; n.up {
		return max(-1, int(n.core.State().Leader)-1)
	}
	return -1
}

// Applied returns the offset up to which a node's machine has applied the log, or -1 if it is down.
func (w World) Applied(node int) int64 {
	if n := w.c.nodes[node]; n.up {
		return n.machine.applied
	}
	return -1
}

// Send calls f at another node after a network delay, unless the message is lost or that node is down.
func (w World) Send(from, to int, f func() error) {
	c := w.c
	r := c.link(c.nodes[from], c.nodes[to])
	switch {
	case from == to:
		c.after(0, item{kind: calls, node: to, call: f})
	case !c.isBlocked(c.nodes[from], c.nodes[to]) && (c.calm || !r.chance(c.knobs.loss+c.knobs.clientLoss)):
		c.after(c.delay(r), item{kind: calls, node: to, call: f})
	}
}

// Append proposes a record at a running node, or starts a linearizable read if the record is nil. If that
// succeeds, done gets the record's offset or the read index, after the node's machine has applied it.
func (w World) Append(node int, record []byte, done func(offset int64) error) error {
	c := w.c
	c.lastAttempt++
	c.appCalls[c.lastAttempt] = done
	in := core.Input{Kind: core.InputRead, Client: c.lastAttempt}
	if record != nil {
		c.lastOp++
		in.Kind, in.Records = core.InputAppend, [][]byte{fmt.Appendf(nil, "%s%d %s", appPrefix, c.lastOp, record)}
	}
	return c.nodes[node].input(&in, driver.Link{})
}

// appCompleted handles the result of World.Append, and reports whether the id belongs to such a call.
func (c *cluster) appCompleted(n *node, id core.ClientID, result core.Result) bool {
	done, inc := c.appCalls[id], n.inc
	delete(c.appCalls, id)
	if done != nil && result.Error == core.None {
		c.after(0, item{kind: calls, node: n.index, call: func() error {
			if n.inc != inc {
				return nil
			}
			return done(int64(result.Offset))
		}})
	}
	return done != nil
}

// applyToApplication passes a record to the application if the application wrote it.
func (n *node) applyToApplication(r log.Record) error {
	if app := n.c.cfg.Application; app != nil && bytes.HasPrefix(r.Value, []byte(appPrefix)) {
		_, record, _ := bytes.Cut(r.Value, []byte(" "))
		return app.Apply(n.index, r.Offset, record)
	}
	return nil
}

// loadApplication passes the application its records of a snapshot, which come last.
func (n *node) loadApplication(id snapshot.ID) error {
	if n.c.cfg.Application == nil {
		return nil
	}
	r, err := snapshot.Open(n.disk, dataDir, id)
	if err != nil {
		return err
	}
	defer r.Close()
	var records [][]byte
	if err := r.Records(func(b []byte) error { records = append(records, bytes.Clone(b)); return nil }); err != nil {
		return err
	}
	return n.c.cfg.Application.Load(n.index, records[1+n.c.knobs.snapshotPad:])
}
