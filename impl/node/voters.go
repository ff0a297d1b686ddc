package node

import (
	"log/slog"
	"strings"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node/internal/peers"
	"github.com/quorate/quorate/impl/wire"
)

// nonVoterEndpoint returns the endpoint of a non-voter, for responses that name it as the leader. That may be
// this node, after it has removed itself.
func (n *Node) nonVoterEndpoint(id core.ReplicaID) (wire.Endpoint, bool) {
	addr := n.addresses.Likeliest(id)
	if id == n.cfg.ID {
		own, err := n.ownVoter()
		if err != nil {
			return wire.Endpoint{}, false
		}
		addr = peers.HostPort(own.Endpoints[0].Host, own.Endpoints[0].Port)
	}
	e, err := Voter{Addr: addr}.endpoint()
	return e, err == nil
}

// useVoters updates addresses and connection limits for a new voter set. The loop calls it.
func (n *Node) useVoters(set *core.VoterSet) {
	defer n.lookUpVoters(set) // once their addresses are set
	if !set.Dynamic() {
		n.loggedVoters = ""
		n.useStaticVoters()
		return
	}
	n.noteRemoval(set)
	n.noteHome(set)
	addrs, endpoints := map[core.ReplicaID]string{}, map[core.ReplicaID]wire.Endpoint{}
	var ids []core.ReplicaID
	var voters []string
	identified := true
	for _, v := range set.Voters {
		identified = identified && v.Key.Directory != core.DirectoryID{}
		id, text := v.Key.ID, voterText(v.Key)
		if e, ok := n.endpointOf(driver.Voter(v)); ok {
			endpoints[id] = wire.Endpoint{Host: e.Host, Port: e.Port}
			addrs[id] = peers.HostPort(e.Host, e.Port)
			text += "@" + addrs[id]
		}
		ids, voters = append(ids, id), append(voters, text)
	}
	n.addresses.SetVoters(addrs, identified)
	n.codec.UseVoters(endpoints)
	n.server.SetVoters(ids)
	level, list := slog.LevelInfo, strings.Join(voters, ",")
	if list == n.loggedVoters { // the same voters at a new offset, as after the first election
		level = slog.LevelDebug
	}
	n.loggedVoters = list
	n.group.Log().Log(n.group.Ctx, level, "using voter set", "node", int(n.cfg.ID), "voters", list, "offset", int64(set.Offset))
}

// endpointOf returns a voter's endpoint on the quorum's listener.
func (n *Node) endpointOf(v log.Voter) (log.VoterEndpoint, bool) {
	for _, e := range v.Endpoints {
		if e.Name == n.codec.ListenerName() {
			return e, true
		}
	}
	return log.VoterEndpoint{}, false
}
