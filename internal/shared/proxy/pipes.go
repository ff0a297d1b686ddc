package proxy

import (
	"encoding/binary"
	"io"
	"slices"
	"sync"
	"time"
)

// Verdict is the fate of a frame.
type Verdict int

const (
	Pass       Verdict = iota // forward the frame
	Drop                      // lose it, and keep the connection
	Disconnect                // lose it, and close the connection
)

// maxFrame is above Kafka's default limit for a request. A larger frame ends the connection.
const maxFrame = 128 << 20

// Frames returns a Pipe for Kafka's plaintext frames, which have a four-byte length and a body. decide gets each body,
// which is valid only during the call. It may sleep, which also delays the following frames.
func Frames(decide func(body []byte) Verdict) Pipe {
	return func(to io.Writer, from io.Reader) {
		frame := make([]byte, 4)
		for {
			if _, err := io.ReadFull(from, frame[:4]); err != nil {
				return
			}
			size := binary.BigEndian.Uint32(frame)
			if size > maxFrame {
				return
			}
			frame = slices.Grow(frame[:4], int(size))[:4+size]
			if _, err := io.ReadFull(from, frame[4:]); err != nil {
				return
			}
			switch decide(frame[4:]) {
			case Disconnect:
				return
			case Pass:
				if _, err := to.Write(frame); err != nil {
					return
				}
			}
		}
	}
}

// piece is the result of one read.
type piece struct {
	buf [64 << 10]byte
	n   int
	due time.Time
}

var pieces = sync.Pool{New: func() any { return new(piece) }}

// Delay returns a Link that delays all bytes by oneWay in each direction. It does not limit the bandwidth.
func Delay(oneWay time.Duration) Link {
	pipe := func(to io.Writer, from io.Reader) {
		line, done := make(chan *piece, 4096), make(chan struct{})
		defer close(done)
		go func() {
			defer close(line)
			for {
				p := pieces.Get().(*piece)
				n, err := from.Read(p.buf[:])
				if err != nil {
					return
				}
				p.n, p.due = n, time.Now().Add(oneWay)
				select {
				case line <- p:
				case <-done:
					return
				}
			}
		}()
		for p := range line {
			time.Sleep(time.Until(p.due))
			if _, err := to.Write(p.buf[:p.n]); err != nil {
				return
			}
			pieces.Put(p)
		}
	}
	return Pipes(pipe, pipe)
}
