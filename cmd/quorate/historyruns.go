package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/quorate/quorate/traces/history"
)

// This file decides which histories form a run. An equal header does not tell: tests reuse a label, and the simulator begins
// a new history after a restore. But such runs reuse the numbers of their clients too.

// runPart is a file with a valid header.
type runPart struct {
	path    string
	origin  string // the path before any rotation
	heading history.Heading
	clients map[int32]history.Activity // nil until they are needed
	copies  []*runPart                 // files with the same operations, as after packing one without deleting it
}

// activity returns the clients of the file. An invalid file has none, and the check reports its error.
func (p *runPart) activity() map[int32]history.Activity {
	if p.clients == nil {
		p.clients = map[int32]history.Activity{}
		if run, err := history.OpenRun(p.path); err == nil {
			p.clients = run.Clients()
		}
	}
	return p.clients
}

// span returns the activity of all clients together.
func (p *runPart) span() history.Activity {
	all := history.Activity{FirstCall: math.MaxInt64}
	for _, a := range p.activity() {
		all = history.Activity{FirstCall: min(all.FirstCall, a.FirstCall), LastCall: max(all.LastCall, a.LastCall)}
	}
	return all
}

func (p *runPart) sharesClientWith(other *runPart) bool {
	for client := range p.activity() {
		if _, ok := other.activity()[client]; ok {
			return true
		}
	}
	return false
}

func (p *runPart) isCopyOf(other *runPart) bool {
	mine, myErr := history.OpenRun(p.path)
	theirs, theirErr := history.OpenRun(other.path)
	return myErr == nil && theirErr == nil && reflect.DeepEqual(mine.Log, theirs.Log) && reflect.DeepEqual(mine.Objects, theirs.Objects)
}

// joinRuns replaces the files of each run by one entry. It writes to notes what it has joined, and which files it has
// kept apart although they may be of one run.
func joinRuns(list []historyFile, notes io.Writer) []historyFile {
	type label struct{ run, object string }
	type folder struct {
		dir     string
		heading history.Heading
	}
	var parts []*runPart
	isListed := map[string]bool{}
	for _, file := range list {
		if len(list) == 1 || isListed[absolute(file.path)] {
			continue
		}
		isListed[absolute(file.path)] = true
		if heading, ok := history.HeadingOf(file.path); ok {
			parts = append(parts, &runPart{path: file.path, origin: pathBeforeRotation(file.path), heading: heading})
		}
	}
	for _, alike := range groupsOf(parts, func(p *runPart) label { return label{p.heading.Run, p.heading.Object} }) {
		folders := groupsOf(alike, func(p *runPart) folder { return folder{filepath.Dir(absolute(p.path)), p.heading} })
		if len(folders) > 1 && !hasClientTwice(alike) {
			fmt.Fprintf(notes, "checked separately: %s have one label and different clients, but not the same directory and header\n", pathsOf(alike))
			markSharedLabel(list, alike)
		}
		for _, together := range folders {
			list = joinFolder(list, together, notes)
		}
	}
	return list
}

// joinFolder joins files with one directory and header, as far as they are of one run.
func joinFolder(list []historyFile, parts []*runPart, notes io.Writer) []historyFile {
	if len(parts) == 1 {
		return list
	}
	runs := runsOf(withoutCopies(parts))
	if len(runs) > 1 {
		fmt.Fprintf(notes, "checked separately: %s have the same header, but count as %d runs, since they have clients in common\n", pathsOf(parts), len(runs))
		markSharedLabel(list, parts)
	}
	for _, run := range runs {
		if len(run) > 1 {
			list = join(list, run, notes)
		}
	}
	return list
}

// withoutCopies returns the files whose operations are not those of an earlier one. It adds the others to that one's copies.
func withoutCopies(parts []*runPart) (distinct []*runPart) {
	for _, alike := range groupsOf(parts, func(p *runPart) string { return fmt.Sprint(p.activity()) }) {
		distinct = append(distinct, alike[0])
		for _, p := range alike[1:] {
			if p.isCopyOf(alike[0]) {
				alike[0].copies = append(alike[0].copies, p)
			} else {
				distinct = append(distinct, p)
			}
		}
	}
	return distinct
}

// runsOf divides files with one directory and header into runs, each in the order of time.
func runsOf(parts []*runPart) (runs [][]*runPart) {
	slices.SortStableFunc(parts, func(a, b *runPart) int { return cmp.Compare(a.span().FirstCall, b.span().FirstCall) })
	if !hasClientTwiceAtOnce(parts) {
		return runsInSuccession(parts)
	}
	// The clocks are unrelated, or the numbers of the clients are. Only a rotation still shows what belongs together.
	for _, rotated := range groupsOf(parts, func(p *runPart) string { return p.origin }) {
		if hasClientTwiceAtOnce(rotated) {
			runs = slices.AppendSeq(runs, slices.Chunk(rotated, 1))
		} else {
			runs = append(runs, rotated)
		}
	}
	return runs
}

// runsInSuccession divides files that are in the order of time. A run begins where a client starts a new file, other than
// by a rotation, and the other clients have finished. While they go on, that client has only been restarted.
func runsInSuccession(parts []*runPart) (runs [][]*runPart) {
	var run []*runPart
	for _, p := range parts {
		isRepeated := func(earlier *runPart) bool { return earlier.sharesClientWith(p) }
		goesOn := func(earlier *runPart) bool {
			return !earlier.sharesClientWith(p) && earlier.span().LastCall > p.span().FirstCall
		}
		isRotated := func(earlier *runPart) bool { return earlier.origin == p.origin }
		if slices.ContainsFunc(run, isRepeated) && !slices.ContainsFunc(run, goesOn) && !slices.ContainsFunc(run, isRotated) {
			runs, run = append(runs, run), nil
		}
		run = append(run, p)
	}
	return append(runs, run)
}

// hasClientTwiceAtOnce reports whether a client is active in two files at the same time.
func hasClientTwiceAtOnce(parts []*runPart) bool {
	earlier := map[int32][]history.Activity{}
	for _, p := range parts {
		for client, mine := range p.activity() {
			for _, theirs := range earlier[client] {
				if mine == theirs || mine.FirstCall < theirs.LastCall && theirs.FirstCall < mine.LastCall {
					return true
				}
			}
			earlier[client] = append(earlier[client], mine)
		}
	}
	return false
}

// hasClientTwice reports whether a client is in two files.
func hasClientTwice(parts []*runPart) bool {
	isSeen := map[int32]bool{}
	for _, p := range parts {
		for client := range p.activity() {
			if isSeen[client] {
				return true
			}
			isSeen[client] = true
		}
	}
	return false
}

// isOneOf returns a test for the entries of some files and of their copies.
func isOneOf(parts []*runPart) func(historyFile) bool {
	isPart := map[string]bool{}
	for _, p := range parts {
		isPart[absolute(p.path)] = true
		for _, c := range p.copies {
			isPart[absolute(c.path)] = true
		}
	}
	return func(f historyFile) bool { return isPart[absolute(f.path)] }
}

func markSharedLabel(list []historyFile, parts []*runPart) {
	belongs := isOneOf(parts)
	for i := range list {
		list[i].sharedLabel = list[i].sharedLabel || belongs(list[i])
	}
}

// join replaces the entries of some files by one, in the place of the first.
func join(list []historyFile, parts []*runPart, notes io.Writer) []historyFile {
	belongs := isOneOf(parts)
	at := slices.IndexFunc(list, belongs)
	run := list[at]
	run.path = parts[0].path
	for _, p := range parts[1:] {
		run.more = append(run.more, p.path)
	}
	fmt.Fprintf(notes, "checked together: %s\n", pathsOf(parts))
	return slices.Insert(slices.DeleteFunc(list, belongs), at, run)
}

// groupsOf returns the parts with each key, in the order of their first.
func groupsOf[K comparable](parts []*runPart, key func(*runPart) K) (groups [][]*runPart) {
	index := map[K]int{}
	for _, p := range parts {
		k := key(p)
		if _, ok := index[k]; !ok {
			index[k], groups = len(groups), append(groups, nil)
		}
		groups[index[k]] = append(groups[index[k]], p)
	}
	return groups
}

func pathsOf(parts []*runPart) string {
	var paths []string
	for _, p := range parts {
		paths = append(paths, p.path)
	}
	return strings.Join(paths, ", ")
}
