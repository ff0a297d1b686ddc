package host

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// lookupTimeout allows for several dead name servers, each of which costs 5 s by default.
	lookupTimeout = 30 * time.Second
	// lookupSharing is how long callers share a running lookup. After that its query may be lost, so another begins.
	lookupSharing = time.Second
	// maxNames bounds the memory, because a peer can announce any name.
	maxNames = 4096
)

// Names remembers the latest addresses of each name. They never expire, and a failed lookup does not remove them: a name
// server that has lost its data also answers that names do not exist. The zero value is empty.
type Names struct {
	mu      sync.Mutex
	entries map[string]*nameEntry // guarded by mu
}

// nameEntry is the state of one name.
type nameEntry struct {
	mu         sync.Mutex
	resolution // guarded by mu, as are the following fields
	// Lookups are numbered, so that a late answer cannot replace that of a later lookup.
	begun, answered int
}

// resolution is the result of the lookups of a name so far.
type resolution struct {
	addrs []netip.Addr
	// err is set if a lookup has failed since addrs were found.
	err error
	// began and isRunning describe the latest lookup.
	began     time.Time
	isRunning bool
	// changed is closed when the next lookup ends.
	changed chan struct{}
}

// Prefetch begins a lookup of the name in a host:port, if it has one, for a later [Host.Connect]. It does not block.
func (h *Host) Prefetch(addr string) {
	if name, _, ok := splitName(addr); ok {
		h.Names.entry(name).refresh(h, name)
	}
}

// splitName splits a host:port. ok is false unless the host is a name.
func splitName(addr string) (name, port string, ok bool) {
	name, port, err := net.SplitHostPort(addr)
	if err != nil || name == "" {
		return "", "", false
	}
	_, err = netip.ParseAddr(name)
	return name, port, err != nil
}

func (n *Names) entry(name string) *nameEntry {
	n.mu.Lock()
	defer n.mu.Unlock()
	if e := n.entries[name]; e != nil {
		return e
	}
	if n.entries == nil {
		n.entries = map[string]*nameEntry{}
	}
	if len(n.entries) == maxNames {
		delete(n.entries, n.leastRecentlyUsed())
	}
	e := &nameEntry{changed: make(chan struct{})}
	n.entries[name] = e
	return e
}

func (n *Names) leastRecentlyUsed() (oldest string) {
	var usedAt time.Time
	for name, e := range n.entries {
		if began := e.current().began; oldest == "" || began.Before(usedAt) {
			oldest, usedAt = name, began
		}
	}
	return oldest
}

func (e *nameEntry) current() resolution {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.resolution
}

// refresh begins a lookup, unless a recent one is running, and returns the state before its end. No caller can cancel the
// lookup, or else a name server that is slower than the callers' timeouts would never be heard.
func (e *nameEntry) refresh(h *Host, name string) resolution {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.isRunning || time.Since(e.began) >= lookupSharing {
		e.begun++
		e.began, e.isRunning = time.Now(), true
		go e.lookUp(h, name, e.begun)
	}
	return e.resolution
}

func (e *nameEntry) lookUp(h *Host, name string, number int) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	addrs, err := h.Lookup(ctx, name)

	e.mu.Lock()
	defer e.mu.Unlock()
	if number == e.begun {
		e.isRunning = false
	}
	if number > e.answered {
		e.err = err
		if err == nil {
			e.addrs, e.answered = otherFamilySecond(addrs), number
		}
	}
	close(e.changed)
	e.changed = make(chan struct{})
}

// otherFamilySecond orders addresses so that a broken family costs only one fallback delay, as in [net.Dialer].
func otherFamilySecond(addrs []netip.Addr) []netip.Addr {
	other := slices.IndexFunc(addrs, func(a netip.Addr) bool { return a.Unmap().Is4() != addrs[0].Unmap().Is4() })
	if other < 0 {
		return addrs
	}
	return slices.Concat(addrs[:1], addrs[other:other+1], addrs[1:other], addrs[other+1:])
}
