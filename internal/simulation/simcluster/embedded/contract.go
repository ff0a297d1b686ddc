package embedded

import (
	"hash/crc32"
	"io"
	"slices"
	"sync/atomic"
	"time"
)

// This file checks the contract in the comment of [replicated.StateMachine], and those of the interfaces that extend it:
//
//   - Only queries overlap, with each other. Those of a ConcurrentMachine also overlap with commands, and with Result.
//   - Each function that Snapshot returns is called exactly once, since nothing else can release its view.
//   - Once Close has returned nil, no method runs, except for the query of a QueryStale.
//   - The node leaves the bytes of a command alone, so that the machine may keep them.
//   - A DiskMachine gets no Apply, and a BatchMachine no ApplyAt. A batch has about 1 MiB.
//   - A DiskMachine resumes from its own state, and only a backup or a leader needs its Snapshot.
//   - QueriesRunBesideApply is never called.
//
// The ledger checks the commands and their order, and the workload's machine its indexes and stored results.

const (
	// viewUnits is how long a node on a healthy disk may take to begin writing a snapshot.
	viewUnits = 5
	// keptCommands is the number of recent commands whose bytes are watched.
	keptCommands = 32
	// batchBytes is the size from which a batch must get no further batch of the log, which has up to 4 MiB.
	batchBytes, logBatchBytes = 1 << 20, 4<<20 + 1<<10
)

// contract is the state of those checks, for one machine. The cluster's lock guards it.
type contract struct {
	// running is the method other than Query that runs, or "".
	running string
	queries int
	// staleCalls counts the calls of QueryStale in progress.
	staleCalls int
	isClosed   bool
	views      []*view // whose function has not returned
	kept       []keptCommand
	// Either is a reason to copy the state of a DiskMachine.
	hasLed      atomic.Bool // set by the nodes' loggers, without the lock
	wasBackedUp bool
}

// view is a result of Snapshot.
type view struct{ isCalled bool }

// keptCommand is the memory of a command with its checksum, which shows a later change of it.
type keptCommand struct {
	bytes []byte
	sum   uint32
}

// breaks reports a broken promise. What a killed process does to its machine has no effect.
func (m *machine) breaks(format string, args ...any) {
	if !m.process.Dead() {
		m.e.c.Failf(BrokenPromise, "node %d "+format, append([]any{m.node.ID}, args...)...)
	}
}

// The methods that execute commands share a name, since the same rules hold for all.
const applying, querying, writing = "Apply", "Query", "the function that Snapshot returned"

// replaying stands for a command that a DiskMachine has executed before a restart.
const replaying = "Result"

func isCommand(method string) bool { return method == applying || method == replaying }

// enter notes that the node calls a method. Call leave when that returns. Both take the cluster's lock.
func (m *machine) enter(method string) (leave func()) {
	isQuery := method == querying
	m.e.c.Locked(func() {
		mayOverlap := m.e.Concurrent && (isCommand(method) || isQuery && isCommand(m.running))
		switch {
		case m.isClosed && !(isQuery && m.staleCalls > 0):
			m.outlivesClose(method)
		case m.running != "" && !(isQuery && mayOverlap):
			m.overlaps(method, m.running)
		case m.queries > 0 && !isQuery && !mayOverlap:
			m.overlaps(method, querying)
		}
		m.e.c.Counts["checked: call of a machine"]++
		if isQuery {
			m.queries++
		} else {
			m.running = method
		}
	})
	return func() {
		m.e.c.Locked(func() {
			if isQuery {
				m.queries--
			} else {
				m.running = ""
			}
		})
	}
}

// overlaps ends the run, since the machine's state may now be anything.
func (m *machine) overlaps(method, running string) {
	if !m.process.Dead() {
		m.e.c.Failf(BrokenPromise, "node %d calls %s while %s runs", m.node.ID, method, running)
	}
}

const afterFailedOpen = "after a failed Open, "

// forbidden fails the run, for a method that the node must never call.
func (m *machine) forbidden(method string) {
	m.e.c.Locked(func() { m.breaks("calls %s, which this kind of machine never gets", method) })
}

// closed follows a call of Close that has returned nil.
func (m *machine) closed() {
	m.isClosed = true
	switch {
	case m.running != "":
		m.outlivesClose(m.running)
	case m.queries > m.staleCalls:
		m.outlivesClose(querying)
	}
	for _, v := range slices.Clone(m.views) {
		if v.isCalled {
			m.outlivesClose(writing)
		} else {
			m.abandon(v)
		}
	}
	m.checkKept(0)
}

func (m *machine) outlivesClose(method string) {
	m.breaks("runs %s, although Close has returned", method)
}

// keep watches the commands of one call.
func (m *machine) keep(commands [][]byte) {
	size := 0
	for _, command := range commands {
		m.kept, size = append(m.kept, keptCommand{command, crc32.ChecksumIEEE(command)}), size+len(command)
	}
	if size > batchBytes+logBatchBytes {
		m.breaks("gives its machine a batch of %d bytes", size)
	}
	m.checkKept(keptCommands)
}

// checkKept checks and forgets all but the latest commands.
func (m *machine) checkKept(latest int) {
	for ; len(m.kept) > latest; m.kept = m.kept[1:] {
		if crc32.ChecksumIEEE(m.kept[0].bytes) != m.kept[0].sum {
			m.breaks("has changed the bytes of a command, which the machine may keep")
		}
	}
}

// openView follows a call of Snapshot that has succeeded. It returns the function that the node gets.
func (m *machine) openView(write func(io.Writer) error) func(io.Writer) error {
	c, v := m.e.c, new(view)
	m.views = append(m.views, v)
	isFirstState := m.db.position == 0 // any node may have to store that
	c.Go(func() {
		c.Sleep(c.Unit) // by then, the node has logged that it leads
		if m.db.disk != nil && !isFirstState && !m.hasLed.Load() && !m.wasBackedUp && !m.isClosed {
			m.breaks("copies the state of a DiskMachine, although it has neither led nor taken a backup")
		}
		for waited := time.Duration(0); !v.isCalled && !m.process.Dead(); c.Sleep(c.Unit) {
			waited += c.Unit
			if m.computer.Blocks() || m.computer.IsSlow(0) {
				waited = 0
			} else if waited > viewUnits*c.Unit {
				m.abandon(v)
				return
			}
		}
	})
	return func(w io.Writer) error {
		c.Locked(func() {
			if v.isCalled {
				m.breaks("calls %s again", writing)
			} else if m.isClosed {
				m.outlivesClose(writing)
			}
			v.isCalled = true
		})
		defer c.Locked(func() { m.closeView(v) })
		return write(w)
	}
}

func (m *machine) closeView(v *view) {
	m.views = slices.DeleteFunc(m.views, func(other *view) bool { return other == v })
}

// abandon reports a view whose function was never called, and releases it so that the run can continue.
func (m *machine) abandon(v *view) {
	m.breaks("has not called %s", writing)
	m.closeView(v)
}
