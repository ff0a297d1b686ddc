//go:build unix

package host

import (
	"errors"
	"net"
	"os"
	"sync"
	"syscall"
)

// shedding is a listener that closes the connections which it cannot accept for lack of descriptors. The kernel has
// established them, so their clients would otherwise wait for a timeout before they try another node.
type shedding struct {
	*net.TCPListener

	mu     sync.Mutex
	spare  *os.File // the descriptor for that, or nil if another goroutine has taken it; guarded by mu
	closed bool     // guarded by mu
}

func shed(l *net.TCPListener) Listener {
	spare, _ := os.Open(os.DevNull)
	return &shedding{TCPListener: l, spare: spare}
}

func (l *shedding) Accept() (net.Conn, error) {
	conn, err := l.TCPListener.Accept()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.spare != nil && (errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)) {
		l.spare.Close()
		l.spare = nil
		l.closeWaiting()
	}
	if l.spare == nil && !l.closed {
		l.spare, _ = os.Open(os.DevNull)
	}
	return conn, err
}

// closeWaiting closes connections until none waits. The socket does not block.
func (l *shedding) closeWaiting() {
	const most = 1024
	raw, err := l.SyscallConn()
	if err != nil {
		return
	}
	raw.Control(func(socket uintptr) {
		for range most {
			conn, _, err := syscall.Accept(int(socket))
			if err != nil {
				return
			}
			syscall.Close(conn)
		}
	})
}

func (l *shedding) Close() error {
	l.mu.Lock()
	l.closed = true
	if l.spare != nil {
		l.spare.Close()
		l.spare = nil
	}
	l.mu.Unlock()
	return l.TCPListener.Close()
}
