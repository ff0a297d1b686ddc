package programs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/anishathalye/porcupine"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/simulation/decisions"
	"github.com/quorate/quorate/internal/simulation/exchange"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/internal/simulation/simhost"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event/setup"
	"github.com/quorate/quorate/traces/judge"
	"github.com/quorate/quorate/traces/metadatalog"
)

// ValidatedEvents is the key of [Result].Counts for the events that the trace validator has accepted.
const ValidatedEvents = "checked: trace event"

// These keys of [Result].Counts show that the checks have seen each of the five subjects, and that they had something
// to compare.
const (
	elections    = "checked: election won"
	commits      = "checked: equal batches"
	installs     = "checked: snapshot installed"
	losses       = "checked: loss of records"
	bootstraps   = "checked: bootstrap written"
	adoptions    = "checked: cluster id adopted"
	equalStates  = "checked: equal states"
	linearizable = "checked: operation, by porcupine"
)

// ExpectedOfDamage is [Expected] for damage trials.
var ExpectedOfDamage = []string{losses, simcluster.TrialHealed, linearizable}

// Expected returns the keys of [Result].Counts that enough runs of some programs reach.
func Expected(names []string) []string {
	keys := []string{
		elections, commits, installs, equalStates, linearizable, "action: kill", "action: power", "action: partition",
	}
	if slices.Contains(names, "kraftd") {
		keys = append(keys, bootstraps, adoptions, "checked: "+decisions.Accepted, "checked: "+decisions.Refused)
	}
	return keys
}

// validate writes a run's files, and applies the checks that need the whole run. It sets the run's failure.
func (job Job) validate(run *simcluster.Cluster, p program, model porcupine.Model) error {
	err := export(job.Dir, run.World.Shared, simhost.SharedDir)
	var dirs []string
	for _, n := range run.Nodes {
		dir := filepath.Join(job.Dir, fmt.Sprint("data-", n.ID))
		needed := job.Program == "kraftd" || run.Failure != nil
		if needed && fs.Exists(n.Computer.Disk(), simcluster.DataDir) {
			err = errors.Join(err, n.DropUnreadSegments())
			dirs, err = append(dirs, dir), errors.Join(err, export(dir, n.Computer.Disk(), simcluster.DataDir))
		}
	}
	if err != nil {
		return err
	}
	for era := 0; era <= run.Era && run.Failure == nil; era++ {
		options := traces.Options{DeletedSnapshots: run.DeletedSnapshot}
		run.Failure = checkRecording(filepath.Join(job.Dir, simcluster.TraceDir(era)), options, run.Counts)
	}
	if run.Failure == nil {
		run.Failure = job.checkHistory(model, p.History(), run.Counts)
	}
	if k, ok := p.(*controllers.Program); ok && run.Failure == nil {
		run.Failure = checkDecisions(k.Decisions(), run.Counts)
	}
	if run.Failure == nil && job.Program == "kraftd" && !run.Refused {
		run.Failure = checkMetadata(dirs, run.Counts)
	}
	return nil
}

// export copies a simulated file or directory to the real disk, without flushing.
func export(target string, from fs.FS, source string) error {
	children, notDir := from.List(source)
	if notDir != nil {
		f, err := from.Open(source)
		if err != nil {
			return err
		}
		defer f.Close()
		content, err := io.ReadAll(io.NewSectionReader(f, 0, math.MaxInt64))
		return errors.Join(err, os.WriteFile(target, content, 0o644))
	}
	err := os.MkdirAll(target, 0o755)
	for _, child := range children {
		err = errors.Join(err, export(filepath.Join(target, child), from, path.Join(source, child)))
	}
	return err
}

func rejected(format string, args ...any) *simcluster.Failure {
	return &simcluster.Failure{Kind: "rejected", Message: fmt.Sprintf(format, args...)}
}

// checkRecording does what quorate trace check does.
func checkRecording(dir string, options traces.Options, counts map[string]int) *simcluster.Failure {
	report, err := judge.Stream(context.Background(), traces.Stream{Paths: []string{dir}}, options)
	if err == nil {
		err = report.Broken()
	}
	if err != nil {
		return rejected("trace check of %s: %v", filepath.Base(dir), err)
	}
	stats, compared := &report.Traces.Stats, report.Calls.State
	if keys := len(stats.Stream.Keys); keys > 1 {
		return rejected("the digests in %s have %d keys, although the nodes were given one", filepath.Base(dir), keys)
	}
	counts[ValidatedEvents] += int(stats.Events)
	counts[elections] += stats.Actions["BecomeLeader"]
	counts[losses] += stats.Actions["LoseRecords"]
	counts[commits] += compared.Batches
	counts[installs] += stats.Actions["InstallSnapshot"]
	counts[equalStates] += compared.States + compared.LoadsCompared
	if s := report.Setup; s != nil {
		counts[bootstraps] += s.Events[setup.Bootstrap]["AppendChunk"]
		counts[adoptions] += s.Events[setup.ClusterID]["Adopt"]
	}
	return nil
}

func (job Job) checkHistory(model porcupine.Model, history []porcupine.Operation, counts map[string]int) *simcluster.Failure {
	if len(history) == 0 {
		return rejected("no client has completed an operation")
	}
	var steps atomic.Int64
	step := model.Step
	model.Step = func(state, input, output any) (bool, any) {
		if steps.Add(1) > maxSteps {
			return false, state // which ends the search
		}
		return step(state, input, output)
	}
	if porcupine.CheckOperations(model, history) {
		counts[linearizable] += len(history)
		return nil
	}
	verdict := porcupine.Illegal
	if steps.Swap(0) > maxSteps {
		verdict = porcupine.Unknown
	}
	_, info := porcupine.CheckOperationsVerbose(model, history, 0)
	if err := porcupine.VisualizePath(model, info, filepath.Join(job.Dir, "history.html")); err != nil {
		return rejected("porcupine's verdict is %s, and its page cannot be written: %v", verdict, err)
	}
	return rejected("porcupine's verdict is %s: see history.html", verdict)
}

// maxSteps bounds porcupine's search. A limit of time would depend on the machine's load.
const maxSteps = 20_000_000

func checkDecisions(history exchange.History, counts map[string]int) *simcluster.Failure {
	judged, err := decisions.Judge(history)
	if err != nil {
		return &simcluster.Failure{Kind: "misjudged", Message: err.Error()}
	}
	for subject, n := range judged {
		counts["checked: "+subject] += n
	}
	return nil
}

// checkMetadata does what quorate metadata check does with the nodes' directories.
func checkMetadata(dirs []string, counts map[string]int) *simcluster.Failure {
	report, err := metadatalog.Check(dirs...)
	if err != nil {
		return rejected("metadata check: %v", err)
	}
	if !report.Accepted() {
		var text strings.Builder
		report.WriteText(&text)                                                     // cannot fail
		verdict := text.String()[max(0, strings.Index(text.String(), "REJECTED")):] // without the log's summary
		return rejected("metadata check: %s", verdict)
	}
	counts["checked: metadata record"] += int(report.Records)
	return nil
}
