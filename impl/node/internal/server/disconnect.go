package server

import (
	"bufio"
	"context"
	"errors"
	"os"
	"time"
)

// disconnectWatcher detects that a client closes its connection while a request is being handled. The connection's
// reader is idle then, because its goroutine runs the handler.
type disconnectWatcher struct {
	closed chan struct{} // closed when the client has disconnected; nil unless the watcher runs
	done   chan struct{} // closed when the watcher no longer uses the reader
}

type connKey struct{}

// Disconnected returns a channel that is closed if the client of the current request disconnects. It is nil if ctx
// does not belong to a request. Only the handler's goroutine may call it.
func Disconnected(ctx context.Context) <-chan struct{} {
	c, _ := ctx.Value(connKey{}).(*Conn)
	if c == nil {
		return nil
	}
	if c.watcher.closed == nil {
		c.watcher = disconnectWatcher{make(chan struct{}), make(chan struct{})}
		c.conn.SetReadDeadline(time.Time{})
		go c.watcher.run(c.reader)
	}
	return c.watcher.closed
}

// run buffers further requests, without consuming them, until the connection ends or the buffer is full.
func (w disconnectWatcher) run(r *bufio.Reader) {
	defer close(w.done)
	for r.Buffered() < r.Size() {
		if _, err := r.Peek(r.Buffered() + 1); err != nil {
			if !errors.Is(err, os.ErrDeadlineExceeded) {
				close(w.closed)
			}
			return
		}
	}
}

// stopWatcher takes the reader back after a handler has returned, and reports whether the client has disconnected.
func (c *Conn) stopWatcher() (disconnected bool) {
	w := c.watcher
	if w.closed == nil {
		return false
	}
	c.conn.SetReadDeadline(time.Unix(1, 0))
	<-w.done
	c.watcher = disconnectWatcher{}
	select {
	case <-w.closed:
		return true
	default:
		return false
	}
}
