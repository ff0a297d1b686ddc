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
	// Fine means that the peer responded.
	Fine Trouble = iota
	// Silent means that nothing responds at the peer's address.
	Silent
	// Nameless means that the peer's host name does not resolve.
	Nameless
	// Insecure means that the TLS handshake fails.
	Insecure
	// Foreign means that the server at the peer's address is not a controller.
	Foreign
	// Refuses means that the peer rejects this node's requests.
	Refuses
	// Unauthenticated means that the SASL login fails.
	Unauthenticated
	// Damaged means that the peer does not vote, because it waits for the repair of a file.
	Damaged
	// New means that the peer does not vote, because its disk is new and the quorum is not.
	New

	otherCluster
	otherNode
	otherDisk
	otherVoters
)

// namedTrouble is a trouble that says more than that a peer is missing, and the Cause.Name for it.
type namedTrouble struct {
	kind Trouble
	name string
}

// namedTroubles are in order of precedence.
var namedTroubles = []namedTrouble{
	{otherCluster, "cluster-id"}, {Insecure, "authentication"}, {Unauthenticated, "authentication"}, {Refuses, "authorization"},
	{otherDisk, "directory-id"}, {otherVoters, "voters-differ"}, {otherNode, "address-moved"}, {Nameless, "unknown-host"},
}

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
		return found(Nameless, "the host name does not resolve%s", reason)
	case Insecure:
		return found(Insecure, "no TLS%s", reason)
	case Unauthenticated:
		return found(Unauthenticated, "SASL authentication failed%s", reason)
	case Damaged:
		return found(Damaged, "a file is damaged, so it does not vote before it is repaired")
	case New:
		return found(New, "its disk is new, so it does not vote before a leader has filled its log")
	case Foreign:
		return found(Foreign, "no controller answers%s", reason)
	default:
		return found(Refuses, "this node's requests are refused%s", reason)
	}
	s := &p.Says
	known := p.Key.ID != core.NoReplica && s.Key.ID != core.NoReplica
	switch {
	case s.ClusterID != "" && v.Self.ClusterID != "" && s.ClusterID != v.Self.ClusterID:
		file := ""
		if v.File != "" {
			file = " (" + v.File + ")"
		}
		return found(otherCluster, "belongs to cluster %s, while this node is of cluster %s%s", s.ClusterID, v.Self.ClusterID, file)
	case known && p.Key.ID != s.Key.ID:
		return found(otherNode, "node %d responds at that address", s.Key.ID)
	case known && !same(p.Key, s.Key):
		return found(otherDisk, "its directory id is %s, but the voter set has %s: the disk was replaced", s.Key.Directory, p.Key.Directory)
	case v.votes() && len(s.Voters) > 0 && (!find(s.Voters, v.Self.Key) || !v.Dynamic && ids(s.Voters) != ids(v.Self.Voters)):
		return found(otherVoters, "the voters there are %s, but this node has %s", texts(s.Voters), texts(v.Self.Voters))
	}
	return finding{}
}

// embeddedAdvice holds the remedies that differ for package replicated.
var embeddedAdvice = map[Trouble]string{
	Silent:          "Start the stopped nodes. If addresses have changed, Config.Join must list the current addresses on all nodes",
	Insecure:        "Both ends need Config.TLS, with certificates that the other trusts",
	Unauthenticated: "The other nodes must accept this node's Login",
	Foreign:         "The address must be another node's Config.Addr, and both ends or neither must have Config.TLS",
	Refuses:         "Add this node's principal to Config.SuperUsers on the nodes that refuse it",
	otherCluster:    "Correct the address, or stop that node. Config.Bootstrap without Config.Join creates a new cluster on every empty directory",
	otherNode:       "Each node needs its own Config.Addr",
	otherDisk:       "Mount the node's original disk, but never a backup or an older copy of it. Once there is a leader, you can instead Remove the voter and let it Join",
	otherVoters:     "If this node was removed, it can Join again with an empty directory",
}

// advice returns the remedy for a trouble.
func (v *View) advice(kind Trouble) string {
	if text := embeddedAdvice[kind]; v.Embedded && text != "" {
		return text
	}
	switch kind {
	case Silent:
		if v.Dynamic {
			return "Start the stopped nodes. If addresses have changed, controller.quorum.bootstrap.servers must list the current addresses on all nodes"
		}
		return "Start the stopped nodes, or correct their addresses in controller.quorum.voters on all nodes"
	case Damaged:
		return "The log of the damaged node says which peers it waits for (docs/repair.md)"
	case New:
		return `If no majority of the voters has its disks, stop all nodes and recover (docs/recovery.md, "Most disks are lost")`
	case Nameless:
		return "Correct the host name or the DNS setup. In Kubernetes the headless service needs publishNotReadyAddresses, since nodes must find each other before they are ready"
	case Insecure:
		return "Both ends need SSL in listener.security.protocol.map, and certificates that the other trusts (ssl.truststore.location)"
	case Unauthenticated:
		return "The username and password in this node's JAAS configuration must be a user_NAME option on all controllers, with the same security protocol and mechanism"
	case Foreign:
		return "The address must belong to the listener in controller.listener.names, and both ends must use the same security protocol"
	case Refuses:
		return "Add this node's principal to super.users on the nodes that refuse it"
	case otherCluster:
		return "If a cluster id is mistyped, correct cluster.id in meta.properties in each log directory of that node, and restart the node. Otherwise the address belongs to a node of another cluster"
	case otherNode:
		return "Each node needs its own address: correct the voter addresses or the listeners"
	case otherDisk:
		return "Mount the node's original disk, but never a backup or an older copy of it. Once there is a leader, you can instead replace the voter: kraftd quorum remove-controller, then add-controller"
	}
	if v.Dynamic {
		return "The nodes were not formatted with the same -initial-controllers, or a voter was removed: reformat the nodes that hold no data"
	}
	return "controller.quorum.voters must be the same on all nodes"
}
