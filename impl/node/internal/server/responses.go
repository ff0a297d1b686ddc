package server

import (
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/observe"
)

// pipelinedBytes is the number of unread response bytes at which a connection stops accepting pipelined fetches.
const pipelinedBytes = 4 * wire.MaxRecords

// Frame is a pooled buffer for a response.
type Frame struct {
	B []byte
	// Shared, if not nil, is inserted at position At of B.
	Shared *Shared
	At     int
	// Error is the error code in a response of the replica.
	Error core.ErrorCode
}

// timed records the start time of a request that was passed to the core.
type timed struct {
	api   wire.API
	began time.Time
}

var frames = sync.Pool{New: func() any { return new(Frame) }}

// NewFrame returns an empty frame.
func NewFrame() *Frame { return frames.Get().(*Frame) }

func (f *Frame) free() {
	if f.Shared != nil && f.Shared.giveBack != nil {
		f.Shared.giveBack()
	}
	if cap(f.B) <= keptBuffer {
		f.B, f.Shared = f.B[:0], nil
		frames.Put(f)
	}
}

// reserve waits until the next request may be handled: until the earlier responses are written or, for a
// pipelined fetch, until the window has room. It returns false if the connection must be closed.
func (c *Conn) reserve(pipelined bool) bool {
	for {
		c.mu.Lock()
		room := c.open == 0 || pipelined && c.open < core.MaxFetchWindow && c.unsent < pipelinedBytes
		if room {
			c.open++
		}
		c.mu.Unlock()
		if room {
			return true
		}
		select {
		case <-c.free:
		case <-c.done:
			return false
		case <-c.ctx.Done():
			return false
		case <-time.After(c.s.cfg.Limits.Idle):
			return false
		}
	}
}

// begin records that a request was passed to the core.
func (c *Conn) begin(api wire.API) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pending++
	if c.s.cfg.Answered != nil {
		c.timed = append(c.timed, timed{api, time.Now()})
	}
	c.s.requests.Add(1)
}

// Respond sends a response of the core and takes ownership of the frame. It does not block.
func (c *Conn) Respond(f *Frame) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pending == 0 { // the connection is closed, or its requests are answered
		f.free()
		return
	}
	c.pending--
	c.s.requests.Add(-1)
	code := int16(f.Error)
	c.enqueue(f)
	if answered := c.s.cfg.Answered; answered != nil {
		answered(c.timed[0].api, code, time.Since(c.timed[0].began))
		c.timed = slices.Delete(c.timed, 0, 1)
	}
}

// enqueue writes a response or queues it for writing, unless too many bytes of responses are unread. The
// caller holds mu.
func (c *Conn) enqueue(f *Frame) {
	if c.unsent == 0 && f.Shared == nil {
		if n := c.now.Write(f.B); n == len(f.B) {
			f.free()
			c.open--
			lifecycle.Signal(c.free)
			return
		} else if n > 0 {
			f.B = append(f.B[:0], f.B[n:]...)
		}
	}
	c.unsent += f.size()
	if all := c.s.charge(f); all > c.s.cfg.Limits.Unsent && c.unsent > smallRequest && !c.IsVoter() {
		c.s.Refuse(RefusedMemory, c.raw, "too many response bytes are unread", "bytes", all, "limit", c.s.cfg.Limits.Unsent)
		c.raw.Close()
		c.s.discharge(f) // one append may answer a thousand fetches, so the next response must reuse the buffer
		return
	}
	select {
	case c.out <- f:
	default: // not reached: reserve bounds the responses
		c.raw.Close()
		c.s.discharge(f)
	}
}

// written records that a queued response was written.
func (c *Conn) written(bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unsent -= bytes
	c.open--
	lifecycle.Signal(c.free)
}

// abandon removes a closed connection from the server's counters.
func (c *Conn) abandon() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.out) > 0 {
		c.s.discharge(<-c.out)
	}
	c.s.requests.Add(int64(-c.pending))
	c.unsent, c.pending = 0, 0
}

// write writes the queued responses. After an error it ends the connection.
func (c *Conn) write(stop <-chan struct{}) {
	defer close(c.done)
	for {
		select {
		case f := <-c.out:
			size, err := f.size(), c.writeResponse(f)
			c.s.discharge(f)
			if err != nil {
				if errors.Is(err, os.ErrDeadlineExceeded) {
					c.s.Refuse(RefusedSlowReader, c.raw, "the response was not read in time", "after", c.s.cfg.Limits.Write)
				}
				c.raw.Close()
				return
			}
			c.conn.SetWriteDeadline(time.Time{})
			c.written(size)
		case <-stop:
			return
		}
	}
}

// writeResponse writes in parts, so that a large response on a slow link does not time out.
func (c *Conn) writeResponse(f *Frame) error {
	var before, after []byte
	body, left := [][]byte{f.B}, len(f.B)
	if f.Shared != nil {
		before, after = f.B[:f.At], f.B[f.At:]
		body, left = f.Shared.parts, f.Shared.size
	}
	observe.If(left > writeBytes, observe.SplitResponse)
	bulk := left >= MinShared && !c.IsVoter()
	for _, b := range body {
		for piece := range slices.Chunk(b, writeBytes) {
			part := net.Buffers{before, piece, nil}
			before = nil
			left -= len(piece)
			if left == 0 {
				part[2] = after
			}
			part = slices.DeleteFunc(part, func(b []byte) bool { return len(b) == 0 })
			if err := c.writePart(part, bulk); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Conn) writePart(part net.Buffers, bulk bool) error {
	if bulk {
		defer c.s.writing.take()()
	}
	c.conn.SetWriteDeadline(time.Now().Add(c.s.cfg.Limits.Write))
	_, err := part.WriteTo(c.conn)
	return err
}
