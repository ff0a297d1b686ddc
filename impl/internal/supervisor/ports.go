package supervisor

import (
	"fmt"
	"net"
	"slices"
	"syscall"
)

// CheckPort fails if the node could not listen on an address beside its others, so that a start fails before it has changed a
// file. If another process has a directory too, that is the better explanation, and the lock will give it.
func (s *Supervisor) CheckPort(addr string, others []string) error {
	for _, other := range others {
		if overlap(other, addr) {
			return fmt.Errorf("the node cannot listen on both %s and %s: %w", other, addr, syscall.EADDRINUSE)
		}
	}
	if err := s.held.canListen(addr); err != nil && !slices.ContainsFunc(s.guards, (*guard).isLockedByOther) {
		return err
	}
	return nil
}

// overlap reports whether two addresses need the same port, as far as their text shows.
func overlap(a, b string) bool {
	hostA, portA, _ := net.SplitHostPort(a)
	hostB, portB, _ := net.SplitHostPort(b)
	isFixed := portA != "" && portA != "0"
	sharesHost := hostA == hostB || isWildcard(hostA) || isWildcard(hostB)
	return isFixed && portA == portB && sharesHost
}

func isWildcard(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }
