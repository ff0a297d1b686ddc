package explore

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"math/bits"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// Options configures a run. The zero value explores all states on all cores, and stops after the first level with a
// violation.
type Options struct {
	// Context ends the run early, with status Limit. nil: context.Background().
	Context context.Context
	// Workers is the number of goroutines that expand states. 0: GOMAXPROCS.
	Workers int
	// MaxDistinct ends the run, with status Limit, after the level in which that
	// many distinct states are passed, or at once when twice as many are. 0: none.
	MaxDistinct uint64
	// MaxDepth ends the run, with status Limit, after so many levels. 0: none.
	MaxDepth int
	// Properties names the properties to check; nil means all.
	Properties []string
	// KeepGoing explores past violations, to the end.
	KeepGoing bool
	// Projected also counts the distinct states with budget counters left out;
	// the specification must be a Projector. It costs a second table.
	Projected bool
	// Exact keeps every state and compares states, not fingerprints: no state can
	// be missed, at the price of memory. States must be their bytes, which those
	// of Flat are not.
	Exact bool
	// Symmetry explores one state of each orbit of the specification's declared symmetry. Distinct then counts
	// orbits, and Generated the steps from one state of each.
	Symmetry bool
	// Explain fills Result.Explanation, and TraceStep.OneShort at the end of
	// counterexamples.
	Explain bool
	// Counterexamples, if more than 1, asks for so many that differ in more than the
	// order of their steps, the shortest first. Such a run has one worker, and ends when
	// it has them.
	Counterexamples int
	// Coverage also counts each action and guard, and samples their time. It slows the run by a few percent.
	Coverage bool
	// SkipValidation turns off the sampled checks of the specification itself: that Next is
	// deterministic and leaves its input alone, and that a declared symmetry is one. The verdict
	// is wrong if it is not so. Counterexamples are verified in any case.
	SkipValidation bool
	// WithinBounds makes a liveness run treat the bounds of the model as guards: see
	// contract.Liveness.WithinBounds.
	WithinBounds bool
	// Order is that in which states are visited.
	Order report.Order
	// Progress gets a line about the run every ProgressEvery (0: one second), from
	// ProgressAfter on. ProgressInPlace overwrites it, for a terminal.
	Progress        io.Writer
	ProgressEvery   time.Duration
	ProgressAfter   time.Duration
	ProgressInPlace bool

	// Mem limits the bytes for visited and queued states; the rest goes to disk. 0 means no limit and no disk. The
	// engine's step caches are not counted.
	Mem uint64
	// Dir is where files go; they are removed at the end. "": the system's directory
	// for temporary files, or /var/tmp if that is in memory and TMPDIR does not name it.
	Dir string
	// Notes, if not nil, gets a line about files in Dir that a run has left which was
	// killed, which are removed, and about a checkpoint that could not be written.
	Notes io.Writer
	// ParentsOnDisk keeps the data for rebuilding counterexamples, one or two bytes per state, on disk. Mem implies
	// it.
	ParentsOnDisk bool

	// Checkpoint is a directory to which the search writes, between two levels and
	// when CheckpointEvery has passed (0: after each level), all that it needs to go
	// on later. One whole checkpoint is always there. A run that ends for a limit after
	// a whole level writes one too, and one whose Context ends finishes its level if
	// that takes some seconds only.
	Checkpoint      string
	CheckpointEvery time.Duration
	// Resume is a directory with a checkpoint to resume, with any number of workers. The specification and the
	// options that affect the counts must be unchanged.
	Resume string
	// Variant identifies a change that the specification's Info does not show, such as a mutation, so that another
	// variant's checkpoint is refused.
	Variant string

	// ExpectedStates is about how many states the search will store, if that is known. It sizes the
	// table and chooses the fingerprints. A wrong number costs time or memory, never a state.
	ExpectedStates uint64
	// FingerprintBits is 64 or 96. 0: as in the checkpoint that is resumed, or else 96 for a large
	// or distributed search. A search that turns out to be large starts again with 96.
	FingerprintBits int
	// Unreduced makes a search of an interned System with Symmetry report the counts of the search
	// without it: each representative counts once for each state of its orbit. Limits still count
	// representatives.
	Unreduced bool
	// Cluster, if not nil, shares the search with other processes. Each has a directory of its own
	// in Checkpoint, and a checkpoint that is already there is resumed.
	Cluster Cluster

	replaces   int                                 // the number of a checkpoint with narrow fingerprints, which may be overwritten
	largeFrom  uint64                              // for tests: in place of largeSearch
	roundBytes int                                 // for tests: in place of outboxBytes
	openFile   func(path string) (*os.File, error) // for tests: makes the files
	impatient  bool                                // for tests: finishes no level when Context ends
	tableBits  uint                                // of the first table; small ones in tests, so that they grow
}

// patience is how long a level may take to its end when Context has ended.
func (o *Options) patience() time.Duration {
	if o.impatient {
		return 0
	}
	return 5 * time.Second
}

func (o *Options) large() uint64 { return cmp.Or(o.largeFrom, largeSearch) }

// expected is ExpectedStates, or 0 if a limit will probably end the search first.
func (o *Options) expected() uint64 {
	if o.MaxDepth > 0 || o.MaxDistinct > 0 && o.MaxDistinct < o.ExpectedStates {
		return 0
	}
	return o.ExpectedStates
}

// onDisk reports that a search is to keep something in files.
func (o *Options) onDisk() bool {
	return o.Mem > 0 || o.Dir != "" || o.ParentsOnDisk || o.Checkpoint != "" || o.Resume != ""
}

// ContextOf returns the context that cancels a run.
func ContextOf(o *Options) context.Context { return cmp.Or(o.Context, context.Background()) }

func (o *Options) workers() int {
	n := o.Workers
	if n <= 0 {
		n = runtime.GOMAXPROCS(0)
	}
	return min(n, store.MaxWorkers-1) // the last ordinal of all is taken by initial
}

// selected turns property names into a set.
func (o *Options) selected(info *contract.Info) (contract.Props, error) {
	if o.Properties == nil {
		return ^contract.Props(0), nil
	}
	var set contract.Props
	names := make([]string, len(info.Properties))
	for i, p := range info.Properties {
		names[i] = p.Name
		if slices.Contains(o.Properties, p.Name) {
			set |= 1 << i
		}
	}
	for _, want := range o.Properties {
		if !slices.Contains(names, want) {
			return 0, fmt.Errorf("%s has no property %q; it has %q", info.Name, want, names)
		}
	}
	return set, nil
}

// restating are the properties that restate a guard.
func restating(info *contract.Info) (set contract.Props) {
	for i, p := range info.Properties {
		if p.Restates != "" {
			set |= 1 << i
		}
	}
	return set
}

// each returns the numbers of the properties of some sets, set by set.
func each(sets ...contract.Props) iter.Seq[int] {
	return func(yield func(int) bool) {
		for _, set := range sets {
			for ; set != 0; set &= set - 1 {
				if !yield(bits.TrailingZeros64(uint64(set))) {
					return
				}
			}
		}
	}
}
