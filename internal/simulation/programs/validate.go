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
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/simulation/decisions"
	"github.com/quorate/quorate/internal/simulation/exchange"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/internal/simulation/simhost"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/judge"
	"github.com/quorate/quorate/traces/metadatalog"
	setupcheck "github.com/quorate/quorate/traces/setup"
)

// ValidatedEvents is the key of [Result].Counts for the events that the trace validator has accepted.
const ValidatedEvents = "checked: trace event"

// validate writes a run's files, and applies the checks that need the whole run. It sets the run's failure.
func (job Job) validate(run *simcluster.Cluster, p program) error {
	err := export(job.Dir, run.World.Shared, simhost.SharedDir)
	var dirs []string
	for _, n := range run.Nodes {
		dir := filepath.Join(job.Dir, fmt.Sprint("data-", n.ID))
		needed := isKraftd(job.Program) && !run.KeepsDamage(n) || run.Failure != nil
		if needed && fs.Exists(n.Computer.Disk(), simcluster.DataDir) {
			err = errors.Join(err, n.DropUnreadSegments())
			dirs, err = append(dirs, dir), errors.Join(err, export(dir, n.Computer.Disk(), simcluster.DataDir))
		}
	}
	if err != nil {
		return err
	}
	histories, err := job.writeHistories(p)
	if err != nil {
		return err
	}
	// The specification and porcupine judge every run, since they name a fault more exactly than a later symptom does.
	for era := 0; era <= run.Era; era++ {
		dir := filepath.Join(job.Dir, simcluster.TraceDir(era))
		addFailure(run, checkRecording(dir, run))
	}
	if job.Program == Discovery {
		addFailure(run, checkRecording(filepath.Join(job.Dir, controllers.OtherTraceDir), run))
	}
	addFailure(run, checkHistories(histories, run))
	if k, ok := p.(*controllers.Program); ok && run.Failure == nil {
		run.Failure = checkDecisions(k.Decisions(), run.Counts)
	}
	if run.Failure == nil && isKraftd(job.Program) && !run.Refused {
		run.Failure = checkMetadata(dirs, run.Counts)
	}
	return nil
}

// addFailure adds the result of a check, which may be nil, to that of a run.
func addFailure(run *simcluster.Cluster, f *simcluster.Failure) {
	if run.Failure == nil {
		run.Failure = f
	} else if f != nil {
		run.Failure.Message += "\nalso " + f.Error()
	}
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
func checkRecording(dir string, run *simcluster.Cluster) *simcluster.Failure {
	counts, options := run.Counts, traces.Options{DeletedSnapshots: run.DeletedSnapshot}
	report, err := judge.Stream(context.Background(), traces.Stream{Paths: []string{dir}}, options)
	if run.Failure != nil && (err != nil || report.Verdict() != traces.Rejected) {
		return nil // the failure may have ended the run before its nodes recorded anything
	}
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
	for _, goal := range stats.Reached {
		counts[electionGoals.key(goal)]++
	}
	counts[commits] += compared.Batches
	counts[equalStates] += compared.States + compared.LoadsCompared
	if s := report.Setup; s != nil {
		bootstrapGoals.count(counts, s.Reached.Bootstrap)
		clusterIDGoals.count(counts, s.Reached.ClusterID)
		for _, decisions := range s.Events[setupcheck.Creation] {
			counts["checked: decision of an empty node"] += decisions
		}
	}
	return nil
}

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
	leadershipGoals.count(counts, report.Reached)
	counts["checked: metadata record"] += int(report.Records)
	return nil
}
