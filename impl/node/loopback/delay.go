package loopback

import (
	"net"
	"sync"
	"time"
)

// Delay forwards the connections of a listener to an address, and delays their bytes by oneWay in each
// direction. It does not limit the bandwidth. It returns when the listener is closed.
func Delay(l net.Listener, to string, oneWay time.Duration) {
	for {
		in, err := l.Accept()
		if err != nil {
			return
		}
		out, err := net.Dial("tcp", to)
		if err != nil {
			in.Close()
			continue
		}
		go delay(in, out, oneWay)
		go delay(out, in, oneWay)
	}
}

// piece is the result of one read.
type piece struct {
	buf [64 << 10]byte
	n   int
	due time.Time
}

var pieces = sync.Pool{New: func() any { return new(piece) }}

func delay(from, to net.Conn, by time.Duration) {
	line := make(chan *piece, 4096)
	go func() {
		defer close(line)
		for {
			p := pieces.Get().(*piece)
			n, err := from.Read(p.buf[:])
			if err != nil {
				return
			}
			p.n, p.due = n, time.Now().Add(by)
			line <- p
		}
	}()
	for p := range line {
		time.Sleep(time.Until(p.due))
		if _, err := to.Write(p.buf[:p.n]); err != nil {
			from.Close()
		}
		pieces.Put(p)
	}
	to.Close()
}
