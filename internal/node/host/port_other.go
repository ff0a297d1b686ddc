//go:build !linux

package host

import "net"

// canListen opens the port for a moment. Only on Linux does a socket that is merely bound leave the port free.
func canListen(addr string) error {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	return l.Close()
}
