package segments

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/traces/event"
)

// This file decides which recordings form a run: those with one cluster id. Nothing else could tell, since two tests with one id
// have the same bytes as a cluster that has lost its disks in between.

// namedFiles is the home of the files that are named as arguments.
const namedFiles = ""

func (s *source) home() string {
	if s.Named {
		return namedFiles
	}
	return s.dir()
}

func (s *source) dir() string { return filepath.Dir(s.Name) }

// byCluster divides files into runs. A directory stays whole, and has the first id in its files. Directories without an id belong
// to the only cluster, or else form a run of their own.
func byCluster(sources []*source) (runs [][]*source) {
	dirs, inDir := groupBy(sources, (*source).dir)
	if len(dirs) == 1 {
		return [][]*source{sources}
	}
	clusterOf, ids := map[string]string{}, map[string]bool{}
	for _, dir := range dirs {
		for _, s := range inDir[dir] {
			if id := s.firstCluster(); id != "" {
				clusterOf[dir], ids[id] = id, true
				break
			}
		}
	}
	if len(ids) <= 1 {
		return [][]*source{sources}
	}
	order, with := groupBy(sources, func(s *source) string { return clusterOf[s.dir()] })
	for _, id := range order {
		runs = append(runs, with[id])
	}
	return runs
}

// firstCluster returns the first cluster id with which a node starts in a file, or which it learns there.
func (s *source) firstCluster() (id string) {
	if s.kind != recordingKind {
		return ""
	}
	s.handle, _ = os.Open(s.Path) // if a node has renamed the file, its parts yield nothing
	defer s.closeHandle()
	var c cursor
	defer c.close()
	for i := 0; i < len(s.parts) && id == ""; i++ {
		c.each(s.parts[i], func(e *event.Entry) bool {
			if id = e.Cluster; e.Replica != nil {
				id = e.Replica.Cluster
			}
			return id == ""
		})
	}
	return id
}

// nodesOf returns the nodes of a run. If one has recordings in two directories, as repeated tests do, doubt says so.
func nodesOf(sources []*source) (nodes []int32, doubt string) {
	dirOf := map[int32]string{}
	for _, s := range sources {
		for _, p := range s.parts {
			if dir, isKnown := dirOf[p.node]; !isKnown {
				dirOf[p.node] = s.dir()
			} else if dir != s.dir() && doubt == "" {
				doubt = fmt.Sprintf("node %d has recordings in both %s and %s", p.node, dir, s.dir())
			}
		}
	}
	return slices.Sorted(maps.Keys(dirOf)), doubt
}

// groupBy returns the sources with each key, and the keys in the order of their first use.
func groupBy(sources []*source, key func(*source) string) (keys []string, with map[string][]*source) {
	with = map[string][]*source{}
	for _, s := range sources {
		k := key(s)
		if with[k] == nil {
			keys = append(keys, k)
		}
		with[k] = append(with[k], s)
	}
	return keys, with
}
