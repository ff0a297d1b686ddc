package recovery

import (
	"fmt"
	"math"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/recording"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
)

// A recovery compares the node's own log with other copies, chooses one, and then decides what becomes of the node's
// directory. The first row that applies decides:
//
//	situation                                                                               action
//	the chosen copy has had the requested recovery, and the node's log has not              Adopt
//	new voters or a drop are requested, and that copy lacks them or the node's records      Rebuild
//	the node's files are damaged                                                            Repair
//	otherwise                                                                               None
//
// For example, voter 3 is lost for good, and voters 1 and 2 are to go on. At node 1, -voters 1,2 rebuilds the best log in a new
// epoch. At node 2, the same flag with node 1's directory in -from adopts that log. Repeating either command changes nothing.
//
// Invariants:
//
//   - Nothing is written before the plan is complete, and the other copies never are.
//   - The node's former log is kept, for Undo. So a wrong choice does not destroy a last copy.
//   - A plan that lists a loss is applied only with AcceptLoss.
//   - No log is rebuilt or adopted while the old quorum is known to run. Both would then commit.
//   - A rebuilt log has an epoch above all that are known, so no old log wins an election against it.

// planner builds a plan, and the contents of the resulting directory.
type planner struct {
	Plan
	Options
	*comparison
	node     node.Config
	dir      directory
	own      *replica
	chosen   *replica
	contents contents
	// unverified are the brokers with partitions that are not in the given directories.
	unverified []int32
}

// NewPlan compares the directory of a stopped node with other copies, and returns the plan that [Apply] would
// execute. It changes nothing. On error, it may still return the comparison.
func NewPlan(cfg node.Config, o Options) (*Plan, error) { return run(cfg, o, false, false) }

// Apply carries out the plan of [NewPlan], and keeps the old log for [Undo]. If it is interrupted,
// the node either has its old log, or refuses to start until Apply is called again, and begins anew.
func Apply(cfg node.Config, o Options) (*Plan, error) { return run(cfg, o, true, false) }

// recover makes the plan, and with apply also carries it out.
func (p *planner) recover(apply bool) (*Plan, error) {
	if p.own.logDir == p.dir.path {
		return nil, fmt.Errorf("%s is the log inside a node's directory: configure its parent", p.dir.path)
	}
	if err := p.addPartitions(p.dir.fsys, p.LogDirs); err != nil {
		return nil, err
	}
	p.Action, p.Copies = None, p.copies()
	if err := p.decide(); err != nil {
		return &Plan{Action: None, Copies: p.Copies}, err
	}
	if p.Action == None {
		return p.leaveUnchanged(apply)
	}
	if p.Action != Repair { // a repaired node is still a member of the old quorum
		if err := p.checkRunning(); err != nil && apply {
			return &Plan{Action: None, Copies: p.Copies, QuorumRuns: true}, err
		} else if err != nil {
			p.QuorumRuns = true
			p.Warnings = slices.Insert(p.Warnings, 0, "Do not proceed, because "+err.Error()+".")
		}
	}
	// A leader of a log without bootstrap records writes those of its zero checkpoint, or else defaults.
	mayLead := p.contents.election.Floor == quorumstate.Floor{}
	if h := p.contents.history; mayLead && p.chosen.damagedZero && h.lacksBootstrap(p.node, h.end().end) {
		p.Losses = append(p.Losses, Loss{Copy: p.chosen.dir, Unreadable: true, Changes: []string{"the formatted bootstrap records"}})
	}
	kept := p.own.nextName(original)
	p.Chosen, p.Epoch = p.chosen.dir, p.contents.election.Epoch
	p.Changes = append(p.Changes, fmt.Sprintf("keep the current log in %s", p.dir.join(kept)))
	switch {
	case !apply:
		return &p.Plan, nil
	case len(p.Losses) > 0 && !p.AcceptLoss:
		return &p.Plan, ErrLoss
	}
	return &p.Plan, p.dir.install(p.own, &p.contents, kept)
}

// decide chooses a copy, and applies the table at the top of this file. It sets Action, and the contents of the new directory.
func (p *planner) decide() (err error) {
	if err := p.checkIdentity(); err != nil {
		return err
	}
	if p.chosen, err = p.chooseOrUse(); err != nil {
		return err
	}
	// The committed offset keeps the node from truncating this log for a leader that lacks it.
	p.contents = contents{history: p.chosen.history, committed: p.chosen.committedEnd().end, static: p.staticVoters()}

	// The chosen log may be the result of an identical earlier recovery, with no leader elected since.
	lastEpoch := p.chosen.history.last((*batch).opensEpoch)
	isDone := lastEpoch != nil && lastEpoch.recovers() && p.satisfied()
	changesQuorum := len(p.Voters)+len(p.DropControllers)+len(p.DropBrokers) > 0
	switch {
	case isDone && p.own.history.end().epoch < lastEpoch.epoch:
		err = p.adopt()
	case changesQuorum && (!isDone || !p.covers(p.chosen)):
		err = p.rebuild()
	case len(p.own.damage) > 0:
		err = p.repair()
	case changesQuorum:
		p.Steps = []string{"This node is already recovered."}
	default:
		p.Steps = []string{"This node's files are intact. If a majority of the voters is permanently lost, list the new voters with -voters."}
		if !p.own.history.contains(p.chosen.committedEnd()) {
			p.Warnings = append(p.Warnings, "Nothing is copied from "+p.chosen.dir+". The node gets its further records only from a leader.")
		}
	}
	if err != nil || p.Action == None {
		return err
	}
	return p.checkNoTrace()
}

// checkIdentity refuses a directory that is not known to be this node's. Its vote would count for another.
func (p *planner) checkIdentity() error {
	if err := p.own.metaErr; err != nil {
		return fmt.Errorf("%w: restore this file, or format a new directory and pass this one to -from", err)
	}
	if meta := p.own.meta; meta.NodeID != metaprops.NoNode && meta.NodeID != int32(p.node.ID) {
		return fmt.Errorf("%s belongs to node %d, not to node %d: format a directory for this node, and pass this one to -from",
			p.dir.path, meta.NodeID, p.node.ID)
	}
	return nil
}

// chooseOrUse returns the copy that the operator has named, or else the one that loses least.
func (p *planner) chooseOrUse() (*replica, error) {
	if p.Use == "" {
		return p.choose()
	}
	i := slices.IndexFunc(p.replicas, func(r *replica) bool { return r.dir == path.Clean(p.Use) })
	if i < 0 {
		return nil, fmt.Errorf("-use %s is neither %s nor one of the copies given to -from", p.Use, p.dir.path)
	}
	return p.replicas[i], nil
}

// checkNoTrace refuses to change the log under a recording, whose validation would then fail.
func (p *planner) checkNoTrace() error {
	if p.node.Trace == "" {
		return nil
	}
	file, err := recording.Remaining(p.node.Host.OrOS().FS, p.node.Trace)
	if file != "" {
		return fmt.Errorf("%s: a trace cannot continue across a recovery: move it away, with all its files", file)
	}
	return err
}

// adopt copies a log that another voter has recovered.
func (p *planner) adopt() error {
	if err := p.checkMember(); err != nil {
		return err
	}
	p.Action = Adopt
	p.contents.election = p.own.electionFor(p.chosen.history.end().epoch, core.Position{})
	p.listLosses()
	p.Changes = append(p.Changes, fmt.Sprintf("copy the recovered log of %s, %s", p.chosen.dir, p.chosen.history))
	p.savePartitions((*nodeSteps)(&p.Steps), int32(p.node.ID), delayVoter)
	p.Steps = append(p.Steps, "Start the node. Follow the other steps that the recovery of the first voter printed.")
	p.electSurvivors()
	return nil
}

func noVote(epoch int32) quorumstate.Election {
	return quorumstate.Election{Epoch: epoch, Leader: quorumstate.None, Voted: quorumstate.None}
}

// newEpoch returns an epoch well above all known epochs, including those of earlier recoveries.
func (p *planner) newEpoch() (int32, error) {
	seen, err := p.own.keptEpoch()
	seen = max(seen, p.SeenEpoch)
	for _, r := range p.replicas {
		seen = max(seen, r.epoch())
	}
	if seen > math.MaxInt32-2*epochMargin { // the second margin is for the elections that follow
		return 0, fmt.Errorf("epoch %d is too high to be followed by a new epoch: omit the copy that contains it", seen)
	}
	return seen + epochMargin, err
}
