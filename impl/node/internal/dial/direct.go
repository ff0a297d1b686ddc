package dial

import (
	"net"
	"syscall"

	"github.com/quorate/quorate/internal/node/observe"
)

// DirectBytes is the size up to which the loop writes a message itself, which is cheaper than waking
// another goroutine.
const DirectBytes = 64 << 10

// Direct writes as many bytes as a connection accepts without blocking.
type Direct struct {
	raw  syscall.RawConn // nil if the connection has no descriptor, as with TLS
	call func(fd uintptr) bool
	try  tryWriter // nil, except in a simulation

	b   []byte
	n   int
	err error
}

// tryWriter is a connection without a descriptor that can write without blocking.
type tryWriter interface{ TryWrite(b []byte) int }

// Init selects the connection.
func (d *Direct) Init(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		d.raw, _ = tcp.SyscallConn()
	}
	d.try, _ = c.(tryWriter)
	d.call = func(fd uintptr) bool {
		d.n, d.err = writeDescriptor(fd, d.b)
		return true
	}
}

// OK reports whether the connection supports direct writes.
func (d *Direct) OK() bool { return d.raw != nil || d.try != nil }

// Write returns how many bytes were written. It ignores errors: the next blocking write reports them.
func (d *Direct) Write(b []byte) int {
	observe.If(len(b) > DirectBytes, observe.IndirectWrite)
	if !d.OK() || len(b) > DirectBytes {
		return 0
	}
	if d.try != nil {
		return d.try.TryWrite(b)
	}
	d.b, d.n = b, 0
	err := d.raw.Write(d.call)
	d.b = nil
	if err != nil || d.err != nil {
		return 0
	}
	return d.n
}
