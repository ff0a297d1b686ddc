package host

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"syscall"
)

var errCanBind = errors.New("the address can be bound")

// canListen binds the socket that package net has prepared, and abandons it before it listens. A listener would accept the
// connections of probes, and a child process that is starting could keep it open until the node needs the port. With
// SO_REUSEADDR, a socket that is only bound excludes no other (socket(7)).
func canListen(addr string) error {
	config := net.ListenConfig{Control: func(network, resolved string, socket syscall.RawConn) error {
		var bindErr error
		err := socket.Control(func(fd uintptr) { bindErr = bind(int(fd), network, resolved) })
		return cmp.Or(err, bindErr, errCanBind)
	}}
	if _, err := config.Listen(context.Background(), "tcp", addr); !errors.Is(err, errCanBind) {
		return err
	}
	return nil
}

// bind takes the network of the socket, "tcp4" or "tcp6", and an address without a name.
func bind(fd int, network, resolved string) error {
	addr, err := net.ResolveTCPAddr("tcp", resolved)
	if err != nil || addr.Zone != "" { // a link-local address is left to Listen
		return err
	}
	if network == "tcp4" {
		to := &syscall.SockaddrInet4{Port: addr.Port}
		copy(to.Addr[:], addr.IP.To4())
		return os.NewSyscallError("bind", syscall.Bind(fd, to))
	}
	to := &syscall.SockaddrInet6{Port: addr.Port}
	if !addr.IP.IsUnspecified() { // for package net, 0.0.0.0 means both families
		copy(to.Addr[:], addr.IP.To16())
	}
	return os.NewSyscallError("bind", syscall.Bind(fd, to))
}
