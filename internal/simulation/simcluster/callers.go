package simcluster

// This file records the small calls by which clients find out whether a program serves.

import (
	"errors"
	"time"
)

// CallKind is a type of small call that every program serves.
type CallKind int

// These are the kinds of calls.
const (
	Write CallKind = iota
	Read
	// Refusal is a request that the leader must refuse. It writes nothing, but only a confirmed leader may answer it.
	Refusal
	// EmptyWrite commits a record, but gives a state machine no command.
	EmptyWrite
)

// Service is a program as its clients see it.
type Service interface {
	// Entrances returns the places at which clients make their calls: the ids of the nodes if those forward calls, and
	// otherwise only [WholeQuorum].
	Entrances() []int
	// Call returns nil if a call gets the right answer in time, and [ErrDown] if its entrance has no open node.
	Call(entrance int, kind CallKind, timeout time.Duration) error
}

// WholeQuorum is the entrance of a client that asks all nodes until one serves it.
const WholeQuorum = 0

// ErrDown means that a node has no process, or has not finished its start.
var ErrDown = errors.New("the node is down")

// Call is the record of a call. Ended is zero while it runs.
type Call struct {
	Kind         CallKind
	Entrance     int
	Steady       bool
	Began, Ended time.Time
	Err          error
}

// Succeeded reports whether the call has ended with the right answer.
func (c *Call) Succeeded() bool { return !c.Ended.IsZero() && c.Err == nil }

// Callers makes calls with one timeout, and keeps their records.
type Callers struct {
	Cluster *Cluster
	Service Service
	Timeout time.Duration
	// OneAtATime makes a steady caller wait for each call.
	OneAtATime bool
	// Stopped ends the steady callers.
	Stopped bool
	// Calls are in the order in which they began.
	Calls []*Call
}

// Perform makes a call, and records it.
func (cs *Callers) Perform(call *Call) error {
	call.Began = time.Now()
	cs.Calls = append(cs.Calls, call)
	call.Err = cs.Service.Call(call.Entrance, call.Kind, cs.Timeout)
	call.Ended = time.Now()
	return call.Err
}

// StartSteady starts a caller that begins a call in each period, whether or not earlier calls have returned.
func (cs *Callers) StartSteady(entrance int, kind CallKind, period time.Duration) {
	c := cs.Cluster
	phase := c.Random.UpTo(period)
	c.Go(func() {
		for c.Sleep(phase); !cs.Stopped; c.Sleep(period) {
			call := &Call{Kind: kind, Entrance: entrance, Steady: true}
			if cs.OneAtATime {
				cs.Perform(call)
			} else {
				c.Go(func() { cs.Perform(call) })
			}
		}
	})
}
