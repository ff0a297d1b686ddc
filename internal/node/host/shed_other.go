//go:build !unix

package host

import "net"

func shed(l *net.TCPListener) Listener { return l }
