package segments

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/internal/shared/bundle"
)

// Run is the files of one run.
type Run struct {
	Name  string
	Files []bundle.File
	// Recording selects the files, if nodes have recorded them. It is nil for traces.
	Recording *Selection
	// Dir is set if Files are all that one directory has.
	Dir string
	// Nodes and Clusters are the ids in a recording.
	Nodes    []int32
	Clusters []string

	position int // of its first file in the listing
}

// Found is the runs under some paths.
type Found struct {
	Runs []Run
	// Separate is set if two recordings contradict each other, or have the same node.
	Separate bool

	sources  []*source
	unread   []Omission // directories and archives
	archives []unpacked
	keep     bool // archives stay packed
}

// Find returns the runs in some files, directories, archives and pipes. "-" is standard input. Traces form a run for
// each directory, and one for those that are named as files. Unless unpack is set, an archive counts as unread, and
// the result need not be closed.
func Find(paths []string, unpack bool) (*Found, error) {
	f := &Found{keep: !unpack}
	for _, path := range paths {
		if err := f.addPath(path); err != nil {
			f.Close()
			return nil, err
		}
	}
	f.addTraces(f.addRecordings())
	slices.SortStableFunc(f.Runs, func(a, b Run) int { return cmp.Compare(a.position, b.position) })
	if err := f.addOmissions(); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// Close removes what was unpacked.
func (f *Found) Close() {
	for _, a := range f.archives {
		a.close()
	}
}

func (f *Found) addPath(path string) error {
	root := bundle.File{Path: path, Name: path, Arg: path, Named: true}
	before, unread := len(f.sources), len(f.unread)
	l := listing{deep: true}
	if info, err := os.Stat(path); !f.keep && (path == "-" || err == nil && info.Mode()&fs.ModeNamedPipe != 0) {
		l.files = f.unpack(root)
	} else if err := l.add(root, nil); err != nil {
		return err
	}
	f.unread = append(f.unread, l.unread...)
	if err := f.addFiles(l.files); err != nil {
		return err
	}
	promising := func(s *source) bool { return len(s.parts) > 0 || s.expected() }
	switch {
	case slices.ContainsFunc(f.sources[before:], promising):
		return nil
	case len(f.unread) > unread:
		return f.unread[unread].Err()
	}
	return fmt.Errorf("%s: no recording, and no file named node-*.ndjson or node-*.events", path)
}

// Err returns the omission as an error.
func (o Omission) Err() error { return errors.New(o.File + ": " + o.Why) }

func (f *Found) unpack(archive bundle.File) []bundle.File {
	u := unpack(archive)
	f.archives, f.unread = append(f.archives, u), append(f.unread, u.unread...)
	return u.files
}

func (f *Found) addFiles(files []bundle.File) error {
	for _, file := range files {
		s := &source{File: file, name: new(file.Name)}
		if info, err := os.Stat(file.Path); err == nil && !info.Mode().IsRegular() {
			s.problem = errors.New("not a regular file")
		} else {
			s.info = info
			s.problem = err
			if err == nil {
				s.identify()
			}
		}
		var err error
		if s.kind == recordingKind {
			err = s.index()
		}
		s.closeHandle()
		switch {
		case err != nil:
		case s.kind != archiveKind:
			f.sources = append(f.sources, s)
		case f.keep:
			f.unread = append(f.unread, Omission{File: file.Name, Why: "the archive was not unpacked", Unread: true})
		default:
			err = f.addFiles(f.unpack(file))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addRecordings adds the runs that nodes have recorded. It returns the homes that they have taken.
func (f *Found) addRecordings() (taken map[string]bool) {
	taken = map[string]bool{}
	for _, s := range f.sources {
		taken[s.home()] = taken[s.home()] || s.kind == recordingKind
	}
	// The trace of a node that runs an earlier release is part of a recording, unless a run.json describes it.
	candidates := slices.DeleteFunc(slices.Clone(f.sources), func(s *source) bool {
		return len(s.parts) == 0 || !taken[s.home()] && s.described()
	})
	isRecording := func(s *source) bool { return s.kind == recordingKind }
	if !slices.ContainsFunc(candidates, isRecording) {
		return nil
	}
	groups := slices.DeleteFunc(groupRuns(candidates), func(g *group) bool {
		return !slices.ContainsFunc(g.sources, func(s *source) bool { return taken[s.home()] })
	})
	runsAt := map[string]int{}
	for _, g := range groups {
		for home := range g.homes {
			runsAt[home]++
			taken[home] = true
		}
	}
	for i, g := range groups {
		f.Runs = append(f.Runs, f.runOf(g, runsAt))
		clashes := func(o *group) bool { return intersect(g.nodes, o.nodes) || g.contradicts(o) }
		f.Separate = f.Separate || slices.ContainsFunc(groups[:i], clashes)
	}
	for _, s := range f.sources { // a host whose copy has only begun
		hasTrace := func(o *source) bool { return o.kind == traceKind && o.home() == s.home() }
		if !taken[s.home()] && s.expected() && !s.described() && !slices.ContainsFunc(f.sources, hasTrace) {
			taken[s.home()] = true
		}
	}
	return taken
}

func (s *source) described() bool {
	_, err := os.Stat(filepath.Join(filepath.Dir(s.Path), "run.json"))
	return err == nil
}

// runOf selects whole directories where it can, because running nodes rename their files.
func (f *Found) runOf(g *group, runsAt map[string]int) Run {
	selected := &Selection{names: map[string]string{}, omitted: g.notes}
	run := Run{Recording: selected, Nodes: slices.Sorted(maps.Keys(g.nodes)), Clusters: g.clusterIDs(), position: len(f.sources)}
	var names []string
	slices.SortFunc(g.sources, func(a, b *source) int { return cmp.Compare(a.Name, b.Name) })
	for _, s := range g.sources {
		run.Files, run.position = append(run.Files, s.File), min(run.position, slices.Index(f.sources, s))
		path, name := s.Path, s.Name
		if !s.Named && runsAt[s.home()] == 1 {
			path, name = filepath.Dir(path), filepath.Dir(name)
		}
		if selected.names[path] == "" {
			selected.Paths, selected.names[path], names = append(selected.Paths, path), name, append(names, name)
		}
	}
	if only := selected.Paths[0]; len(names) == 1 && only != g.sources[0].Path {
		run.Dir = only
	}
	// A directory names the run only if it holds no other.
	run.Name = NameOf(names)
	for home, count := range runsAt {
		shared := count > 1 || !g.homes[home]
		if len(names) > 1 && shared && slices.Contains(slices.Collect(ancestors(home)), run.Name) {
			run.Name = andMore(names)
		}
	}
	return run
}

// NameOf names a run of several files or directories by their common directory, if they have one.
func NameOf(paths []string) string {
	if len(paths) == 1 {
		return paths[0]
	}
	dir := filepath.Dir(paths[0])
	if slices.ContainsFunc(paths, func(path string) bool { return filepath.Dir(path) != dir }) {
		return andMore(paths)
	}
	return dir
}

func andMore(paths []string) string { return fmt.Sprintf("%s and %d more", paths[0], len(paths)-1) }

// addTraces adds a run for each other home with files that should be traces. Their validator reports those that are not.
func (f *Found) addTraces(taken map[string]bool) {
	rest := slices.DeleteFunc(slices.Clone(f.sources), func(s *source) bool {
		return taken[s.home()] || !s.Named && !IsName(filepath.Base(s.Name))
	})
	homes, byHome := groupBy(rest, (*source).home)
	for _, home := range homes {
		first := byHome[home][0]
		run := Run{Name: home, Dir: filepath.Dir(first.Path), position: slices.Index(f.sources, first)}
		var names []string
		for _, s := range byHome[home] {
			if s.Named || !slices.Contains(names, s.Name) { // a directory may be listed twice
				run.Files, names = append(run.Files, s.File), append(names, s.Name)
			}
			s.kind, s.problem = traceKind, nil
		}
		if home == namedFiles {
			run.Name, run.Dir = NameOf(names), ""
		}
		f.Runs = append(f.Runs, run)
	}
}

// addOmissions gives each file that is left out to the runs nearest to it. It fails if the file is unread and those
// are runs of traces, whose result has no place for it.
func (f *Found) addOmissions() error {
	below := map[string][]int{} // the runs under each directory
	for i, run := range f.Runs {
		for _, file := range run.Files {
			for dir := range ancestors(file.Name) {
				below[dir] = slices.Compact(append(below[dir], i))
			}
		}
	}
	give := func(o Omission) (given bool) {
		for dir := range ancestors(o.File) {
			for _, i := range below[dir] {
				if r := f.Runs[i].Recording; r != nil {
					r.omitted, given = append(r.omitted, o), true
				}
			}
			if below[dir] != nil {
				break
			}
		}
		return given
	}
	for _, o := range f.unread {
		if !give(o) {
			return o.Err()
		}
	}
	recorded := map[string]bool{}
	for _, s := range f.sources {
		recorded[s.home()] = recorded[s.home()] || len(s.parts) > 0
	}
	for _, s := range f.sources {
		o, omitted := s.omission(!recorded[s.home()])
		if omitted && len(s.parts) == 0 && !give(o) && o.Unread && s.expected() {
			return o.Err()
		}
	}
	return nil
}

// ancestors yields a path, the directories that lead to it, and at last "", which stands for all paths.
func ancestors(path string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for yield(path) {
			if path == filepath.Dir(path) {
				yield("")
				return
			}
			path = filepath.Dir(path)
		}
	}
}
