package main

// This file puts a proxy between each pair of real nodes, at which faults are injected.

import (
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/shared/proxy"
)

// network connects the nodes of a run through a loopback proxy for each ordered pair. It forwards whole Kafka
// frames (a four-byte length and the body), so that one message can be lost and the next one delivered.
type network struct {
	links   [][]link // from, to
	proxies []*proxy.Proxy
	// Message counters.
	passed, dropped, delayed atomic.Int64
}

// link is one direction between two nodes, regardless of which opened the connection.
type link struct{ now atomic.Value }

// condition describes the faults of a link: it may be cut, drop some messages, or delay messages.
type condition struct {
	cut   bool
	loss  float64       // probability of dropping a message, from 0 to 1
	delay time.Duration // maximum delay of a message
}

func (l *link) set(c condition) { l.now.Store(c) }

func (l *link) get() condition {
	c, _ := l.now.Load().(condition) // the zero condition delivers everything
	return c
}

// newNetwork starts a proxy for each ordered pair of nodes. to holds the nodes' real addresses, and addr[i][j] is
// the address at which node i reaches node j.
func newNetwork(to []string) (w *network, addr [][]string, err error) {
	w = new(network)
	for range to {
		w.links, addr = append(w.links, make([]link, len(to))), append(addr, slices.Clone(to))
	}
	for from := range to {
		for i, target := range to {
			if i == from {
				continue
			}
			p, err := proxy.Start(target, proxy.Pipes(w.pipe(&w.links[from][i]), w.pipe(&w.links[i][from])))
			if err != nil {
				w.close()
				return nil, nil, err
			}
			addr[from][i], w.proxies = p.Addr, append(w.proxies, p)
		}
	}
	return w, addr, nil
}

// set applies a condition to all links.
func (w *network) set(c condition) {
	for _, row := range w.links {
		for i := range row {
			row[i].set(c)
		}
	}
}

// heal removes the faults from all links.
func (w *network) heal() { w.set(condition{}) }

func (w *network) close() {
	for _, p := range w.proxies {
		p.Close()
	}
}

// pipe applies a link's condition to each message.
func (w *network) pipe(l *link) proxy.Pipe {
	return proxy.Frames(func([]byte) proxy.Verdict {
		c := l.get()
		if c.delay > 0 {
			w.delayed.Add(1)
			time.Sleep(time.Duration(rand.Int64N(int64(c.delay))))
			c = l.get()
		}
		if c.cut || c.loss > 0 && rand.Float64() < c.loss {
			w.dropped.Add(1)
			return proxy.Drop
		}
		w.passed.Add(1)
		return proxy.Pass
	})
}
