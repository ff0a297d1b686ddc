package kraftd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/internal/node/host"
)

// banList is [config.Bans] with its hosts resolved.
type banList struct {
	config.Bans
	addrs map[netip.Addr]bool // whether an address is banned
}

// resolveBans resolves the hosts. The list lacks those that the error names.
func resolveBans(h *host.Host, bans config.Bans) (l *banList, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	l = &banList{Bans: bans, addrs: map[netip.Addr]bool{}}
	for name, banned := range bans.Hosts {
		addrs, lookupErr := h.Lookup(ctx, name)
		if lookupErr != nil {
			err = errors.Join(err, fmt.Errorf("max.connections.per.ip.overrides: %w", lookupErr))
		}
		for _, addr := range addrs {
			addr = addr.Unmap().WithZone("")
			l.addrs[addr] = l.addrs[addr] || banned
		}
	}
	return l, err
}

func (l *banList) admits(listener string, from net.Addr) bool {
	banned := l.Others
	if tcp, ok := from.(*net.TCPAddr); ok {
		if own, listed := l.addrs[tcp.AddrPort().Addr().Unmap().WithZone("")]; listed {
			banned = own
		}
	}
	return !banned && !slices.Contains(l.Listeners, listener)
}
