package programs

// This file applies the checks that need a whole run, such as the validation of its recordings.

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

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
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
	dirs, err := exportNodes(run, job.Dir, func(n *simcluster.Node) bool {
		return isKraftd(job.Program) && run.HasIdentity(n) || run.Failure != nil
	})
	err = errors.Join(err, export(job.Dir, run.World.Shared, simhost.SharedDir))
	if err != nil {
		return err
	}
	histories, err := job.writeHistories(p)
	if err != nil {
		return err
	}
	// The specification and porcupine judge every run, since they name a fault more exactly than a later symptom does.
	addRecording := func(dir string) {
		options := traces.Options{DeletedSnapshots: run.DeletedSnapshot}
		run.Failure = joinFailures(run.Failure, checkRecording(filepath.Join(job.Dir, dir), options, run.Failure != nil, run.Counts))
	}
	for era := 0; era <= run.Era; era++ {
		addRecording(simcluster.TraceDir(era))
	}
	if job.Program == Discovery {
		addRecording(controllers.OtherTraceDir)
	}
	run.Failure = joinFailures(run.Failure, checkHistories(histories, run))
	if k, ok := p.(*controllers.Program); ok && run.Failure == nil {
		run.Failure = checkDecisions(k.Decisions(), run.Counts)
	}
	// If damage has left no directory to read, the metadata has no verdict, and none of its records counts as checked.
	if run.Failure == nil && isKraftd(job.Program) && !run.Refused && slices.ContainsFunc(run.Nodes, run.HasIdentity) {
		run.Failure = checkMetadata(dirs, run.Counts)
	}
	return nil
}

// Validate checks the recording of a scripted run that has one era, and for kraftd its metadata logs too. It writes their
// files to a directory of the real disk, and sets the run's failure.
func Validate(run *simcluster.Cluster, dir string, isKraftd bool) error {
	if err := export(dir, run.World.Shared, simhost.SharedDir); err != nil {
		return err
	}
	recording := filepath.Join(dir, simcluster.TraceDir(0))
	options := traces.Options{Hidden: len(run.EmptiedVoters), HiddenAt: run.EmptiedVoters}
	run.Failure = joinFailures(run.Failure, checkRecording(recording, options, run.Failure != nil, run.Counts))
	if run.Failure != nil || !isKraftd {
		return nil
	}
	dirs, err := exportNodes(run, dir, hasLog)
	if err == nil {
		run.Failure = checkMetadata(dirs, run.Counts)
	}
	return err
}

func hasLog(n *simcluster.Node) bool {
	return fs.Exists(n.Computer.Disk(), path.Join(simcluster.DataDir, metadata.LogDir))
}

// exportNodes copies the directories of some nodes to the real disk, and returns their paths.
func exportNodes(run *simcluster.Cluster, to string, isNeeded func(*simcluster.Node) bool) (dirs []string, err error) {
	for _, n := range run.Nodes {
		dir := filepath.Join(to, fmt.Sprint("data-", n.ID))
		if isNeeded(n) && fs.Exists(n.Computer.Disk(), simcluster.DataDir) {
			err = errors.Join(err, n.DropUnreadSegments())
			dirs, err = append(dirs, dir), errors.Join(err, export(dir, n.Computer.Disk(), simcluster.DataDir))
		}
	}
	return dirs, err
}

// joinFailures adds the result of a check to that of a run. Both may be nil.
func joinFailures(ofRun, ofCheck *simcluster.Failure) *simcluster.Failure {
	if ofRun == nil {
		return ofCheck
	}
	if ofCheck != nil {
		ofRun.Message += "\nalso " + ofCheck.Error()
	}
	return ofRun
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
func checkRecording(dir string, options traces.Options, hasFailed bool, counts map[string]int) *simcluster.Failure {
	report, err := judge.Stream(context.Background(), traces.Stream{Paths: []string{dir}}, options)
	if hasFailed && (err != nil || report.Verdict() != traces.Rejected) {
		return nil // the failure may have ended the run before its nodes recorded anything
	}
	if err == nil {
		judged := *report
		judged.Lacking = "" // some scenarios do not record or start each voter, and the keys are checked below
		if endsBeforeReplica(report) {
			judged.Traces = nil
		}
		err = judged.Broken()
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

// endsBeforeReplica reports whether a recording has only events of setup, such as a refused start.
func endsBeforeReplica(r *judge.Report) bool {
	return r.Setup != nil && r.Traces.Stats.Events == 0 && r.Traces.Verdict != traces.Rejected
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
