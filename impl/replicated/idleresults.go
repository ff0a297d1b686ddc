package replicated

import (
	"context"
	"sync/atomic"

	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// Only a node's next command raises the floor of its own session. A node that writes no more, or never returns with its directory,
// would thus leave the results of its last calls in every node's memory and snapshots. So an idle node commits a fence:
// a record that raises the floor, and executes nothing.
//
// For example, the last call had number 7 and a result of 3 MiB. At two checks in a row, a fetch timeout apart, the floor for the
// next command is 8. The node then commits a record with floor 8, and every machine drops that result.

// maxIdleResults is the size of the results that an idle session keeps. Up to it, no record is spent on them.
const maxIdleResults = 1 << 20

// idleResults belongs to the goroutine of [Node.watch].
type idleResults struct {
	fences    [2]session.Header // of the last check: for the session of Apply, and that of Submit
	isFencing atomic.Bool
}

// releaseIdleResults commits a fence for each own session that has large results, and has been idle since the last call.
func (n *Node) releaseIdleResults(idle *idleResults) {
	for i, fence := range [2]session.Header{n.groups.idleFence(), n.stream.idleFence()} {
		isIdle := fence.Floor > 0 && fence == idle.fences[i] // with floor 0, the record would be a command
		idle.fences[i] = fence
		if isIdle && n.machine.ResultBytes(fence.ID) > maxIdleResults && !idle.isFencing.Swap(true) {
			go func() {
				defer idle.isFencing.Store(false)
				n.do(context.Background(), message{kind: kindCommand, body: session.AppendCommandRecord(nil, fence, nil)})
				n.awaitLog(context.Background()) // until then, this node's machine may still show the results
			}()
		}
	}
}

// idleFence returns the header that releases all results of the session, or the zero value while a call needs one.
func (q *groups) idleFence() session.Header {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.session.open || len(q.session.finished) > 0 {
		return session.Header{}
	}
	return session.Header{ID: q.session.header.ID, Floor: q.session.header.Floor}
}

// idleFence is like [groups.idleFence].
func (s *stream) idleFence() session.Header {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running || !s.isOpen {
		return session.Header{}
	}
	return session.Header{ID: s.session, Floor: s.nextSeq}
}
