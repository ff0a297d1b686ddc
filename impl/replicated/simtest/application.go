package simtest

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"

	"github.com/anishathalye/porcupine"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/replicated/internal/session"
	"github.com/quorate/quorate/impl/sim"
)

// Virtual times, in microseconds.
const (
	retryAfter sim.Time = 200_000
	maxThink            = 40_000
	pollEvery  sim.Time = 5_000
)

// application implements [sim.Application].
type application struct {
	Report
	cfg      Config
	world    sim.World
	random   *rand.Rand
	machines map[int]*session.Machine
	users    map[int]replicated.StateMachine
	states   states
	results  map[int64][]byte // each offset's result on the first node that applied it
	busy     int              // clients with an operation in progress
}

func (a *application) Start(w sim.World) {
	a.world = w
	for id := range a.cfg.Clients {
		w.After(0, (&client{application: a, id: id}).next)
	}
}

func (a *application) Reset(node int) {
	a.users[node] = a.cfg.New()
	a.machines[node] = session.New(a.users[node])
}

func (a *application) Idle() bool { return a.busy == 0 }

func (a *application) Apply(node int, offset int64, record []byte) error {
	if err := a.apply(node, offset, record); err != nil {
		return err
	}
	h, command, ok := session.ParseCommand(record)
	if !ok {
		return nil
	}
	result, _ := a.machines[node].Result(h, offset)
	if first, seen := a.results[offset]; seen && !bytes.Equal(first, result) {
		return differentResults(command, first, result)
	}
	a.results[offset] = result
	if h.Seq%(compareEvery/4) > 0 { // numbers are per client, and a run may have few commands
		return nil
	}
	return a.states.check(offset, a.users[node])
}

// apply applies a record. Occasionally it does so between calling Snapshot and writing that snapshot, and checks
// that a machine restored from the snapshot returns the same result.
func (a *application) apply(node int, offset int64, record []byte) error {
	m := a.machines[node]
	h, command, ok := session.ParseCommand(record)
	if !ok || a.random.IntN(20) > 0 {
		return m.Apply(offset, record)
	}
	write, err := m.Snapshot()
	if err != nil {
		return err
	}
	restored := session.New(a.cfg.New())
	if err := cmp.Or(m.Apply(offset, record), restored.Load(write)); err != nil {
		return err
	}
	restored.Apply(offset, record) // cannot fail: the same record was just applied
	want, _ := m.Result(h, offset)
	if got, _ := restored.Result(h, offset); !bytes.Equal(got, want) {
		return fmt.Errorf("the command %.200q returned %.200q, but %.200q after a snapshot: Snapshot must copy the state, or Snapshot and Restore lose state, or Apply is not deterministic", command, want, got)
	}
	return nil
}

// Snapshot writes the snapshot at once, because the simulator takes it in one step.
func (a *application) Snapshot(node int) (records [][]byte, err error) {
	write, err := a.machines[node].Snapshot()
	if err == nil {
		err = write(func(record []byte) error { records = append(records, record); return nil })
	}
	return records, err
}

func (a *application) Load(node int, records [][]byte) error {
	a.Restores++
	return a.machines[node].Load(func(yield func([]byte) error) (err error) {
		for i := 0; i < len(records) && err == nil; i++ {
			err = yield(records[i])
		}
		return err
	})
}

// client runs one operation at a time. Its first operation opens its session.
type client struct {
	*application
	id      int
	header  session.Header
	opened  bool
	pending *porcupine.Operation
}

func (c *client) next() error {
	if c.world.Ending() {
		return nil
	}
	c.busy++
	c.header.Seq++
	c.header.Floor = c.header.Seq
	c.pending = &porcupine.Operation{ClientId: c.id, Input: Op{}, Call: int64(c.world.Now())}
	if c.opened {
		c.pending.Input = c.cfg.Next(c.random)
	}
	return c.attempt(c.pending)
}

// attempt sends the operation through a random node, and repeats that until it has completed.
func (c *client) attempt(op *porcupine.Operation) error {
	c.world.After(retryAfter, func() error {
		if c.pending != op {
			return nil
		}
		c.Retries++
		return c.attempt(op)
	})
	node := c.random.IntN(c.cfg.Nodes)
	leader, in, header, opened := c.world.Leader(node), op.Input.(Op), c.header, c.opened
	if leader < 0 {
		return nil
	}
	var record []byte
	if !opened {
		record = session.OpenRecord(0)
	} else if !in.Query {
		record = session.CommandRecord(header, in.Input)
	}
	c.world.Send(node, leader, func() error {
		return c.world.Append(leader, record, func(offset int64) error {
			result, outcome := c.machines[leader].Result(header, offset)
			c.world.Send(leader, node, func() error {
				switch {
				case c.pending != op:
				case !opened:
					c.header.Offset = offset
					c.complete(nil)
				case in.Query:
					return c.query(op, node, offset)
				case outcome != session.Executed:
					return fmt.Errorf("the command %.200q has no result: it exceeds 4 MiB, or there are more clients than sessions", in.Input)
				default:
					c.complete(result)
				}
				return nil
			})
			return nil
		})
	})
	return nil
}

// query answers a query at a node, after the node has applied the log up to the read index.
func (c *client) query(op *porcupine.Operation, node int, index int64) error {
	switch {
	case c.pending != op:
	case c.world.Applied(node) < index:
		c.world.After(pollEvery, func() error { return c.query(op, node, index) })
	default:
		result, _ := c.machines[node].Query(op.Input.(Op).Input)
		c.complete(result)
	}
	return nil
}

func (c *client) complete(result []byte) {
	if c.opened {
		c.pending.Output, c.pending.Return = result, int64(c.world.Now())
		c.History = append(c.History, *c.pending)
	}
	c.pending, c.opened = nil, true
	c.busy--
	c.world.After(1+sim.Time(c.random.IntN(maxThink)), c.next)
}
