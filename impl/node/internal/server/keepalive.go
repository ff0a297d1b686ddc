package server

import (
	"bufio"
	"encoding/binary"
	"io"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/iolock"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxSilentTicks is how many periods of [Config].KeepAlive may pass without a byte of the request. Its sender has then given up,
// and the next attempt may need its memory.
const maxSilentTicks = 4

// maxKeptAlive bounds the size of a request that gets empty frames.
const maxKeptAlive = 8 << 20

// keepAlive sends empty frames while a call waits for memory, arrives or is served. The caller can then tell a slow link from a
// dead one. See [dial.KeepAliveCorrelation].
type keepAlive struct {
	request     io.Reader // owned by read
	isReceiving atomic.Bool
	silentTicks atomic.Int32

	mu       iolock.Mutex // guards the following fields, and is held while a frame is written
	timer    *time.Timer  // nil before the connection's first such call
	isActive bool
}

// Read reads the request, and notes the progress.
func (k *keepAlive) Read(b []byte) (int, error) {
	defer k.silentTicks.Store(0)
	return k.request.Read(b)
}

// wantsKeepAlive reports whether the next request asks for empty frames, and may have them. It also returns its size.
func (c *Conn) wantsKeepAlive(r *bufio.Reader) (size uint32, ok bool) {
	const keyAt, correlationAt, end = 4, 8, 12 // in the frame
	// A sender writes these bytes at once. Waiting for them would delay the refusal of a wrong size.
	if c.s.cfg.KeepAlive == 0 || !c.caller.Authorised || r.Buffered() < end {
		return 0, false
	}
	head, _ := r.Peek(end)
	isEnvelope := kmsg.Key(binary.BigEndian.Uint16(head[keyAt:])) == kmsg.Envelope
	asks := isEnvelope && int32(binary.BigEndian.Uint32(head[correlationAt:])) == dial.KeepAliveCorrelation
	size = binary.BigEndian.Uint32(head)
	return size, asks && size <= maxKeptAlive
}

// startKeepAlive sends the frames until [keepAlive.stop].
func (c *Conn) startKeepAlive() {
	k := &c.keepAlive
	k.mu.Lock()
	defer k.mu.Unlock()
	k.isActive = true
	if k.timer == nil {
		k.timer = time.AfterFunc(c.s.cfg.KeepAlive, c.sendKeepAlive)
	} else {
		k.timer.Reset(c.s.cfg.KeepAlive)
	}
}

// readWithKeepAlive reads such a request, even from the slowest link. That may take minutes, so its memory comes from the
// budget, and never from the single place for large requests.
func (c *Conn) readWithKeepAlive(r io.Reader, size uint32, buf []byte) ([]byte, error) {
	c.startKeepAlive()
	if size > smallRequest {
		arrived, err := c.admit(int(size))
		if err != nil {
			return nil, err
		}
		defer arrived()
		transit := time.Duration(core.TransitTime(int64(size))) * time.Millisecond
		c.conn.SetReadDeadline(time.Now().Add(c.s.cfg.Limits.Frame + transit))
	}
	k := &c.keepAlive
	k.request = r
	k.isReceiving.Store(true)
	defer k.isReceiving.Store(false)
	return wire.ReadFrame(k, maxKeptAlive, buf)
}

func (c *Conn) sendKeepAlive() {
	k := &c.keepAlive
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.isActive {
		return
	}
	if k.isReceiving.Load() && k.silentTicks.Add(1) > maxSilentTicks {
		c.s.Refuse(RefusedSlowSender, c.raw, "the request did not arrive completely in time", "after", maxSilentTicks*c.s.cfg.KeepAlive)
		c.close()
		return
	}
	var emptyFrame [4]byte
	c.conn.SetWriteDeadline(time.Now().Add(c.s.cfg.Limits.Write))
	if _, err := c.conn.Write(emptyFrame[:]); err != nil {
		c.close()
		return
	}
	c.conn.SetWriteDeadline(time.Time{})
	k.timer.Reset(c.s.cfg.KeepAlive)
}

// stop ends the frames, so that the response can be written.
func (k *keepAlive) stop() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.isActive {
		k.isActive = false
		k.timer.Stop()
	}
}
