package main

import (
	"context"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// network connects the nodes of a run through a loopback proxy for each ordered pair. It forwards whole Kafka
// frames (a four-byte length and the body), so that one message can be lost and the next one delivered.
type network struct {
	links [][]link // from, to
	wg    sync.WaitGroup
	end   context.CancelFunc // closes listeners and connections
	// Message counters.
	passed, dropped, delayed atomic.Int64
}

// link is one direction between two nodes, regardless of which opened the connection.
type link struct{ now atomic.Value }

// condition is how a link is: nothing arrives, some of it does not, or all of it late.
type condition struct {
	cut   bool
	loss  float64       // of each message, from 0 to 1
	delay time.Duration // at most, of each message
}

func (l *link) set(c condition) { l.now.Store(c) }

func (l *link) get() condition {
	c, _ := l.now.Load().(condition) // all arrives until one is set
	return c
}

// maxFrame is more than any message of a run has.
const maxFrame = 64 << 20

// newNetwork lets each node call each other through a proxy. addr[i][j] is where node i
// finds node j, of which to is the true address.
func newNetwork(to []string) (w *network, addr [][]string, err error) {
	ctx, end := context.WithCancel(context.Background())
	w = &network{end: end}
	for range to {
		w.links, addr = append(w.links, make([]link, len(to))), append(addr, slices.Clone(to))
	}
	for from := range to {
		for i, target := range to {
			if i == from {
				continue
			}
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				w.close()
				return nil, nil, err
			}
			addr[from][i] = l.Addr().String()
			w.wg.Go(func() { w.serve(ctx, l, target, &w.links[from][i], &w.links[i][from]) })
		}
	}
	return w, addr, nil
}

// set has all links be in a condition.
func (w *network) set(c condition) {
	for _, row := range w.links {
		for i := range row {
			row[i].set(c)
		}
	}
}

// heal lets everything through again.
func (w *network) heal() { w.set(condition{}) }

func (w *network) close() {
	w.end()
	w.wg.Wait()
}

func (w *network) serve(ctx context.Context, l net.Listener, target string, there, back *link) {
	context.AfterFunc(ctx, func() { l.Close() })
	for {
		near, err := l.Accept()
		if err != nil {
			return
		}
		w.wg.Go(func() {
			defer near.Close()
			far, err := net.DialTimeout("tcp", target, time.Second)
			if err != nil {
				return // the node is down
			}
			stop := context.AfterFunc(ctx, func() {
				near.Close()
				far.Close()
			})
			defer stop()
			var wg sync.WaitGroup
			wg.Go(func() {
				w.pump(near, far, there)
				far.Close()
			})
			w.pump(far, near, back)
			near.Close()
			wg.Wait()
		})
	}
}

// pump moves messages until one of the connections ends.
func (w *network) pump(from, to net.Conn, l *link) {
	var frame []byte
	for {
		var size [4]byte
		if _, err := io.ReadFull(from, size[:]); err != nil {
			return
		}
		n := int(binary.BigEndian.Uint32(size[:]))
		if n > maxFrame {
			return
		}
		frame = append(frame[:0], size[:]...)
		frame = append(frame, make([]byte, n)...)
		if _, err := io.ReadFull(from, frame[4:]); err != nil {
			return
		}
		c := l.get()
		if c.delay > 0 {
			w.delayed.Add(1)
			time.Sleep(time.Duration(rand.Int64N(int64(c.delay))))
			c = l.get()
		}
		if c.cut || c.loss > 0 && rand.Float64() < c.loss {
			w.dropped.Add(1)
			continue
		}
		if _, err := to.Write(frame); err != nil {
			return
		}
		w.passed.Add(1)
	}
}
