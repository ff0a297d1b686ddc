package simhost

import (
	"bytes"
	"time"
)

// latePacket selects a write that arrives late.
type latePacket struct {
	content []byte
	arrives time.Time
}

// DelayPacket holds back the computer's next write that contains some bytes, until d from now, as if the packet were
// lost and sent again. The rest of its connection waits behind it, and other connections overtake it.
func (c *Computer) DelayPacket(content []byte, d time.Duration) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.late = latePacket{content, time.Now().Add(d)}
}

// departure returns when a write leaves the computer.
func (c *Computer) departure(b []byte) time.Time {
	late := c.late
	if !pending(late.arrives) || !bytes.Contains(b, late.content) {
		return time.Now()
	}
	c.late = latePacket{}
	return late.arrives
}
