package node

import (
	"time"

	"github.com/quorate/quorate/impl/core"
)

// Followers keep no connection to each other. They look up each other's names in advance, so that they can hold an
// election while the name server is down.

// refreshNames repeats the lookups, since a voter may move, or get its address only after this node has started.
func (n *Node) refreshNames() {
	const fetchTimeouts = 5
	for range n.group.Every(fetchTimeouts * time.Duration(n.coreCfg.FetchTimeout) * time.Millisecond) {
		n.lookUpVoters(n.State().VoterSet)
	}
}

// lookUpVoters begins a lookup of each other voter's name. It does not block.
func (n *Node) lookUpVoters(set *core.VoterSet) {
	if n.cfg.Dial != nil { // the program's addresses may not be meant for a name server
		return
	}
	for _, v := range set.Voters {
		if v.Key.ID != n.cfg.ID {
			n.cfg.System().Prefetch(n.addresses.Likeliest(v.Key.ID))
		}
	}
}
