package leaderless

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/core"
)

// Trouble is the reason why a peer cannot take part in an election.
type Trouble uint8

// The exported troubles are results of a probe. The others are found in a peer's response.
const (
	// Fine: it has answered.
	Fine Trouble = iota
	// Silent means that nothing responds at its address.
	Silent
	// Nameless: its name does not resolve.
	Nameless
	// Insecure: the TLS handshake fails.
	Insecure
	// Foreign: the server at its address is not a controller.
	Foreign
	// Refuses means that it refuses this node's requests.
	Refuses
	// Unauthenticated: the SASL login fails.
	Unauthenticated

	otherCluster
	otherNode
	otherDisk
	otherVoters
)

// finding is the trouble with a peer, worded so that several peers can share it.
type finding struct {
	kind Trouble
	what string
	peer *Peer
}

// check returns the trouble with a peer.
func (v *View) check(p *Peer) finding {
	found := func(kind Trouble, format string, args ...any) finding {
		return finding{kind, fmt.Sprintf(format, args...), p}
	}
	reason := fmt.Sprintf(" (%s)", p.Reason)
	if !p.Since.IsZero() {
		reason = fmt.Sprintf(" since %s (%s)", p.Since.Format(time.RFC3339), p.Reason)
	}
	switch p.Trouble {
	case Fine:
	case Silent:
		return found(Silent, "no answer%s", reason)
	case Nameless:
		return found(Nameless, "no such name is known here%s", reason)
	case Insecure:
		return found(Insecure, "no TLS%s", reason)
	case Unauthenticated:
		return found(Unauthenticated, "SASL authentication failed%s", reason)
	case Foreign:
		return found(Foreign, "no controller answers%s", reason)
	default:
		return found(Refuses, "it refuses this node%s", reason)
	}
	s := &p.Says
	known := p.Key.ID != core.NoReplica && s.Key.ID != core.NoReplica
	switch {
	case s.ClusterID != "" && v.Self.ClusterID != "" && s.ClusterID != v.Self.ClusterID:
		file := ""
		if v.File != "" {
			file = " (" + v.File + ")"
		}
		return found(otherCluster, "of cluster %s, while this node is of cluster %s%s", s.ClusterID, v.Self.ClusterID, file)
	case known && p.Key.ID != s.Key.ID:
		return found(otherNode, "node %d answers there", s.Key.ID)
	case known && !same(p.Key, s.Key):
		return found(otherDisk, "its directory id is %s, and that of the voter %s: the disk is another", s.Key.Directory, p.Key.Directory)
	case v.votes() && len(s.Voters) > 0 && (!find(s.Voters, v.Self.Key) || !v.Dynamic && ids(s.Voters) != ids(v.Self.Voters)):
		return found(otherVoters, "the voters there are %s, and here %s", texts(s.Voters), texts(v.Self.Voters))
	}
	return finding{}
}

// advice returns the remedy for a trouble.
func (v *View) advice(kind Trouble) string {
	switch kind {
	case Silent:
		if v.Dynamic {
			return "Start what does not run. If addresses have changed, controller.quorum.bootstrap.servers must list the current ones on all nodes"
		}
		return "Start what does not run, or correct its address in controller.quorum.voters, at all nodes"
	case Nameless:
		return "Correct the name, or the name service. In Kubernetes the headless service needs publishNotReadyAddresses, since nodes must find each other before they are ready"
	case Insecure:
		return "Both ends need SSL in listener.security.protocol.map, and certificates that the other trusts (ssl.truststore.location)"
	case Unauthenticated:
		return "The username and password in this node's JAAS configuration must be a user_NAME option on all controllers, with the same security protocol and mechanism"
	case Foreign:
		return "The address must be that of the listener in controller.listener.names, and both ends must use the same security protocol"
	case Refuses:
		return "Add this node's principal to super.users on the nodes that refuse it"
	case otherCluster:
		return "If one id is mistyped, correct cluster.id in the meta.properties that has it, in each log directory, and start that node again; else the address is that of a node of another cluster"
	case otherNode:
		return "Each node needs an address of its own: correct the voters, or what listens there"
	case otherDisk:
		return "Give the node its old disk back. Once there is a leader, a new disk can take the place of the old one: kraftd quorum remove-controller, then add-controller"
	}
	if v.Dynamic {
		return "The nodes were not formatted with the same -initial-controllers, or one was removed: format the nodes without data again"
	}
	return "controller.quorum.voters must be the same at all nodes"
}
