package outages

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"
)

// kind is a type of call.
type kind int

const (
	write kind = iota
	read
	// refusal is a request that the leader must refuse. It writes nothing, but only a confirmed leader may answer it.
	refusal
)

const (
	// period is the time between the calls of a steady client.
	period = 500 * time.Millisecond
	// busyPause is the longest pause of a busy client, which ends after busyCalls calls that began after the fault.
	busyPause = 2 * time.Millisecond
	busyCalls = 4
	// deadline limits each call.
	deadline = 5 * time.Second
)

// call is the record of a call. ended is zero while it runs.
type call struct {
	kind         kind
	entrance     int
	steady       bool
	began, ended time.Time
	err          error
}

func (c *call) succeeded() bool { return !c.ended.IsZero() && c.err == nil }

// perform makes a call, and records it.
func (r *run) perform(c *call) error {
	c.began = time.Now()
	r.mu.Lock()
	r.calls = append(r.calls, c)
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(r.ctx, deadline)
	defer cancel()
	err := r.program.call(ctx, c.entrance, c.kind)
	r.mu.Lock()
	defer r.mu.Unlock()
	c.ended, c.err = time.Now(), err
	return err
}

func (r *run) startSteadyClients() {
	for entrance := range r.program.entrances() {
		for _, k := range r.kinds {
			go r.steadyClient(entrance, k, r.upTo(period))
		}
	}
}

func (r *run) steadyClient(entrance int, k kind, phase time.Duration) {
	for time.Sleep(phase); r.ctx.Err() == nil; time.Sleep(period) {
		c := &call{kind: k, entrance: entrance, steady: true}
		if r.oneAtATime {
			r.perform(c)
		} else {
			go r.perform(c)
		}
	}
}

// startBusyClients starts a writer and a reader for each voter. The voters' logs then often differ at the time of the fault.
func (r *run) startBusyClients(fault time.Time) {
	for i := range r.voters {
		for _, k := range r.kinds {
			if k != refusal {
				go r.busyClient(i%r.program.entrances(), k, fault, rand.New(rand.NewPCG(r.random.Uint64(), 0)))
			}
		}
	}
}

func (r *run) busyClient(entrance int, k kind, fault time.Time, random *rand.Rand) {
	for left := busyCalls; left > 0 && r.ctx.Err() == nil; {
		time.Sleep(time.Duration(random.Int64N(int64(busyPause))))
		if time.Now().After(fault) {
			left--
		}
		if errors.Is(r.perform(&call{kind: k, entrance: entrance}), errDown) {
			return
		}
	}
}
