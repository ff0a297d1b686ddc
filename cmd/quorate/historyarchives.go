package main

// This file keeps history check from passing a run of which some files lie in an archive. It does not check archives,
// but looks into them, and withholds the verdict if they may matter.

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/history"
)

// unpackIt is the remedy for an archive on which a verdict depends.
const unpackIt = "replace the archive with its files, or move it away"

// historyArchive is an archive that a search has found, and whose files are not checked.
type historyArchive struct {
	path     string
	why      string            // why it withholds the verdict; empty if its files are unrelated
	headings []history.Heading // those of its histories
}

// isArchive judges a file in a directory. Like [isHistory], it skips hidden files.
func isArchive(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && !strings.HasPrefix(filepath.Base(path), ".") && bundle.IsArchive(path)
}

// relevantArchives returns the archives that may hold files which the check of some histories would read.
func relevantArchives(paths []string, beside []historyRun) (list []historyArchive) {
	isOfLog := func(f historyRun) bool {
		object, _ := history.ObjectOf(f.path) // the check reports a file that cannot be read
		return object == ""
	}
	hasLog := len(paths) > 0 && slices.ContainsFunc(beside, isOfLog)
	for _, path := range paths {
		if a := inspectArchive(path, hasLog); a.why != "" {
			list = append(list, a)
		}
	}
	return list
}

// inspectArchive looks for histories in an archive, and if hasLog is set, for what the history of a log is compared with.
func inspectArchive(path string, hasLog bool) historyArchive {
	a := historyArchive{path: path}
	b, err := bundle.Open([]string{path}, nil)
	if err != nil {
		a.why = fmt.Sprintf("it could not be read (%v)", err)
		return a
	}
	defer b.Close()
	for _, f := range b.Files {
		if isHistory(f.Path) || hasLog && logName.MatchString(filepath.Base(f.Name)) {
			a.why = f.Name + " was not checked"
			if heading, hasHeader := history.HeadingOf(f.Path); hasHeader {
				a.headings = append(a.headings, heading)
			}
		}
	}
	if a.why == "" && len(b.Unread) > 0 {
		a.why = fmt.Sprintf("it could not be read (%v)", b.Unread[0])
	}
	if a.why == "" && hasLog {
		if found, err := traces.Find(path); err == nil { // it is an error that there are none
			found.Close()
			a.why = "its traces were not compared with any history"
		}
	}
	return a
}

// markArchived notes in each run the archive that has another file with its header.
func markArchived(runs []historyRun, archives []historyArchive) {
	if len(archives) == 0 {
		return
	}
	packed := map[history.Heading]string{}
	for _, a := range archives {
		for _, heading := range a.headings {
			packed[heading] = a.path
		}
	}
	for i := range runs {
		if heading, hasHeader := history.HeadingOf(runs[i].path); hasHeader {
			runs[i].archivedIn = packed[heading]
		}
	}
}

func (a historyArchive) report() *baseReport {
	return &baseReport{Name: a.path, Verdict: linear.Undecided.String(), Why: a.why + ": " + unpackIt}
}
