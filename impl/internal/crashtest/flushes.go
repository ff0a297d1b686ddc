package crashtest

import (
	"fmt"
	"maps"
	"path"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/fs"
)

// site identifies a flush by its location in the source and its callers.
type site struct {
	// name is the kind of flush and the functions, innermost first.
	name  string
	lines string
	// id combines the name and the source lines.
	id string
}

// is reports whether the current operation is the site's flush.
func (s *site) is(op fs.Op) bool {
	return (op.Kind == fs.OpSync || op.Kind == fs.OpSyncDir) && here(op).id == s.id
}

// here returns the site of the flush in progress. It uses the stack frames between the disk and the test, including
// two frames outside package fs. A function that flushes for several callers therefore has one site per caller.
func here(op fs.Op) site {
	var pcs [32]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs[:])])
	var names, lines []string
	callers := 0 // counts the frames outside package fs
	for {
		f, more := frames.Next()
		file := path.Base(f.File)
		dir := path.Base(path.Dir(f.File))
		switch {
		case dir == "fs" && (file == "double.go" || file == "fault.go"), len(names) == 0 && dir == "crashtest":
		case dir == "crashtest", strings.HasSuffix(file, "_test.go"), callers == 2, !more:
			s := site{name: op.Kind.String() + " " + strings.Join(names, " < "), lines: strings.Join(lines, " < ")}
			s.id = s.name + " " + s.lines
			return s
		default:
			if dir != "fs" {
				callers++
			}
			names = append(names, path.Base(f.Function))
			lines = append(lines, fmt.Sprintf("%s:%d", file, f.Line))
		}
		if !more {
			return site{name: op.Kind.String(), id: op.Kind.String()}
		}
	}
}

// Flushes omits each flush of the cases in turn, identified by its location and caller, and requires the sweep to
// fail. The map unneeded lists the flushes that may be omitted, by name, each with a reason. An entry that matches
// no flush also fails the test. Names are as logged; several flushes with the same name in one function get the
// suffixes #1, #2 and so on.
func Flushes[S any](t testing.TB, cases []Case[S], unneeded map[string]string) {
	t.Helper()
	sites := map[string]site{}
	uses := map[string][]int{} // cases
	for i := range cases {
		for _, s := range flushesOf(t, &cases[i]) {
			sites[s.id] = s
			uses[s.id] = append(uses[s.id], i)
		}
	}
	alike, number := map[string]int{}, map[string]int{}
	for _, s := range sites {
		alike[s.name]++
	}
	used := map[string]bool{}
	missed := 0
	for _, id := range slices.Sorted(maps.Keys(sites)) {
		left := sites[id]
		name := left.name
		if alike[name] > 1 {
			number[left.name]++
			name += fmt.Sprintf(" #%d", number[left.name])
		}
		if why := unneeded[name]; why != "" {
			used[name] = true
			t.Logf("not needed: %s: %s", name, why)
			continue
		}
		where, err := without(t, cases, uses[id], &left)
		if err == nil {
			missed++
			t.Errorf("omitting %s (%s) causes no failure", name, left.lines)
			continue
		}
		what, _, _ := strings.Cut(strings.TrimSpace(err.Error()), "\n")
		t.Logf("needed: %s (%s)\n\t%s: %s", name, left.lines, where, what)
	}
	for name := range unneeded {
		if !used[name] {
			t.Errorf("no flush matches %q", name)
		}
	}
	t.Logf("TOTAL %d flushes by call site and caller: %d detected when omitted, %d undetected, %d unnecessary", len(sites), len(sites)-missed-len(used), missed, len(used))
}

// without sweeps the cases with one flush omitted, until a case detects the omission. It returns that case's name
// and failure.
func without[S any](t testing.TB, cases []Case[S], try []int, left *site) (string, error) {
	for _, i := range try {
		s := sweep[S]{t: t, c: &cases[i], left: left}
		if err := s.run(); err != nil {
			return cases[i].Name, err
		}
	}
	return "", nil
}

// flushesOf returns the flush sites of Do and of the following restart, with Do killed before, during and after
// each of its operations.
func flushesOf[S any](t testing.TB, c *Case[S]) (list []site) {
	seen := map[string]bool{}
	note := func(at int) func(op fs.Op) fs.Fault {
		return func(op fs.Op) fs.Fault {
			if op.Kind == fs.OpSync || op.Kind == fs.OpSyncDir {
				if s := here(op); !seen[s.id] {
					seen[s.id] = true
					list = append(list, s)
				}
			}
			if op.N == at {
				return fs.Crash
			}
			return fs.None
		}
	}
	for k, dead := 1, true; dead; k++ {
		d, known, err := c.begin(t)
		if err != nil {
			t.Fatal(err)
		}
		d.Fail(note(d.Ops() + k))
		known, _ = c.do(t, d, known)
		dead = d.Dead()
		for _, after := range []*fs.Double{d.Crash(fs.KeepAll), d.Crash(fs.KeepNone), d} {
			after.Restart()
			after.Fail(note(0))
			if _, err := c.recover(t, after, known); err != nil {
				t.Fatalf("%s: %v", c.Name, err)
			}
		}
	}
	return list
}
