package peers

import (
	"net"
	"strconv"
	"sync"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/wire"
)

// AddressBook holds the addresses of replicas: of voters from the voter set, and of others from the
// responses of leaders and bootstrap servers.
type AddressBook struct {
	mu     sync.Mutex
	voters map[core.ReplicaID]string // guarded by mu
	others map[core.ReplicaID]string // guarded by mu
	// last is the endpoint in the latest response, if others still has it; guarded by mu.
	last struct {
		id core.ReplicaID
		at wire.Endpoint
	}
	// alternates holds each voter's bootstrap address. moved records whether that address is in use because the
	// voter was not found at its address in the voter set. Guarded by mu.
	alternates map[core.ReplicaID]string
	moved      map[core.ReplicaID]bool
}

// Addr returns a replica's host:port, or "".
func (b *AddressBook) Addr(id core.ReplicaID) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.moved[id] {
		return b.alternates[id]
	}
	if addr := b.voters[id]; addr != "" {
		return addr
	}
	return b.others[id]
}

// SetVoters replaces the addresses of the voters.
func (b *AddressBook) SetVoters(voters map[core.ReplicaID]string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id, addr := range b.voters { // a removed voter may still be the leader
		if b.others == nil {
			b.others = map[core.ReplicaID]string{}
		}
		b.others[id], b.last.at = addr, wire.Endpoint{}
	}
	b.voters = voters
}

// maxLearned bounds the addresses learned from responses, because a peer can invent ids.
const maxLearned = 1000

// Learn records the address of a replica that is not a voter.
func (b *AddressBook) Learn(id core.ReplicaID, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.note(id, addr)
}

// note is Learn for a caller that holds mu.
func (b *AddressBook) note(id core.ReplicaID, addr string) {
	if b.others == nil || len(b.others) >= maxLearned {
		b.others = map[core.ReplicaID]string{}
	}
	b.others[id], b.last.at = addr, wire.Endpoint{}
}

// LearnLeader is Learn for the leader's endpoint, which every response repeats.
func (b *AddressBook) LearnLeader(id core.ReplicaID, e wire.Endpoint) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.last.id != id || b.last.at != e {
		b.note(id, HostPort(e.Host, e.Port))
		b.last.id, b.last.at = id, e
	}
}

// SetAlternate records a bootstrap server's address as an alternate address of a voter.
func (b *AddressBook) SetAlternate(id core.ReplicaID, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.alternates == nil {
		b.alternates, b.moved = map[core.ReplicaID]string{}, map[core.ReplicaID]bool{}
	}
	b.alternates[id] = addr
}

// markUnreachable records that a replica was not found at an address. This lets voters find each other
// after all addresses have changed: the log has the old ones until a leader updates them.
func (b *AddressBook) markUnreachable(id core.ReplicaID, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if alternate := b.alternates[id]; alternate != "" {
		b.moved[id] = addr != alternate
	}
}

// HostPort joins a host and a port.
func HostPort(host string, port uint16) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}

// Alternates returns how many voters are known to be bootstrap servers.
func (b *AddressBook) Alternates() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.alternates)
}
