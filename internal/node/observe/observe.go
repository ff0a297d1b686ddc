// Package observe shows the simulation of whole programs what it cannot see from outside a node. In every other program
// the variables are nil, and a call costs one comparison.
package observe

// Path names code that runs only if some data is large enough.
type Path string

// These are the paths. Add one to [Paths] too.
const (
	LargeAppend   Path = "large append"
	PartialRead   Path = "read that ends at its size limit"
	OversizedRead Path = "batch above the size limit of its read"
	FullGroup     Path = "appends that exceed one batch"
	SnapshotBatch Path = "snapshot of several batches"
	SnapshotChunk Path = "transfer of several chunks"
	SnapshotParts Path = "machine's snapshot of several records"
	GrowingFrame  Path = "frame that is read in steps"
	LargeRequest  Path = "request that needs a share of memory"
	IndirectWrite Path = "response that the loop does not write"
	SplitResponse Path = "response that is written in parts"
	SharedSpan    Path = "records that observers share"
	FullCall      Path = "forwarded commands that exceed one call"
	LargeDecision Path = "decision with too many records to share a batch"
)

// Paths lists the paths of every node, EmbeddedPaths those that need package replicated, and ControllerPaths those that
// need kraftd.
var (
	Paths = []Path{
		LargeAppend, PartialRead, OversizedRead, SnapshotBatch, SnapshotChunk, GrowingFrame, LargeRequest, IndirectWrite,
		SplitResponse, SharedSpan,
	}
	EmbeddedPaths   = []Path{FullGroup, SnapshotParts, FullCall}
	ControllerPaths = []Path{LargeDecision}
)

// Set these before any node starts.
var (
	// OnPath is called whenever a path runs.
	OnPath func(Path)
	// OnApply is called before a node applies committed batches. It gets the Process of the node's host, and must not keep batches.
	OnApply func(host any, batches []byte)
)

// If reports a path if its condition holds.
func If(condition bool, p Path) {
	if OnPath != nil && condition {
		OnPath(p)
	}
}

// Apply reports batches to [OnApply].
func Apply(host any, batches []byte) {
	if OnApply != nil {
		OnApply(host, batches)
	}
}
