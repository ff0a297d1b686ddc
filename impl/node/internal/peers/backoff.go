package peers

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
)

// dialState tracks the attempts to connect to a peer. Each failure doubles the wait before the next.
type dialState struct {
	mu       sync.Mutex
	failures int          // consecutive failures; guarded by mu
	since    time.Time    // time of the first failure; guarded by mu
	next     time.Time    // earliest time of the next attempt; guarded by mu
	logged   []string     // the latest failures that were logged; guarded by mu
	refusal  atomic.Int32 // the error code with which the peer rejects all requests, or 0
}

// Backoff returns the minimum and maximum wait between connection attempts. They are 50 and 500 ms, as in
// KafkaRaftManager, but at most half the election or fetch timeout. A restarted peer can then join the next
// election, and a returning leader is reached before it times out.
func Backoff(k core.Config) (least, most time.Duration) {
	k = k.WithTimes()
	most = min(500*time.Millisecond, time.Duration(min(k.ElectionTimeout, k.FetchTimeout))*time.Millisecond/2)
	return min(50*time.Millisecond, most), most
}

// wait waits until the next attempt may be made.
func (d *dialState) wait(ctx context.Context) error {
	d.mu.Lock()
	left := time.Until(d.next)
	d.mu.Unlock()
	if left <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(left)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// skipFirstWait allows an attempt at once if only one has failed. An election must learn quickly whether the leader is really gone.
func (d *dialState) skipFirstWait() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.failures == 1 {
		d.next = time.Time{}
	}
}

// dialed records the outcome of an attempt, and logs it if it differs from the previous ones.
func (p *Pool) dialed(d *dialState, peer core.ReplicaID, addr string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err == nil {
		if d.logged != nil {
			p.group.Log().Info("connected again", "node", int(p.cfg.Core.ID), "peer", int(peer), "addr", addr, "attempts", d.failures)
		}
		d.failures, d.since, d.next, d.logged = 0, time.Time{}, time.Time{}, nil
		return
	}
	least, wait := Backoff(p.cfg.Core)
	if d.failures < 16 {
		wait = min(wait, least<<d.failures)
	}
	d.failures++
	if d.failures == 1 {
		d.since = time.Now()
	}
	// Add 20 % of jitter, so that nodes that lost a peer together do not reconnect together
	// (ClusterConnectionStates).
	d.next = time.Now().Add(time.Duration(float64(wait) * (0.8 + 0.4*rand.Float64())))
	if errors.Is(err, errNoAddress) && time.Since(d.since) < time.Duration(p.cfg.Core.FetchTimeout)*time.Millisecond {
		// A joining node can learn a peer's id shortly before its address.
		p.group.Log().Debug("waiting for a peer's address", "node", int(p.cfg.Core.ID), "peer", int(peer))
		return
	}
	if !p.group.Stopped() && !slices.Contains(d.logged, err.Error()) {
		const remembered = 8 // enough for all candidate addresses, which fail in turn
		d.logged = append(d.logged[max(0, len(d.logged)-remembered):], err.Error())
		p.group.Log().Warn("cannot connect", "node", int(p.cfg.Core.ID), "peer", int(peer), "addr", addr, "error", err)
	}
}
