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

// maxFrame is the maximum frame size, which is larger than any message in a run.
const maxFrame = 64 << 20

// newNetwork starts a proxy for each ordered pair of nodes. to holds the nodes' real addresses, and addr[i][j] is
// the address at which node i reaches node j.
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

// pump forwards messages until one of the connections closes.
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
