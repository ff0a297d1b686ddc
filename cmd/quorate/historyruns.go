package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/traces/history"
)

// This file decides which histories form a run. An equal header does not tell: tests reuse a label, and the simulator begins
// a new history after a restore. But such runs reuse the numbers of their clients too.

// runPart is a file with a valid header.
type runPart struct {
	path    string
	heading history.Heading
	clients map[int32]history.Activity // nil until they are needed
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

func (p *runPart) firstCall() int64 {
	first := int64(math.MaxInt64)
	for _, a := range p.activity() {
		first = min(first, a.FirstCall)
	}
	return first
}

// writtenAs returns the path that the file had before any rotation.
func (p *runPart) writtenAs() string {
	if m := rotation.FindStringSubmatch(p.path); m != nil {
		return absolute(m[1])
	}
	return absolute(strings.TrimSuffix(p.path, ".zst"))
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
			parts = append(parts, &runPart{path: file.path, heading: heading})
		}
	}
	for _, alike := range groupsOf(parts, func(p *runPart) label { return label{p.heading.Run, p.heading.Object} }) {
		folders := groupsOf(alike, func(p *runPart) folder { return folder{filepath.Dir(absolute(p.path)), p.heading} })
		if len(folders) > 1 && !reusesClients(alike) {
			fmt.Fprintf(notes, "checked separately: %s have one label and different clients, but not the same directory and header\n", pathsOf(alike))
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
	if !reusesClients(parts) {
		return join(list, parts, notes)
	}
	fmt.Fprintf(notes, "checked separately: %s have the same header, but count as several runs, since they have clients in common\n", pathsOf(parts))
	for _, rotated := range groupsOf(parts, (*runPart).writtenAs) {
		if len(rotated) > 1 && !reusesClients(rotated) {
			list = join(list, rotated, notes)
		}
	}
	return list
}

// reusesClients reports whether a client is in two files, unless one continues the other after a rotation.
func reusesClients(parts []*runPart) bool {
	earlier := map[int32][]*runPart{}
	for _, p := range parts {
		for client, mine := range p.activity() {
			for _, other := range earlier[client] {
				theirs := other.clients[client]
				follows := mine != theirs && (theirs.LastCall <= mine.FirstCall || mine.LastCall <= theirs.FirstCall)
				if !follows || other.writtenAs() != p.writtenAs() {
					return true
				}
			}
			earlier[client] = append(earlier[client], p)
		}
	}
	return false
}

// join replaces the entries of some files by one, in the place of the first.
func join(list []historyFile, parts []*runPart, notes io.Writer) []historyFile {
	isPart := map[string]bool{}
	for _, p := range parts {
		isPart[absolute(p.path)] = true
	}
	belongs := func(f historyFile) bool { return isPart[absolute(f.path)] }
	at := slices.IndexFunc(list, belongs)
	slices.SortStableFunc(parts, func(a, b *runPart) int { return cmp.Compare(a.firstCall(), b.firstCall()) })
	run := historyFile{name: list[at].name, path: parts[0].path, searched: list[at].searched}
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
