package peers

import (
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/wire"
)

// AddressBook has one list of candidate addresses for each replica. Every request goes to the candidate in use, and
// the next one takes over when that fails.
//
// The voter set alone is not enough: a replica may have moved or been replaced, and its new address may be in a part
// of the log that this node has yet to fetch from there. A wrong candidate is harmless, because the requests whose
// responses count towards a majority name the voter's directory id, which the receiver checks. A static voter has no
// directory id, so its configured address is its only candidate.
type AddressBook struct {
	mu       sync.Mutex
	replicas map[core.ReplicaID]*candidates // guarded by mu
	origins  map[core.ReplicaID]origin      // guarded by mu
}

// origin is the IP address from which a replica has last connected to this node, and how often that has changed.
type origin struct {
	ip    string
	moves int
}

// source is the origin of a candidate. The list is sorted by it.
type source uint8

const (
	configured source = iota // controller.quorum.voters
	logged                   // the voter set of the log
	announced                // a message
	bootstrap                // a bootstrap server that reported the replica's id
)

// kept limits the candidates from each source. Two announcements are kept, since peers may relay an outdated one.
var kept = [...]int{configured: 1, logged: 1, announced: 2, bootstrap: 4}

// maxReplicas bounds the book, because a peer can invent ids.
const maxReplicas = 1000

type candidate struct {
	addr   string
	source source
}

type candidates struct {
	list  []candidate // never empty; the newest of each source comes first
	inUse string
	// works is set if the replica has served a request at inUse. failingSince is the time of the first failure since.
	works        bool
	failingSince time.Time
	// announcement is the latest one, which every response repeats.
	announcement wire.Endpoint
}

// add adds a candidate, and uses it if it is new and the most authoritative.
func (c *candidates) add(next candidate) {
	if slices.Contains(c.list, next) {
		return
	}
	at, _ := slices.BinarySearchFunc(c.list, next, func(a, b candidate) int { return int(a.source) - int(b.source) })
	c.list = slices.Insert(c.list, at, next)
	if oldest := at + kept[next.source]; oldest < len(c.list) && c.list[oldest].source == next.source {
		c.list = slices.Delete(c.list, oldest, oldest+1)
	}
	if at == 0 {
		c.use(next.addr)
	}
}

func (c *candidates) use(addr string) {
	if addr != c.inUse {
		c.inUse, c.works, c.failingSince = addr, false, time.Time{}
	}
}

// useNext moves on to the next distinct address, and from the last to the first.
func (c *candidates) useNext() {
	addrs := c.usable()
	c.use(addrs[(slices.Index(addrs, c.inUse)+1)%len(addrs)])
}

// usable returns the distinct addresses that may take over, the most authoritative first.
func (c *candidates) usable() (addrs []string) {
	if c.list[0].source == configured {
		return []string{c.inUse}
	}
	for _, one := range c.list {
		if !slices.Contains(addrs, one.addr) {
			addrs = append(addrs, one.addr)
		}
	}
	return addrs
}

// of returns the entry of a replica, to which the caller must add a candidate if it is new. The caller holds mu.
func (b *AddressBook) of(id core.ReplicaID) *candidates {
	if c := b.replicas[id]; c != nil {
		return c
	}
	if b.replicas == nil {
		b.replicas = map[core.ReplicaID]*candidates{}
	}
	if len(b.replicas) >= maxReplicas {
		maps.DeleteFunc(b.replicas, func(_ core.ReplicaID, c *candidates) bool {
			return !c.works && !slices.ContainsFunc(c.list, func(one candidate) bool { return one.source != announced })
		})
	}
	b.replicas[id] = new(candidates)
	return b.replicas[id]
}

// Addr returns the host:port for the next request to a replica, or "".
func (b *AddressBook) Addr(id core.ReplicaID) string { return b.target(id).addr }

// Alternatives returns the addresses of a replica, except one that has failed.
func (b *AddressBook) Alternatives(id core.ReplicaID, failed string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	c := b.replicas[id]
	if c == nil {
		return nil
	}
	return slices.DeleteFunc(c.usable(), func(addr string) bool { return addr == failed })
}

// Replace lets an alternative, at which the replica has identified itself, take over from an address that has failed.
func (b *AddressBook) Replace(id core.ReplicaID, failed, verified string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c := b.replicas[id]; c != nil && c.inUse == failed && slices.Contains(c.usable(), verified) {
		c.use(verified)
	}
}

// target is what a connection is opened for. It changes if a replica keeps its name but gets another IP address, since an
// idle connection to the old one may never be reset. The next request would then wait for its timeout.
type target struct {
	addr  string
	moves int
}

func (b *AddressBook) target(id core.ReplicaID) target {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c := b.replicas[id]; c != nil {
		return target{c.inUse, b.origins[id].moves}
	}
	return target{}
}

// ConnectedFrom records the remote address of a connection that a replica has opened to this node.
func (b *AddressBook) ConnectedFrom(id core.ReplicaID, remote net.Addr) {
	ip, _, _ := net.SplitHostPort(remote.String())
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.origins == nil {
		b.origins = map[core.ReplicaID]origin{}
	}
	if len(b.origins) >= 2*maxReplicas {
		maps.DeleteFunc(b.origins, func(id core.ReplicaID, _ origin) bool { return b.replicas[id] == nil })
	}
	last, known := b.origins[id]
	if known && last.ip != ip {
		last.moves++
	}
	b.origins[id] = origin{ip, last.moves}
}

// Likeliest returns the address to report for a replica, or "". Unlike Addr, it stays the same while all fail.
func (b *AddressBook) Likeliest(id core.ReplicaID) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch c := b.replicas[id]; {
	case c == nil:
		return ""
	case c.works:
		return c.inUse
	default:
		return c.list[0].addr
	}
}

// SetVoters replaces the addresses of the voters. identified means that all have directory ids.
func (b *AddressBook) SetVoters(voters map[core.ReplicaID]string, identified bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	from := configured
	if identified {
		from = logged
	}
	for id, c := range b.replicas {
		old := c.list[0]
		if old.source > logged || old == (candidate{voters[id], from}) {
			continue
		}
		c.list = c.list[1:]
		if _, stays := voters[id]; !stays { // a removed voter may still be the leader
			c.add(candidate{old.addr, announced})
			c.announcement = wire.Endpoint{} // it may have been displaced
		}
	}
	for id, addr := range voters {
		b.of(id).add(candidate{addr, from})
	}
}

// AddBootstrap records the address of a bootstrap server.
func (b *AddressBook) AddBootstrap(id core.ReplicaID, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.of(id).add(candidate{addr, bootstrap})
}

// Announce records an endpoint that a message gives for a replica.
func (b *AddressBook) Announce(id core.ReplicaID, e wire.Endpoint) {
	b.mu.Lock()
	defer b.mu.Unlock()
	c := b.of(id)
	if len(c.list) > 0 && c.announcement == e {
		return
	}
	c.announcement = wire.Endpoint{Host: strings.Clone(e.Host), Port: e.Port} // the host may point into a frame
	c.add(candidate{HostPort(e.Host, e.Port), announced})
}

// served records that the replica has served a request at an address.
func (b *AddressBook) served(id core.ReplicaID, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c := b.replicas[id]; c != nil && c.inUse == addr {
		c.works, c.failingSince = true, time.Time{}
	}
}

// failed records that a request to an address was not served. The next candidate takes over once requests have
// failed for the given time.
func (b *AddressBook) failed(id core.ReplicaID, addr string, patience time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	c := b.replicas[id]
	if c == nil || c.inUse != addr {
		return
	}
	if c.failingSince.IsZero() {
		c.failingSince = time.Now()
	}
	if time.Since(c.failingSince) >= patience {
		c.useNext()
	}
}

// HostPort joins a host and a port.
func HostPort(host string, port uint16) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}
