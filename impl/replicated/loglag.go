package replicated

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/node"
)

// A follower returns a result only when its own log has the commit. The lag of that log is the time for which it has lacked
// a commit that the leader has reported. A command is held back while the lag is about as long as its caller has left, because it
// would be executed and then end with ErrUnknown. A caller without a deadline is held back only if no such commit
// has arrived for a fetch timeout.
//
// For example, at a follower that has lacked a commit for 300 ms, a call with 50 ms waits, and one with a second is sent.

// ordinaryLag is a lag that holds back no command. Every result precedes its commit by a moment.
const ordinaryLag = 20 * time.Millisecond

// lagPrecision merges reports that are closer in time than this part of the lag.
const lagPrecision = 32

// logLag keeps the commits that a follower lacks.
type logLag struct {
	// isAwaiting spares most calls the lock. It is set while there are commits.
	isAwaiting atomic.Bool

	mu      sync.Mutex       // guards the following fields
	commits []reportedCommit // ascending in offset and time
	arrived time.Time        // when one of them was last seen to have arrived
	// shrunk is nil unless commands are held back. It is closed when the first commit arrives.
	shrunk chan struct{}
}

type reportedCommit struct {
	offset int64
	at     time.Time
}

// committedAt returns the offset up to which a node's machine needs no other node.
func committedAt(s node.State) int64 { return max(int64(s.HighWatermark), s.Applied) }

// noteCommit records an offset that the leader has reported as committed.
func (n *Node) noteCommit(offset int64) {
	l, now := &n.lag, time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dropUpTo(committedAt(n.node.State()))
	last := len(l.commits) - 1
	switch {
	case last >= 0 && offset <= l.commits[last].offset: // an earlier report covers it
	case last > 0 && now.Sub(l.commits[last].at) <= now.Sub(l.commits[0].at)/lagPrecision:
		l.commits[last].offset = offset // the list grows only with the logarithm of the lag
	default:
		l.commits = append(l.commits, reportedCommit{offset, now})
		l.isAwaiting.Store(true)
	}
}

// dropUpTo forgets the commits that have arrived. The caller holds the lock.
func (l *logLag) dropUpTo(committed int64) {
	if len(l.commits) == 0 || l.commits[0].offset > committed {
		return
	}
	l.arrived = time.Now()
	l.commits = slices.DeleteFunc(l.commits, func(c reportedCommit) bool { return c.offset <= committed })
	l.isAwaiting.Store(len(l.commits) > 0)
}

// currentLag returns the lag, or 0 if it is ordinary. The caller holds the lock.
func (n *Node) currentLag() time.Duration {
	l := &n.lag
	lags := func() bool { return len(l.commits) > 0 && time.Since(l.commits[0].at) > ordinaryLag }
	if !lags() {
		return 0 // without asking for the node's state
	}
	l.dropUpTo(committedAt(n.node.State()))
	if !lags() {
		return 0
	}
	return time.Since(l.commits[0].at)
}

// heldUntil returns nil if a caller's command may be sent, or else a channel that is closed when that may have changed.
func (n *Node) heldUntil(ctx context.Context) <-chan struct{} {
	l := &n.lag
	if !l.isAwaiting.Load() {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	lag := n.currentLag()
	if lag == 0 {
		return nil
	}
	isTooLong := min(lag, time.Since(l.arrived)) >= n.stallTimeout()
	if deadline, ok := ctx.Deadline(); ok {
		left := time.Until(deadline)
		atLeader := left / 64 // the command also needs some time there
		isTooLong = lag >= left-atLeader
	}
	if !isTooLong {
		return nil
	}
	if l.shrunk == nil {
		l.shrunk = make(chan struct{})
		go n.releaseHeld(l.commits[0].offset)
	}
	return l.shrunk
}

// releaseHeld wakes the commands that are held back, when a commit arrives or the node stops.
func (n *Node) releaseHeld(offset int64) {
	n.await(context.Background(), "a commit", func(s node.State) bool { return committedAt(s) >= offset })
	l := &n.lag
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.shrunk)
	l.shrunk = nil
}

// holdBack waits until a caller's command may be sent.
func (n *Node) holdBack(ctx context.Context) error {
	for held := n.heldUntil(ctx); held != nil; held = n.heldUntil(ctx) {
		select {
		case <-held:
		case <-ctx.Done():
			return n.opError(ctx.Err(), cmp.Or(n.trouble(), reasonLogBehind), false)
		case <-n.node.Done():
			return n.notProposed(ErrStopped)
		}
	}
	return nil
}

// lagTrouble reports a lag that has held commands back, or that exceeds the fetch timeout.
func (n *Node) lagTrouble() string {
	l := &n.lag
	l.mu.Lock()
	defer l.mu.Unlock()
	lag := n.currentLag()
	isHolding := lag > 0 && l.shrunk != nil
	if !isHolding && lag < n.stallTimeout() {
		return ""
	}
	return fmt.Sprintf("%s the leader's by %v, so it holds back commands that have less time", reasonLogBehind, lag.Round(time.Millisecond))
}
