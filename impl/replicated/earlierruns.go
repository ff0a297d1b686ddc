package replicated

import (
	"context"
	"hash/crc32"
	"math"

	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// A run of a node lasts from Open until it stops. It has sessions of its own, for Apply and Submit. They keep the results of the last calls in every node's memory
// and snapshots, and only a later call of that run would release them. So the next run does that. It recognizes them by
// their nonces, whose upper half stands for the node's directory, and whose lower half stands for the run.

// openOwnSession opens a session of this run. It gives up only when the node stops.
func (n *Node) openOwnSession() (session.ID, error) {
	nonce := uint64(crc32.ChecksumIEEE(n.cfg.Directory[:]))<<32 | uint64(n.run)
	id, err := n.openSession(context.Background(), nonce)
	if err == nil && !n.hasOwnSession.Swap(true) {
		go n.releaseEarlierRuns(id)
	}
	return id, err
}

// releaseEarlierRuns commits a fence for each session of an earlier run that still has results, which no caller can request any more.
// A fence is a record that raises a session's floor, and executes nothing. If one fails, the next run repeats it.
func (n *Node) releaseEarlierRuns(own session.ID) {
	ctx := context.Background()
	if n.node.WaitApplied(ctx, own.Offset) != nil {
		return
	}
	for _, id := range n.machine.SessionsWithResults() {
		if isOfThisDirectory := id.Nonce>>32 == own.Nonce>>32; isOfThisDirectory && id.Nonce != own.Nonce {
			fence := session.AppendCommandRecord(nil, session.Header{ID: id, Floor: math.MaxUint64}, nil)
			n.do(ctx, message{kind: kindCommand, body: fence})
		}
	}
}
