package simhost

// This file lets a test see the writes of a process, and close a connection after one.

import (
	"context"
	"net"
)

// BeforeSend calls f before each write to a connection that the process opens. If f returns false, the connection is closed
// after that write. Call BeforeSend before the program starts.
func (p *Process) BeforeSend(f func([]byte) (staysOpen bool)) {
	dial := p.Host.Dial
	p.Host.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return watchedConn{conn, f}, nil
	}
}

// watchedConn calls the function of BeforeSend for each write.
type watchedConn struct {
	net.Conn
	beforeWrite func([]byte) (staysOpen bool)
}

func (c watchedConn) Write(b []byte) (int, error) {
	if !c.beforeWrite(b) {
		defer c.Close()
	}
	return c.Conn.Write(b)
}
