package config

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// AddressError reports an address that is unreachable, or shared by several voters.
type AddressError struct {
	Addr string // host:port
	// Voters are the ids that have this address.
	Voters []int32
}

func (e *AddressError) Error() string {
	if len(e.Voters) == 1 {
		return fmt.Sprintf("voter %d: other nodes cannot connect to %q", e.Voters[0], e.Addr)
	}
	ids := make([]string, len(e.Voters))
	for i, id := range e.Voters {
		ids[i] = strconv.Itoa(int(id))
	}
	last := len(ids) - 1
	return fmt.Sprintf("voters %s and %s have the same address, %s: each needs its own", strings.Join(ids[:last], ", "), ids[last], e.Addr)
}

// CheckAddresses returns an [*AddressError] if a voter's address is unreachable or is shared with another voter.
func CheckAddresses(voters []Voter) error {
	at := map[string][]int32{}
	for _, v := range voters {
		host, port, err := splitAddr(v.Addr, false)
		if err != nil {
			continue // refused elsewhere
		}
		if !Reachable(host) {
			return &AddressError{v.Addr, []int32{v.ID}}
		}
		key := net.JoinHostPort(canonical(host), strconv.Itoa(int(port)))
		at[key] = append(at[key], v.ID)
	}
	for _, v := range voters {
		host, port, _ := splitAddr(v.Addr, false)
		if ids := at[net.JoinHostPort(canonical(host), strconv.Itoa(int(port)))]; len(ids) > 1 {
			return &AddressError{v.Addr, ids}
		}
	}
	return nil
}

// Reachable reports whether clients could connect to a host. 0.0.0.0 is valid only for listening.
func Reachable(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host != "" && (err != nil || !ip.Unmap().WithZone("").IsUnspecified())
}

// canonical normalizes the spelling of a host.
func canonical(host string) string {
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	if host == "localhost" {
		return "127.0.0.1"
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.Unmap().String()
	}
	return host
}
