package recovery

import (
	"errors"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/node"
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

	dropsTail bool // a warning names records that the result lacks, but that count as no loss
}
