package simhost

// This file delays a single chosen packet, for tests that need one message to be overtaken.

import (
	"bytes"
	"time"
)

// latePacket selects a write that arrives late.
type latePacket struct {
	to      *Computer
	content []byte
	arrives time.Time
}

// DelayPacket holds back the computer's next write to another that contains some bytes, until d from now, as if the packet were
// lost and sent again. The rest of its connection waits behind it, and other connections overtake it.
func (c *Computer) DelayPacket(to *Computer, content []byte, d time.Duration) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.late = latePacket{to, content, time.Now().Add(d)}
}

// departure returns when a write leaves the computer.
func (c *Computer) departure(to *Computer, b []byte) time.Time {
	late := c.late
	if to != late.to || late.content == nil || !pending(late.arrives) || !bytes.Contains(b, late.content) {
		return time.Now()
	}
	c.late.content = nil
	return late.arrives
}
