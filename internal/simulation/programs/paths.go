package programs

// This file counts how often runs take the code paths that depend on sizes, so that a campaign can require each.

import (
	"slices"
	"sync"

	"github.com/quorate/quorate/internal/node/observe"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

func pathKey(p observe.Path) string { return "path: " + string(p) }

// ExpectedPaths returns the keys of [Result].Counts for the size-dependent paths of some programs.
func ExpectedPaths(names []string) (keys []string) {
	paths := observe.Paths
	if slices.Contains(names, "kraftd") {
		paths = slices.Concat(paths, observe.ControllerPaths)
	}
	if slices.ContainsFunc(names, func(name string) bool { return name != "kraftd" }) {
		paths = slices.Concat(paths, observe.EmbeddedPaths)
	}
	for _, p := range paths {
		keys = append(keys, pathKey(p))
	}
	return keys
}

// countPaths counts each run of a size-dependent path once the leader has changed after it. Only then does another node
// depend on its result.
func countPaths(c *simcluster.Cluster, program simcluster.Program) {
	var mu sync.Mutex // a path may run with or without the cluster's lock
	pending := map[observe.Path]int{}
	observe.OnPath = func(p observe.Path) {
		mu.Lock()
		defer mu.Unlock()
		pending[p]++
	}
	c.Go(func() {
		for last := -1; ; c.Sleep(c.Unit / 2) {
			leader := program.Leader()
			if leader < 0 || leader == last {
				continue
			}
			mu.Lock()
			for p, n := range pending {
				c.Counts[pathKey(p)] += n
			}
			clear(pending)
			mu.Unlock()
			last = leader
		}
	})
}
