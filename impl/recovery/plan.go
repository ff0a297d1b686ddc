package recovery

import (
	"errors"
	"fmt"
	"math"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/internal/recording"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
)

// Options select a recovery. Without Voters or nodes to drop, the quorum is unchanged: the node's damaged files are
// repaired, or the node copies a log that was recovered on another voter.
type Options struct {
	// From are other copies of the log: directories of voters, observers, brokers and backups.
	// They are only read, and so are the partitions in them.
	From []string
	// LogDirs are further directories in which the node keeps partitions.
	LogDirs []string
	// Ask queries the node at an address, and is called concurrently. If it is nil, only the locks on the directories
	// in From show whether the old quorum is running.
	Ask func(addr string) Answer
	// Rehearse applies the controller's rules to a restart of the brokers: it is Rehearse of package impl/brokers, which
	// embedded nodes do not ship. If it is nil, the plan has no Leaders.
	Rehearse func(m *image.Image, groups [][]int32, previous map[int32]int64) *image.Image
	// Addresses are asked in addition to those that the copies and the node's configuration have.
	Addresses []string
	// Use is the copy to recover from. The default is the copy that loses the least data.
	Use string
	// Voters are the voters of the rebuilt quorum. In a static quorum they must be those of the
	// node's configuration. In a dynamic one, an omitted address or directory id is taken from
	// the configuration, the copies or the old voter set.
	Voters []node.Voter
	// DropControllers and DropBrokers are departed nodes whose registrations are removed.
	DropControllers, DropBrokers []int32
	// SeenEpoch is an epoch that a lost node is known to have reached.
	SeenEpoch int32
	// AcceptLoss lets [Apply] and [Undo] discard records that may be committed.
	AcceptLoss bool
}

// Action is the kind of change that a plan makes to the node's directory.
type Action string

// The actions.
const (
	// None leaves the directory as it is.
	None Action = "none"
	// Repair replaces damaged files from other data. The quorum is not affected.
	Repair Action = "repair"
	// Rebuild continues the chosen log in a new epoch, with the new voters.
	Rebuild Action = "rebuild"
	// Adopt copies a log that was rebuilt on another voter.
	Adopt Action = "adopt"
	// Resume finishes an [Apply] or [Undo] that was interrupted.
	Resume Action = "resume"
	// Restore restores the log that the last [Apply] replaced.
	Restore Action = "restore"
)

// epochMargin is how far a recovery advances beyond the highest known epoch, because the lost nodes may have
// reached higher epochs.
const epochMargin = 1000

// ErrLoss is returned if a plan discards records and [Options.AcceptLoss] is not set.
var ErrLoss = errors.New("this discards records that may be committed, or partitions: add -accept-loss to proceed")

// Plan describes a recovery. Its String method prints it for an operator.
type Plan struct {
	Action Action `json:"action"`
	// Copies are the compared copies, beginning with the node's own.
	Copies []Copy `json:"copies,omitempty"`
	// Chosen is the directory of the copy that the result continues.
	Chosen string `json:"chosen,omitempty"`
	// Epoch is the epoch that the node starts in.
	Epoch int32 `json:"epoch,omitempty"`
	// Losses are the records and partitions that some copy has and the result lacks.
	Losses []Loss `json:"losses,omitempty"`
	// Leaders lists who leads each partition after the steps of a rebuild, with the worst outcomes first.
	Leaders []Leadership `json:"leaders,omitempty"`
	// QuorumRuns is set if the old quorum is running. [Apply] then returns [ErrRunning].
	QuorumRuns bool `json:"quorumRuns,omitempty"`
	// Changes lists the changes to the directory, Warnings lists the risks that cannot be ruled out, and Steps
	// lists the operator's follow-up actions. After a rebuild, it has one item for each node, with a line for each step.
	Changes  []string `json:"changes,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	Steps    []string `json:"steps,omitempty"`
}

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
	if p.Action != Repair {
		if err := p.checkRunning(); err != nil && apply {
			return &Plan{Action: None, Copies: p.Copies, QuorumRuns: true}, err
		} else if err != nil {
			p.QuorumRuns, p.Warnings = true, slices.Insert(p.Warnings, 0, "Do not proceed, because "+err.Error()+".")
		}
	}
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

func (p *planner) decide() (err error) {
	if err := p.own.metaErr; err != nil {
		return fmt.Errorf("%w: restore this file, or format a new directory and pass this one to -from", err)
	}
	if meta := p.own.meta; meta.NodeID != metaprops.NoNode && meta.NodeID != int32(p.node.ID) {
		return fmt.Errorf("%s belongs to node %d, not to node %d: format a directory for this node, and pass this one to -from", p.dir.path, meta.NodeID, p.node.ID)
	}
	if p.Use == "" {
		p.chosen, err = p.choose()
	} else if i := slices.IndexFunc(p.replicas, func(r *replica) bool { return r.dir == path.Clean(p.Use) }); i >= 0 {
		p.chosen, err = p.replicas[i], nil
	} else {
		err = fmt.Errorf("-use %s is neither %s nor one of the copies given to -from", p.Use, p.dir.path)
	}
	if err != nil {
		return err
	}
	// The committed offset keeps the node from truncating this log for a leader that lacks it.
	p.contents = contents{history: p.chosen.history, committed: p.chosen.committedEnd().end, static: p.staticVoters()}
	// The chosen log may be the result of an identical earlier recovery, with no leader elected since.
	opened := p.chosen.history.last((*batch).opensEpoch)
	done := opened != nil && opened.recovers() && p.satisfied()
	unchanged := len(p.Voters) == 0 && len(p.DropControllers)+len(p.DropBrokers) == 0
	switch {
	case done && p.own.history.end().epoch < opened.epoch:
		err = p.adopt()
	case !unchanged && (!done || !p.covers(p.chosen)):
		err = p.rebuild()
	case len(p.own.damage) > 0:
		err = p.repair()
	case unchanged:
		p.Steps = []string{"This node's files are intact. If a majority of the voters is permanently lost, list the new voters with -voters."}
		if !p.own.history.contains(p.chosen.committedEnd()) {
			p.Warnings = append(p.Warnings, "Nothing is copied from "+p.chosen.dir+". The node gets its further records only from a leader.")
		}
	default:
		p.Steps = []string{"This node is already recovered."}
	}
	if err != nil || p.Action == None || p.node.Trace == "" {
		return err
	}
	file, err := recording.Remaining(p.node.Host.OrOS().FS, p.node.Trace)
	if file != "" {
		return fmt.Errorf("%s: a trace cannot continue across a recovery: move it away, with all its files", file)
	}
	return err
}

// leaveUnchanged ends a plan without changes. Apply must not succeed if that would pass for a restore. A dry run does, since it
// also serves to compare copies.
func (p *planner) leaveUnchanged(apply bool) (*Plan, error) {
	err := p.checkNothingToRestore()
	switch {
	case err == nil:
	case apply:
		return &Plan{Action: None, Copies: p.Copies}, err
	default:
		p.Steps = []string{err.Error() + "."}
	}
	return &p.Plan, nil
}

// checkNothingToRestore fails if the operator has passed a copy whose records the node will not get. A voter that merely lags is
// fine, since its leader has them.
func (p *planner) checkNothingToRestore() error {
	if waitsForRefill := len(p.own.damage) > 0; waitsForRefill {
		return nil
	}
	if p.own.history.end().end == 0 && p.chosen.history.end().end > 0 {
		return fmt.Errorf("%s has no records, and gets none from %s: to restore that copy, list the new voters with -voters. "+
			"If another voter is already recovered, pass its directory to -from", p.dir.path, p.chosen.dir)
	}
	own, chosen := p.own.history, p.chosen.history
	hasChosenLog := own.contains(chosen.end()) && chosen.contains(own.end())
	if p.Use != "" && !hasChosenLog && !p.isRecoveredFromChosen() {
		return fmt.Errorf("%s is intact, so it does not get the log of %s: to restore that copy, list the new voters with -voters",
			p.dir.path, p.chosen.dir)
	}
	losses := p.losses(p.own)
	i := slices.IndexFunc(losses, func(loss Loss) bool { return loss.Committed })
	switch {
	case i < 0 || p.AcceptLoss && p.isRecovered():
	case p.isRecovered():
		return fmt.Errorf("%s is already recovered, but lacks committed records of %s: to restore that copy, run -undo first. "+
			"To do without them, add -accept-loss", p.dir.path, losses[i].Copy)
	case p.isOnlyVoter():
		return fmt.Errorf("%s lacks committed records of %s, and has no other voter to get them from: to restore that copy, add -voters %d",
			p.dir.path, losses[i].Copy, p.node.ID)
	}
	return nil
}

// isRecovered reports whether the node's log ends with a recovery, after which no leader has been elected.
func (p *planner) isRecovered() bool {
	opened := p.own.history.last((*batch).opensEpoch)
	return opened != nil && opened.recovers()
}

// isRecoveredFromChosen reports whether the node already has the result of a recovery from the chosen copy.
func (p *planner) isRecoveredFromChosen() bool {
	return p.isRecovered() && p.own.history.endFor(p.chosen).compare(p.chosen.history.end()) == 0
}

func (p *planner) isOnlyVoter() bool {
	voters := p.contents.static
	if voters == nil {
		voters = p.oldVoters()
	}
	return slices.Equal(voters, []int32{int32(p.node.ID)})
}

// adopt copies a log that another voter has recovered.
func (p *planner) adopt() error {
	if err := p.checkMember(); err != nil {
		return err
	}
	p.Action, p.contents.election = Adopt, p.own.electionFor(p.chosen.history.end().epoch, core.Position{})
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
	if seen > math.MaxInt32-2*epochMargin {
		return 0, fmt.Errorf("epoch %d is too high to be followed by a new epoch: omit the copy that contains it", seen)
	}
	return seen + epochMargin, err
}
