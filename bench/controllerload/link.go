//go:build linux

package main

import (
	"bytes"
	"net"
	"time"
)

// serveLink forwards connections to an address, with a delay in each direction, until the listener is closed.
func serveLink(l net.Listener, to string, delay time.Duration) {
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
		go copyLate(out, in, delay)
		go copyLate(in, out, delay)
	}
}

func copyLate(dst, src net.Conn, delay time.Duration) {
	type packet struct {
		data []byte
		due  time.Time
	}
	packets := make(chan packet, 1024)
	go func() {
		defer close(packets)
		for buf := make([]byte, 256<<10); ; {
			n, err := src.Read(buf)
			if err != nil {
				return
			}
			packets <- packet{bytes.Clone(buf[:n]), time.Now().Add(delay)}
		}
	}()
	for p := range packets {
		time.Sleep(time.Until(p.due))
		dst.Write(p.data) // after an error, the other direction closes src
	}
	dst.Close()
}
