package node

import (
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
// tell which one is wrong.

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
	for _, own := range slices.Backward(c.digests) {
		i := slices.IndexFunc(theirs, func(d copies.Digest) bool { return d.Offset == own.Offset })
		if i < 0 {
			continue
		}
		c.compared.Add(1)
		if c.differs == nil {
			c.differs = map[core.ReplicaID]verdict{}
		}
		delete(c.differs, peer)
		if theirs[i] != own && len(c.differs) < keptDigests {
			c.differs[peer] = verdict{own.Offset & (1<<versionShift - 1), time.Now()}
		}
		return
	}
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
		n.impair(CauseStatesDiffer, n.comparer.trouble(memory))
		if s.Applied == applied {
			n.comparer.idle.Store(true)
			n.applier.awake()
		}
		applied = s.Applied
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
