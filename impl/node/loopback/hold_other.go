//go:build !linux

package loopback

import "net"

// Hold returns an address that is currently free. Only Linux can reserve the address.
func Hold() (addr string, release func(), err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	return l.Addr().String(), func() {}, l.Close()
}
