package replicated

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// A DiskMachine skips the commands up to its index. It may be ahead of its node's log, for example after a power
// failure, but never of a leader's, which has every committed command. Otherwise new commands would get offsets below
// the index, and be acknowledged without being executed.

func aheadError(index, end int64) error {
	return fmt.Errorf("the state machine has index %d, but the cluster's log ends at %d: the machine's storage is newer than Config.Dir, "+
		"or belongs to another cluster. Use the storage and the directory of one node, or restore a backup into an empty machine", index, end)
}

// checkOwnBatch refuses a batch that this node has appended as the leader, if the machine would skip it.
func (n *Node) checkOwnBatch(b node.Batch) error {
	index := n.machine.Index()
	if index < b.Base {
		return nil
	}
	if s := n.node.State(); s.Role == core.Leader && int32(s.Epoch) == b.Epoch {
		return aheadError(index, b.Base)
	}
	return nil
}

// checkIndex compares the machine's index at the start with the log. If it is ahead, the only voter is refused at
// once. Any other node asks the leader in the background, and stops if it is ahead of that too.
func (n *Node) checkIndex() error {
	index, s := n.machine.Index(), n.node.State()
	if index == 0 || index < int64(s.LogEnd) {
		return nil
	}
	if n.isOnlyVoter(s) {
		return aheadError(index, int64(s.LogEnd))
	}
	go func() {
		committed, err := n.doForOffset(context.Background(), message{kind: kindRead}) // returns when the node stops
		if err == nil && index >= committed {
			n.node.Fail(aheadError(index, committed))
		}
	}()
	return nil
}

func (n *Node) isOnlyVoter(s node.State) bool {
	hasAllRecords := s.Floor == core.Position{}
	return hasAllRecords && len(s.VoterSet.Voters) == 1 && s.VoterSet.Voters[0].Key == n.key()
}
