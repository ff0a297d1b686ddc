package node

import (
	"net"
	"syscall"
)

// directBytes is the most that the loop writes itself: another goroutine that wakes up for it costs
// more.
const directBytes = 64 << 10

// direct writes to a connection as much as that takes at once, and never waits.
type direct struct {
	raw  syscall.RawConn // nil: it cannot, as with TLS
	call func(fd uintptr) bool

	b   []byte
	n   int
	err error
}

func (d *direct) init(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		d.raw, _ = tcp.SyscallConn()
	}
	d.call = func(fd uintptr) bool {
		d.n, d.err = syscall.Write(int(fd), d.b)
		return true
	}
}

// write returns how many bytes were written. It ignores errors: the next blocking write reports them.
func (d *direct) write(b []byte) int {
	if d.raw == nil || len(b) > directBytes {
		return 0
	}
	d.b, d.n = b, 0
	err := d.raw.Write(d.call)
	d.b = nil
	if err != nil || d.err != nil {
		return 0
	}
	return d.n
}
