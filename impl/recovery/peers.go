package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file asks the peers of a damaged node what they have. No answer can make the node unsafe. It only decides whether the
// node patches its log, cuts it, or waits.

// answer is a peer's report, with the connection on which it serves its data.
type answer struct {
	copies.Report
	addr   string
	remote copies.Remote
	// fetchOnly is set for Kafka, and for a node without repairs. Leads then means that it knows a leader, and its log is
	// unknown.
	fetchOnly bool
}

// survey holds the answers of one round.
type survey struct {
	answers []*answer
	// failures describes why peers have not answered, or have not sent what they offered.
	failures []string
	// triedCutOff is set if the node has fetched what a peer has cut off, or has failed to. Only the next round can give up.
	triedCutOff bool
}

func (s *survey) close() {
	for _, a := range s.answers {
		a.remote.Conn.Close()
	}
}

func (s *survey) fail(addr string, err error) {
	text := err.Error()
	cause := strings.TrimSpace(text[strings.LastIndex(text, ": ")+1:]) // it has no details that vary between attempts
	s.failures = append(s.failures, fmt.Sprintf("%s: %s", addr, cause))
}

// survey asks all known peers.
func (h *healer) survey(ctx context.Context) *survey {
	if h.standby != nil {
		h.learn(h.standby.Leaders()...)
	}
	addresses := slices.Clone(h.addresses)
	answers, errs := make([]*answer, len(addresses)), make([]error, len(addresses))
	var asking sync.WaitGroup
	for i, addr := range addresses {
		asking.Go(func() { answers[i], errs[i] = h.ask(ctx, addr) })
	}
	asking.Wait()
	s := new(survey)
	for i, a := range answers {
		if errs[i] != nil {
			s.fail(addresses[i], errs[i])
			continue
		}
		isKnown := !a.fetchOnly && slices.ContainsFunc(s.answers, func(other *answer) bool { return other.Key == a.Key })
		if a.Key.ID == h.cfg.ID || isKnown {
			a.remote.Conn.Close()
			continue
		}
		s.answers = append(s.answers, a)
		h.learn(a.Addresses...)
	}
	return s
}

func (h *healer) ask(ctx context.Context, addr string) (*answer, error) {
	conn, err := node.DialPeer(ctx, h.cfg, addr)
	if err != nil {
		return nil, err
	}
	a := &answer{addr: addr, remote: copies.Remote{Conn: conn, Cluster: h.cfg.ClusterID}}
	if a.Report, err = a.remote.Report(ctx); errors.Is(err, copies.ErrUnsupported) {
		a.Key, a.Running, a.fetchOnly = core.ReplicaKey{ID: conn.Peer().Node}, true, true
		a.Leads, err = copies.KnowsLeader(conn)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return a, nil
}

// canRefill reports whether a peer leads, or could get this node's vote once that has a floor. Until then the node
// keeps its files as they are: it may yet patch them, and other damaged nodes may need their intact parts.
func (h *healer) canRefill(a *answer) bool {
	switch {
	case a.Leads:
		return true
	case !a.Running || a.Observes || h.lostVote != nil || h.needsZero:
		return false
	case a.fetchOnly: // it cannot show its log without a leader
		return h.own.bound().End != core.Beyond
	}
	return position{end: a.Least.End, epoch: a.Least.Epoch}.core().Reaches(h.own.bound())
}

// askForSnapshots reports whether each running peer has a snapshot, and asks the others to take one. A machine that cannot
// start from an empty log needs that, whichever of them will lead.
func (h *healer) askForSnapshots(ctx context.Context, s *survey) (allHaveOne bool) {
	failures := len(s.failures)
	hasFetchedInVain := h.damage == node.ErrNeedsSnapshot && h.own.end.end > 0
	for _, a := range s.answers {
		if a.fetchOnly && hasFetchedInVain { // another cut would only fill the disk
			s.fail(a.addr, errors.New("enable its repairs, so that it can be asked for a snapshot"))
		} else if a.Running && !a.Observes && !a.fetchOnly && len(a.Snapshots) == 0 {
			s.fail(a.addr, cmp.Or(a.remote.Refresh(ctx), errors.New("it has no snapshot yet, and this node's state machine needs one")))
		}
	}
	return len(s.failures) == failures
}

// hopeless reports whether all known peers have answered, and those that run are too few to elect a leader.
func (h *healer) hopeless(s *survey) bool {
	voters, standing := len(h.cfg.Voters), 0
	if dynamic := h.own.lastVoters(); dynamic != nil {
		voters = len(dynamic)
	}
	mayBeElected := false
	for _, a := range s.answers {
		if a.Running && !a.Observes {
			standing++
			mayBeElected = mayBeElected || a.fetchOnly || a.Voters == 0
			voters = a.Voters // this node's own voter set may be outdated
		}
	}
	return len(s.failures) == 0 && !mayBeElected && 2*standing <= voters
}

// allStuck reports whether no damaged peer can patch its log either.
func (s *survey) allStuck() bool {
	return !slices.ContainsFunc(s.answers, func(a *answer) bool { return !a.Running && !a.Stuck })
}

// waitsFor describes what the node needs.
func (h *healer) waitsFor(s *survey) string {
	why := "waits for a leader"
	switch {
	case h.lostVote != nil:
		why += ", to join with a new directory id"
	case !h.own.knowsEnd:
		why += ", since it does not know where its log ended"
	default:
		why += fmt.Sprintf(", or for intact copies of its records up to offset %d", h.own.end.end)
	}
	if len(s.failures) > 0 {
		why += " (" + strings.Join(s.failures, "; ") + ")"
	}
	return why
}

// noCopy returns the error of a node that cannot be repaired.
func (h *healer) noCopy(s *survey) error {
	peers := fmt.Sprintf("none of its %d peers can lead", len(s.answers))
	if len(s.answers) == 0 {
		peers = "it knows no other node, and no leader has connected"
	}
	intact := h.own.remaining().end().end
	switch {
	case h.lostVote != nil:
		return fmt.Errorf("%w: the node has lost its vote, and %s", ErrNoCopy, peers)
	case !h.own.knowsEnd:
		return fmt.Errorf("%w: the log is intact up to offset %d, but may have been longer, and %s", ErrNoCopy, intact, peers)
	}
	return fmt.Errorf("%w: the log ended at offset %d, but is intact only up to %d, and %s", ErrNoCopy, h.own.end.end, intact, peers)
}

// peerHasCluster reports whether any peer belongs to a cluster.
func (h *healer) peerHasCluster(ctx context.Context, id string) bool {
	return slices.ContainsFunc(h.addresses, func(addr string) bool {
		conn, err := node.DialPeer(ctx, h.cfg, addr)
		if err != nil {
			return false
		}
		defer conn.Close()
		const controllers = 2
		answer, err := conn.Ask(&kmsg.DescribeClusterRequest{EndpointType: controllers})
		return err == nil && answer.(*kmsg.DescribeClusterResponse).ClusterID == id
	})
}

func spansOf(runs [][]batch) (spans []copies.Span) {
	for _, run := range runs {
		for _, b := range run {
			if last := len(spans) - 1; last >= 0 && spans[last].End == b.base && spans[last].Epoch == b.epoch {
				spans[last].End = b.end
			} else {
				spans = append(spans, copies.Span{Base: b.base, End: b.end, Epoch: b.epoch})
			}
		}
	}
	return spans
}

// damagedSource serves the intact data of a damaged directory. It implements [copies.Source].
type damagedSource struct {
	own    *replica
	report copies.Report
	stuck  *atomic.Bool
}

func (s damagedSource) Report(context.Context) (copies.Report, error) {
	s.report.Stuck = s.stuck.Load()
	return s.report, nil
}

func (s damagedSource) Batches(_ context.Context, from int64) (raw []byte, err error) {
	var batches []batch // the peer reports an empty answer
	for b, size := s.own.batchAt(from), int32(0); b.segment != nil; b = s.own.batchAt(b.end) {
		size += b.size
		if size > copies.ChunkBytes && len(batches) > 0 {
			break
		}
		batches = append(batches, b)
	}
	err = readBatches(batches, func(b log.Batch) error {
		if b.End > from { // a folded entry may begin earlier
			raw = append(raw, b.Bytes...)
		}
		return nil
	})
	return raw, err
}

func (s damagedSource) Chunk(_ context.Context, id snapshot.ID, position int64) ([]byte, error) {
	return copies.ReadChunk(s.own.fsys, s.own.logDir, id, position)
}

func (s damagedSource) AsideChunk(_ context.Context, name string, position int64) ([]byte, error) {
	return copies.ReadAside(s.own.fsys, s.own.logDir, name, position)
}

func (s damagedSource) Refresh(context.Context) error { return errors.New("it does not run") }
