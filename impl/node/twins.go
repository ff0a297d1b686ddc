package node

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/node/internal/peers"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/wire"
)

// While a replica runs, its peers refuse a second process of it (internal/server/incumbents.go). This file has what the server
// needs for that, and what a refused node does.
//
// A voter that is refused before it has ever been at its address in the log is the copy. It stops and marks its directory, or it
// would take over at the original's next restart. Any other refused node may be the original, so it only reports that, and tries again.

// ErrCopy means that the node's directory is a copy of that of a voter which was still running.
var ErrCopy = errors.New("the directory is a copy")

// twinState is what a node knows of other processes of its own replica.
type twinState struct {
	hasBeenHome atomic.Bool  // a voter set has had this node at its present address
	refusedAt   atomic.Int64 // the last refusal, as a time since the start; 0 for none
	isCopy      atomic.Bool
}

// replicas implements [server.Replicas].
type replicas struct{ n *Node }

func (r replicas) Home(p wire.Process) (home server.Home) {
	n := r.n
	s := n.State()
	v, votes := s.VoterSet.Find(p.ID)
	switch {
	case !votes:
		return home
	case !s.VoterSet.Dynamic() || v.Key.Directory == (core.DirectoryID{}): // such a voter cannot move
		home.Addr = n.addresses.Likeliest(p.ID)
	case wire.ReplicaDigest(n.ClusterID(), v.Key) == p.Replica:
		home.Addr = n.addrOf(v)
		home.IsElsewhere = p.Addr != "" && p.Addr != home.Addr
	default:
		return home
	}
	if s.Leader == p.ID && p.Addr != "" && p.Addr != home.Addr {
		home.Led = n.start.Add(n.loop.LastContact())
	}
	return home
}

func (r replicas) ProcessAt(ctx context.Context, addr string, toConnect time.Duration) wire.Process {
	return r.n.dialer.ProcessAt(ctx, addr, r.n.clientID(), toConnect)
}

// Moved spares this node a request timeout at the former address, should the moved voter lead.
func (r replicas) Moved(p wire.Process, former string) {
	if e, err := (Voter{Addr: p.Addr}).endpoint(); err == nil {
		r.n.addresses.Announce(p.ID, e)
		r.n.addresses.Replace(p.ID, former, p.Addr)
	}
}

// addrOf returns a voter's address on the quorum's listener, or "".
func (n *Node) addrOf(v core.Voter) string {
	if e, ok := n.endpointOf(driver.Voter(v)); ok {
		return peers.HostPort(e.Host, e.Port)
	}
	return ""
}

// otherHome returns this node's address in a voter set, if it advertises another, and otherwise "".
func (n *Node) otherHome(set *core.VoterSet) string {
	if !set.Dynamic() || !n.isIn(set) || n.dialer.Addr == "" {
		return ""
	}
	if v, _ := set.Find(n.cfg.ID); n.addrOf(v) != n.dialer.Addr {
		return n.addrOf(v)
	}
	return ""
}

// formerAddr is otherHome for the voters that the log has at the start.
func (n *Node) formerAddr() string {
	if sets := n.storage.Disk().VoterSets; len(sets) > 0 {
		return n.otherHome(&sets[len(sets)-1])
	}
	return ""
}

// noteHome is called with each dynamic voter set.
func (n *Node) noteHome(set *core.VoterSet) {
	if n.isIn(set) && n.otherHome(set) == "" {
		n.twin.hasBeenHome.Store(true)
	}
}

// lookForOriginal asks who responds at the address that this voter had before its start. The peers do that too, but they may be Kafka's,
// there may be none, and they wait only briefly. Nothing waits for this call.
func (n *Node) lookForOriginal(addr string) {
	ctx, cancel := context.WithTimeout(n.group.Ctx, n.askTimeout())
	defer cancel()
	if n.dialer.ProcessAt(ctx, addr, n.clientID(), n.askTimeout()).IsTwinOf(n.codec.Process()) {
		n.stopAsCopy(addr)
	}
}

// noteRefusal is called when a peer refuses this node because of another process of its replica.
func (n *Node) noteRefusal(code core.ErrorCode) {
	n.twin.refusedAt.Store(int64(max(1, time.Since(n.start))))
	if home := n.otherHome(n.State().VoterSet); code == wire.OtherProcessResponds && home != "" && !n.twin.hasBeenHome.Load() {
		n.stopAsCopy(home)
	}
}

// refusalTrouble explains a recent refusal, unless a leader has responded since.
func (n *Node) refusalTrouble() string {
	at := time.Duration(n.twin.refusedAt.Load())
	if at <= n.loop.LastContact() || time.Since(n.start)-at > n.probeDelay() {
		return ""
	}
	return fmt.Sprintf("the peers refuse this node, because another process runs as node %d on a copy or the original of its directory: "+
		"find out which has the original, stop the other, and keep both directories until then (docs/repair.md#a-copy-of-a-running-node)", n.cfg.ID)
}

func (n *Node) stopAsCopy(original string) {
	if !n.twin.isCopy.Swap(true) {
		err := fs.WriteFile(n.fsys, n.copyMark(), []byte(original+"\n"))
		n.group.Fail(errors.Join(n.errCopy(original), err))
	}
}

// checkCopyMark refuses a directory that was found to be a copy.
func (n *Node) checkCopyMark() error {
	original, err := fs.ReadFile(n.fsys, n.copyMark())
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return n.errCopy(strings.TrimSpace(string(original)))
}

func (n *Node) copyMark() string { return path.Join(n.cfg.Dir, smallfile.CopyMarkFile) }

func (n *Node) errCopy(original string) error {
	// The directory may be the original's volume, moved away from a process that still responds. Deleting it is therefore the last advice.
	return fmt.Errorf("%w of that of voter %d, which was running at %s when this node started. "+
		"If it is the original after all, such as a volume that has moved, stop the other process and remove only the file %s. "+
		"Otherwise restore it as a new cluster, or discard it once that voter is ready (docs/repair.md#a-copy-of-a-running-node)",
		ErrCopy, n.cfg.ID, original, n.copyMark())
}
