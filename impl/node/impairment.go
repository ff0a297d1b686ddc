package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node/internal/disk"
)

// Impairment is a fault of this node that holds it back or puts its data at risk, but does not stop it.
type Impairment struct {
	// Cause is one of [ImpairmentCauses].
	Cause string
	Text  string
}

// The causes have the names under which quorate doctor reports them.
const (
	CauseDamage        = "damaged-file"
	CauseDiskFull      = "disk-full"
	CauseDescriptors   = "out-of-descriptors"
	CauseSlowDisk      = "slow-disk"
	CauseStatesDiffer  = "metadata-differs"
	CauseTwin          = "duplicate-voter"
	CauseCannotConnect = "cannot-connect"
)

// ImpairmentCauses lists the causes, with the most urgent one first.
var ImpairmentCauses = []string{
	CauseDamage, CauseDiskFull, CauseDescriptors, CauseSlowDisk, CauseStatesDiffer, CauseTwin, CauseCannotConnect,
}

// DefaultShortageTimeout is the [Config].ShortageTimeout of kraftd and of package replicated.
const DefaultShortageTimeout = 30 * time.Second

// FS returns the node's file system, for other files in its directories. An operation waits for descriptors or space as the
// node's own do ([Config].ShortageTimeout), and the node reports that.
func (n *Node) FS() fs.FS { return n.disk }

// ShortageCause returns [CauseDiskFull] or [CauseDescriptors] if an error is such a shortage, and otherwise "".
func ShortageCause(err error) string {
	switch {
	case disk.LacksSpace(err):
		return CauseDiskFull
	case disk.IsShortage(err):
		return CauseDescriptors
	}
	return ""
}

// outlasts reports whether background work that has failed should be retried, because of a shortage.
func (n *Node) outlasts(err error) bool { return n.cfg.ShortageTimeout > 0 && disk.IsShortage(err) }

// impairments holds the texts of the current impairments, by cause.
type impairments struct {
	mu    sync.Mutex
	texts map[string]string // guarded by mu
}

// Impairments returns the current impairments, in the order of [ImpairmentCauses].
func (n *Node) Impairments() (all []Impairment) {
	n.impaired.mu.Lock()
	defer n.impaired.mu.Unlock()
	for _, cause := range ImpairmentCauses {
		if text := n.impaired.texts[cause]; text != "" {
			all = append(all, Impairment{cause, text})
		}
	}
	return all
}

func (n *Node) impairmentTrouble() string {
	if all := n.Impairments(); len(all) > 0 {
		return all[0].Text
	}
	return ""
}

// impair sets the text of an impairment, which is empty once that has ended. It logs the beginning and the end.
func (n *Node) impair(cause, text string) {
	n.impaired.mu.Lock()
	was := n.impaired.texts[cause]
	if n.impaired.texts == nil {
		n.impaired.texts = map[string]string{}
	}
	n.impaired.texts[cause] = text
	n.impaired.mu.Unlock()
	switch {
	case was == "" && text != "":
		n.group.Log().Warn("the node is impaired", "node", int(n.cfg.ID), "cause", cause, "why", text)
	case was != "" && text == "":
		n.group.Log().Info("the node has recovered", "node", int(n.cfg.ID), "cause", cause)
	}
}

const (
	// diskChecks is how often the disk is looked at within its time limit. An operation must be seen pending at half of
	// these checks, so that a pause of the whole process is no hung disk.
	diskChecks = 8
	// minDiskLimit keeps a short fetch timeout from turning each slow flush into a change of leader.
	minDiskLimit = 2 * time.Second
	// fullHandOverGap is the number of time limits between two hand-overs for a disk that is full. All disks may be.
	fullHandOverGap = 30
	// shortageLimits is the number of time limits for which a leader keeps its role during a shortage.
	shortageLimits = 3
	// twinMemory is the number of time limits for which a duplicate voter is reported after its last message.
	twinMemory = 5
)

// watchDisk reports a disk that is slow, hangs or is short of something, until the node stops. A leader then hands over,
// unless its disk is merely slow. All disks may be, and an election needs more flushes in a row than a commit.
func (n *Node) watchDisk() {
	limit := max(time.Duration(n.coreCfg.FetchTimeout)*time.Millisecond, minDiskLimit)
	var last disk.Timing
	var seen, seenShort int
	var lastHandOver time.Time
	for range n.group.Every(limit / diskChecks) {
		shortage := n.noteShortage()
		seenShort++
		if shortage == "" {
			seenShort = 0
		}
		oldest, pending := n.disk.Oldest()
		seen++
		if !pending || oldest != last {
			last, seen = oldest, 0
		}
		text, gap := slowFlushes(n.disk.Flushes(), limit), fullHandOverGap*limit
		waited := time.Since(oldest.Began)
		hangs := seen >= diskChecks/2 && waited >= limit
		if hangs {
			text, gap = fmt.Sprintf("the disk hangs: its attempt to %s has not ended for %v", oldest.What, waited.Round(time.Second)), 2*limit
		}
		n.impair(CauseSlowDisk, text)
		n.noteTwin(twinMemory * limit)
		n.noteUnreached(limit + limit/4) // a voter that has died counts as fetching for a fetch timeout
		staysShort := seenShort >= shortageLimits*diskChecks
		unfit := hangs || staysShort
		leave := n.handOver
		if staysShort && shortage == CauseDescriptors {
			leave, gap = n.leaveWithoutDescriptors, 2*limit
		}
		if unfit && n.loop.State().Role == core.Leader && time.Since(lastHandOver) > gap {
			lastHandOver = time.Now()
			n.group.Go(func() { leave(limit) })
		}
	}
}

// noteTwin reports a voter for which two processes have recently sent messages, or that this node is refused as one of two.
func (n *Node) noteTwin(memory time.Duration) {
	text := n.refusalTrouble()
	if voter, found := n.loop.Twin(memory); found {
		text = fmt.Sprintf("two processes act as voter %d, so committed records can be lost: stop the one that is not at %s",
			voter, n.addresses.Addr(voter))
	}
	n.impair(CauseTwin, text)
}

// slowFlushes describes a disk whose latest flushes were recent, and each took over a quarter of the limit. Otherwise it
// returns "".
func slowFlushes(latest []disk.Timing, limit time.Duration) string {
	const recent = 5
	last := latest[len(latest)-1]
	quick := slices.ContainsFunc(latest, func(t disk.Timing) bool { return t.Took <= limit/4 })
	if quick || time.Since(last.Began.Add(last.Took)) > recent*limit {
		return ""
	}
	return fmt.Sprintf("the disk is slow: the last %d flushes each took over %v, the last one %v",
		len(latest), limit/4, last.Took.Round(time.Millisecond))
}

// noteShortage reports an operation that waits for descriptors or space, or a background write or a listener that keeps
// failing for lack of them. It returns the cause, or "".
func (n *Node) noteShortage() (cause string) {
	err := n.disk.Shortage()
	if failed := n.loop.CheckpointError(); err == nil && disk.IsShortage(failed) {
		err = failed
	}
	if failed := n.server.AcceptError(); err == nil && disk.IsShortage(failed) {
		err = failed // without clients, the node may never need another file
	}
	var full, descriptors string
	cause = ShortageCause(err)
	if cause == CauseDiskFull {
		full = fmt.Sprintf("the node waits for space on its disk: %v", err)
	} else if err != nil {
		descriptors = fmt.Sprintf("the node waits for file descriptors: %v", err)
	}
	n.impair(CauseDiskFull, full)
	n.impair(CauseDescriptors, descriptors)
	return cause
}

// handOver transfers the leadership to the voter that has fetched most, if that keeps up.
func (n *Node) handOver(limit time.Duration) {
	ctx, cancel := context.WithTimeout(n.group.Ctx, 2*limit)
	defer cancel()
	if followers, _ := n.activeFollowers(ctx); len(followers) > 0 {
		n.transferToBest(ctx, followers, "of the disk")
	}
}

// leaveWithoutDescriptors is handOver for a leader that cannot accept a client. It may be unable to connect to its successor
// too, so it steps down in any case. But it could not store a vote, so it stays if the others are too few for a majority.
// Those that have not fetched count too, since they may be unable to connect to it.
func (n *Node) leaveWithoutDescriptors(limit time.Duration) {
	ctx, cancel := context.WithTimeout(n.group.Ctx, 2*limit)
	defer cancel()
	epoch := n.loop.State().Epoch
	followers, voters := n.activeFollowers(ctx)
	if others := voters - 1; len(followers) == 0 || others <= voters/2 {
		return
	}
	n.transferToBest(ctx, followers, "of the disk")
	if s := n.loop.State(); s.Role == core.Leader && s.Epoch == epoch && !n.group.Stopped() {
		n.group.Log().Info("stepping down without a successor", "node", int(n.cfg.ID))
		n.loop.StepDown()
	}
}

// activeFollowers returns the other voters that have fetched within a fetch timeout, and the number of all voters.
func (n *Node) activeFollowers(ctx context.Context) (followers []core.Progress, all int) {
	var voters []core.Progress
	if n.loop.AskWithin(ctx, func(r *core.Replica) { voters, _, _ = r.Describe(n.loop.Now()) }) != nil {
		return nil, 0 // the loop waits for the disk too, so the other voters will elect a leader by themselves
	}
	for _, v := range voters {
		active := v.LastFetch != core.Never && n.loop.Now()-v.LastFetch < n.coreCfg.FetchTimeout
		if v.Key.ID != n.cfg.ID && active && v.End > core.UnknownOffset {
			followers = append(followers, v)
		}
	}
	return followers, len(voters)
}

func (n *Node) transferToBest(ctx context.Context, followers []core.Progress, because string) {
	best := slices.MaxFunc(followers, func(a, b core.Progress) int { return cmp.Compare(a.End, b.End) })
	n.group.Log().Info("handing over the leadership, because "+because, "node", int(n.cfg.ID), "to", int(best.Key.ID))
	if err := n.TransferLeadership(ctx, best.Key.ID); err != nil && !n.group.Stopped() {
		n.group.Log().Info("the hand-over is not confirmed", "node", int(n.cfg.ID), "reason", err)
	}
}
