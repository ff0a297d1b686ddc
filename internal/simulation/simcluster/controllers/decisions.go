package controllers

// This file keeps the requests, their responses and the committed log, by which package decisions judges the
// controller after the run.

import (
	"bytes"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/internal/node/observe"
	"github.com/quorate/quorate/internal/simulation/exchange"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// decisions collects the requests with their responses, and the committed log. Nodes delete their logs, so it keeps each
// record when the first of them applies it.
type decisions struct {
	c       *simcluster.Cluster
	history exchange.History
	// applying has the batches that each node's process has last begun to apply.
	applying map[any]*position
	// ended is set once a record is missing, which a recovery can cause by writing it into a snapshot.
	ended bool
}

// position identifies a batch of the log.
type position struct {
	base  int64
	epoch int32
}

func (d *decisions) begin(c *simcluster.Cluster) {
	d.c, d.applying = c, map[any]*position{}
	d.history.SessionTimeout, d.history.Calm = sessionTimeout, c.Duration
	d.history.Grace = c.Unit*3/2 + 2*fetchLimit - sessionTimeout/3 // see impl/brokers/README.md
	observe.OnApply = func(host any, batches []byte) { c.Locked(func() { d.apply(host, batches) }) }
}

func (d *decisions) started(p *simhost.Process) { d.applying[p] = &position{epoch: -1} }

func (d *decisions) apply(host any, batches []byte) {
	at, h := d.applying[host], &d.history
	for it, first := log.NewBatches(batches), true; at != nil && it.Next(); first = false {
		b := it.Batch()
		if first {
			at.base = b.Base
		}
		at.epoch = b.Epoch
		d.ended = d.ended || b.Base > int64(len(h.Log))
		if d.ended || b.Base < int64(len(h.Log)) {
			continue
		}
		h.Log = append(h.Log, slices.Repeat([]exchange.Record{{Epoch: b.Epoch, Applied: d.c.Now()}}, int(b.End-b.Base))...)
		if !b.Control {
			d.c.Must(b.Records(func(r log.Record) error {
				h.Log[r.Offset].Value = bytes.Clone(r.Value)
				return nil
			}))
		}
	}
}

// called keeps a request to an address. Call returned with its outcome.
func (d *decisions) called(addr string, q kmsg.Request) (returned func(kmsg.Response, error)) {
	n, h := nodeAt(d.c, addr), &d.history
	if n == nil || d.ended {
		return func(kmsg.Response, error) {}
	}
	if beat, ok := q.(*kmsg.BrokerHeartbeatRequest); ok {
		q = new(*beat) // its sender may change it
	}
	now := func() position {
		if n.Process == nil || d.applying[n.Process] == nil {
			return position{epoch: -1}
		}
		return *d.applying[n.Process]
	}
	before, process := now(), n.Process
	x := &exchange.Exchange{Node: n.ID, Request: q, Call: d.c.Now(), From: int64(len(h.Log)), NodeFrom: before.base, Epoch: -1}
	h.Exchanges = append(h.Exchanges, x)
	return func(response kmsg.Response, err error) {
		x.NotSent = errors.Is(err, errNotSent)
		if err != nil || d.ended {
			return
		}
		x.Response, x.Return, x.To = response, d.c.Now(), int64(len(h.Log))
		if n.Process != process {
			x.NodeFrom = 0
		} else if now().epoch == before.epoch {
			x.Epoch = before.epoch
		}
	}
}

// Decisions returns the requests and the committed log, for package decisions.
func (k *Program) Decisions() exchange.History {
	h := k.decisions.history
	h.Shortages = k.c.Shortages
	return h
}
