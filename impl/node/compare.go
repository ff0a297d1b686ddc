package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/copies"
)

// Running replicas compare the digests of their machines. Each keeps its latest ones, which are taken at offsets that the
// replicas share (statedigest.go). A follower regularly exchanges them with its leader, and both report a difference. Neither can
// tell which one is wrong. But a leader from which a majority of equal voters differs hands over to one of them, since its
// decisions and its snapshots would spread its state.

const (
	compareEvery = 5 * time.Second
	keptDigests  = 64
	// versionShift puts the version of a digest above the bits of its offset. Peers with another version, also those of
	// releases that know no versions, then share no offset with this node.
	versionShift = 55
)

// comparer holds a node's digests and the results of their comparisons.
type comparer struct {
	// idle asks the applier for a digest where it stands, which idle replicas share.
	idle     atomic.Bool
	compared atomic.Uint64 // the comparisons that have found a shared offset

	mu      sync.Mutex
	digests []copies.Digest            // in ascending order; guarded by mu
	differs map[core.ReplicaID]verdict // guarded by mu
}

// verdict is the latest difference from a peer.
type verdict struct {
	offset int64
	at     time.Time
	theirs []copies.Digest
}

func (n *Node) comparesStates() bool { return n.cfg.CheckEvery > 0 }

func (c *comparer) add(d copies.Digest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.digests = append(slices.DeleteFunc(c.digests, func(old copies.Digest) bool { return old.Offset >= d.Offset }), d)
	c.digests = slices.Delete(c.digests, 0, max(0, len(c.digests)-keptDigests))
}

func (c *comparer) own() []copies.Digest {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.digests)
}

// compare compares the latest digest that a peer and this node have at the same offset, if there is one.
func (c *comparer) compare(peer core.ReplicaID, theirs []copies.Digest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	own, other, found := latestShared(c.digests, theirs)
	if !found {
		return
	}
	c.compared.Add(1)
	if c.differs == nil {
		c.differs = map[core.ReplicaID]verdict{}
	}
	delete(c.differs, peer)
	if other != own && len(c.differs) < keptDigests {
		c.differs[peer] = verdict{own.Offset & (1<<versionShift - 1), time.Now(), slices.Clone(theirs)}
	}
}

// latestShared returns the digests of two nodes at the latest offset that both have.
func latestShared(a, b []copies.Digest) (ofA, ofB copies.Digest, found bool) {
	for _, ofA := range slices.Backward(a) {
		if i := slices.IndexFunc(b, func(d copies.Digest) bool { return d.Offset == ofA.Offset }); i >= 0 {
			return ofA, b[i], true
		}
	}
	return ofA, ofB, false
}

// outvoting returns a majority of all voters that differ from this node and equal each other, or nil. If all states differ, as
// with a machine that is not deterministic, no other leader would be better.
func (c *comparer) outvoting(followers []core.Progress, voters int) []core.Progress {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, first := range followers {
		equal := slices.DeleteFunc(slices.Clone(followers), func(f core.Progress) bool {
			a, b, found := latestShared(c.differs[first.Key.ID].theirs, c.differs[f.Key.ID].theirs)
			isAfterDifference := a.Offset&(1<<versionShift-1) >= max(c.differs[first.Key.ID].offset, c.differs[f.Key.ID].offset)
			return !found || a != b || !isAfterDifference
		})
		if len(equal) > voters/2 {
			return equal
		}
	}
	return nil
}

// trouble describes the differences, or is empty. It forgets the peers that have stopped comparing with this node.
func (c *comparer) trouble(memory time.Duration) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var peers []core.ReplicaID
	var offset int64
	for peer, v := range c.differs {
		if time.Since(v.at) > memory {
			delete(c.differs, peer)
		} else {
			peers, offset = append(peers, peer), max(offset, v.offset)
		}
	}
	if len(peers) == 0 {
		return ""
	}
	slices.Sort(peers)
	return fmt.Sprintf("the state differs from that of nodes %v, at offset %d: "+
		"a state machine is not deterministic, or its state is damaged", peers, offset)
}

// compareStates exchanges digests with the leader, until the node stops.
func (n *Node) compareStates() {
	const memory = 12 * compareEvery
	var unable core.Epoch // the epoch of a leader that does not compare
	applied := int64(-1)
	for range n.group.Every(compareEvery) {
		s := n.State()
		if s.Role == core.Follower && s.Epoch != unable && len(n.comparer.own()) > 0 {
			if err := n.exchangeDigests(s.Leader); errors.Is(err, copies.ErrUnsupported) {
				unable = s.Epoch
			}
		}
		trouble := n.comparer.trouble(memory)
		n.impair(CauseStatesDiffer, trouble)
		if trouble != "" && s.Role == core.Leader {
			n.handOverIfOutvoted()
		}
		if s.Applied == applied {
			n.comparer.idle.Store(true)
			n.applier.awake()
		}
		applied = s.Applied
	}
}

func (n *Node) handOverIfOutvoted() {
	ctx, cancel := context.WithTimeout(n.group.Ctx, compareEvery)
	defer cancel()
	if majority := n.comparer.outvoting(n.activeFollowers(ctx)); majority != nil {
		n.transferToBest(ctx, majority, "a majority of the voters has another state")
	}
}

func (n *Node) exchangeDigests(leader core.ReplicaID) error {
	conn, _, err := n.reach(n.group.Ctx, leader, n.addresses.Addr(leader), n.requestTimeout())
	if err != nil {
		return err
	}
	defer conn.Close()
	remote := copies.Remote{Conn: &peerConn{conn: conn, codec: n.codec, timeout: n.requestTimeout()}, Cluster: n.ClusterID()}
	theirs, err := remote.Compare(n.cfg.ID, n.comparer.own())
	if err == nil {
		n.comparer.compare(leader, theirs)
	}
	return err
}

// Compare implements [copies.Comparer].
func (s source) Compare(peer core.ReplicaID, theirs []copies.Digest) []copies.Digest {
	s.n.comparer.compare(peer, theirs[:min(len(theirs), keptDigests)])
	return s.n.comparer.own()
}
