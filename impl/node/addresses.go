package node

import (
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/wire"
)

// addressBook holds the addresses of replicas: of voters from the voter set, and of others from the
// responses of leaders and bootstrap servers.
type addressBook struct {
	mu     sync.Mutex
	voters map[core.ReplicaID]string // guarded by mu
	others map[core.ReplicaID]string // guarded by mu
	// last is the endpoint in the latest response, if others still has it; guarded by mu.
	last struct {
		id core.ReplicaID
		at wire.Endpoint
	}
	// met is which bootstrap server is this voter, and moved whether that address counts, since
	// the voter was not found where the voter set has it; guarded by mu.
	met   map[core.ReplicaID]string
	moved map[core.ReplicaID]bool
}

// addr is host:port, empty if it is not known.
func (b *addressBook) addr(id core.ReplicaID) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.moved[id] {
		return b.met[id]
	}
	if addr := b.voters[id]; addr != "" {
		return addr
	}
	return b.others[id]
}

func (b *addressBook) use(voters map[core.ReplicaID]string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id, addr := range b.voters { // one that is none any more may still be the leader
		if b.others == nil {
			b.others = map[core.ReplicaID]string{}
		}
		b.others[id], b.last.at = addr, wire.Endpoint{}
	}
	b.voters = voters
}

// maxLearned bounds the addresses learned from responses, because a peer can invent ids.
const maxLearned = 1000

func (b *addressBook) learn(id core.ReplicaID, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.note(id, addr)
}

// note is learn for a caller that holds mu.
func (b *addressBook) note(id core.ReplicaID, addr string) {
	if b.others == nil || len(b.others) >= maxLearned {
		b.others = map[core.ReplicaID]string{}
	}
	b.others[id], b.last.at = addr, wire.Endpoint{}
}

// answered is learn for the leader's endpoint, which every response repeats.
func (b *addressBook) answered(id core.ReplicaID, e wire.Endpoint) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.last.id != id || b.last.at != e {
		b.note(id, hostPort(e.Host, e.Port))
		b.last.id, b.last.at = id, e
	}
}

// setAlternate records which voter a bootstrap server is.
func (b *addressBook) setAlternate(id core.ReplicaID, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.met == nil {
		b.met, b.moved = map[core.ReplicaID]string{}, map[core.ReplicaID]bool{}
	}
	b.met[id] = addr
}

// missed records that a replica was not found at an address. Voters whose addresses have all
// changed find each other so: the log has the old ones until there is a leader to change it.
func (b *addressBook) missed(id core.ReplicaID, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if met := b.met[id]; met != "" {
		b.moved[id] = addr != met
	}
}

// whereIs returns the endpoint of a non-voter, for responses that name it as the leader. That may be
// this node, after it has removed itself.
func (n *Node) whereIs(id core.ReplicaID) (wire.Endpoint, bool) {
	addr := n.addresses.addr(id)
	if id == n.cfg.ID {
		own, err := n.ownVoter()
		if err != nil {
			return wire.Endpoint{}, false
		}
		addr = hostPort(own.Endpoints[0].Host, own.Endpoints[0].Port)
	}
	e, err := Voter{Addr: addr}.endpoint()
	return e, err == nil
}

// useVoters goes by the voter set in force, if it is another than before.
func (l *loop) useVoters() {
	set := l.replica.VoterSet()
	if set == l.voterSet {
		return
	}
	l.voterSet = set
	if !set.Dynamic() {
		l.n.useStaticVoters()
		return
	}
	addrs, endpoints := map[core.ReplicaID]string{}, map[core.ReplicaID]wire.Endpoint{}
	var ids []core.ReplicaID
	var voters []string
	for _, v := range set.Voters {
		id, text := v.Key.ID, voterText(v.Key)
		if e, ok := l.n.endpointOf(driver.Voter(v)); ok {
			endpoints[id] = wire.Endpoint{Host: e.Host, Port: e.Port}
			addrs[id] = hostPort(e.Host, e.Port)
			text += "@" + addrs[id]
		}
		ids, voters = append(ids, id), append(voters, text)
	}
	l.n.addresses.use(addrs)
	l.n.codec.UseVoters(endpoints)
	l.n.server.limiter.setVoters(l.n.cfg.ID, ids)
	slog.Info("the voters are", "node", int(l.n.cfg.ID), "voters", strings.Join(voters, ","), "offset", int64(set.Offset))
}

// endpointOf is where a voter listens for the quorum.
func (n *Node) endpointOf(v log.Voter) (log.VoterEndpoint, bool) {
	for _, e := range v.Endpoints {
		if e.Name == n.codec.ListenerName() {
			return e, true
		}
	}
	return log.VoterEndpoint{}, false
}

func hostPort(host string, port uint16) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}
