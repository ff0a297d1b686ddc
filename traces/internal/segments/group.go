package segments

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// This file decides which files form a run. Ids do not tell: tests reuse them, and a cluster may be recorded twice.
//
// A directory with one unbroken sequence of files for each node stays together. Beyond that, files are joined if they
// continue or repeat each other, or have exchanged a message. The nearest in the tree are joined first, and none that
// contradict each other. The remaining groups are joined if one adds to another: other nodes of the same cluster
// at the same time, the same disks at a later time, new disks of some nodes, or a node that the other's files name but lack.

// group is some files of one run.
type group struct {
	sources  []*source
	home     string // the directory of the first
	homes    map[string]bool
	nodes    map[int32]bool
	clusters map[string]bool
	parts    map[place]*part // the longest copy of each segment
	facts    *facts          // nil until they are needed
	joined   *group          // the group that it has become part of, or nil
	notes    []Omission
}

// namedFiles is the home of the files that are named as arguments.
const namedFiles = ""

func (s *source) home() string {
	if s.Named {
		return namedFiles
	}
	return filepath.Dir(s.Name)
}

func newGroup(sources ...*source) *group {
	g := &group{
		sources: sources, home: filepath.Dir(sources[0].Name), homes: map[string]bool{sources[0].home(): true},
		nodes: map[int32]bool{}, clusters: map[string]bool{}, parts: map[place]*part{},
	}
	for _, s := range sources {
		for _, p := range s.parts {
			g.addPart(p)
		}
		release := s.borrow()
		if r := s.firstReplica(); r != nil && r.Cluster != "" {
			g.clusters[r.Cluster] = true
		}
		release()
	}
	return g
}

func (g *group) addPart(p *part) {
	g.nodes[p.node] = true
	if old := g.parts[p.place]; p.header != nil && (old == nil || old.size() < p.size()) {
		g.parts[p.place] = p
	}
}

func (g *group) root() *group {
	for g.joined != nil {
		g = g.joined
	}
	return g
}

func (g *group) known() *facts {
	if g.facts == nil {
		g.facts = newFacts()
		for _, s := range g.sources {
			g.facts.read(s)
		}
	}
	return g.facts
}

func (g *group) join(o *group) {
	g.known().add(o.known())
	g.sources, o.joined = append(g.sources, o.sources...), g
	maps.Copy(g.homes, o.homes)
	maps.Copy(g.nodes, o.nodes)
	maps.Copy(g.clusters, o.clusters)
	for _, p := range o.parts {
		g.addPart(p)
	}
}

// mayShareCluster reports whether the cluster ids are equal, as far as they are known.
func (g *group) mayShareCluster(o *group) bool {
	return len(g.clusters) == 0 || len(o.clusters) == 0 || intersect(g.clusters, o.clusters)
}

// clusterIDs returns the cluster ids of a group, sorted. A node may learn its id after its start, which only the facts
// show. Those have been read if any other group may have the same id.
func (g *group) clusterIDs() []string {
	ids := maps.Clone(g.clusters)
	if g.facts != nil {
		maps.Copy(ids, g.facts.clusters)
	}
	return slices.Sorted(maps.Keys(ids))
}

// contradicts reports whether two groups cannot be one run.
func (g *group) contradicts(o *group) bool {
	if !g.mayShareCluster(o) {
		return true
	}
	same, different := g.known().compare(o.known())
	return different > same || g.facts.rewrites(o.facts) || !intersect(g.homes, o.homes) && g.conflict(o) != nil
}

// conflict returns a part of o that has other entries than its copy in g, or nil.
func (g *group) conflict(o *group) *part {
	for at, other := range o.parts {
		if mine := g.parts[at]; mine != nil && !agree(mine, other) {
			return other
		}
	}
	return nil
}

func agree(a, b *part) bool {
	defer a.source.borrow()()
	defer b.source.borrow()()
	if a.size() > b.size() {
		a, b = b, a
	}
	return a.begins(b)
}

// numbered is a file as its node wrote it.
type numbered struct {
	node int32
	file int64
}

// unbroken reports whether each node's files follow each other.
func unbroken(sources []*source) bool {
	first := map[numbered]*part{}
	for _, s := range sources {
		for i, p := range s.parts {
			at := numbered{p.node, p.file}
			if i > 0 && at == (numbered{s.parts[i-1].node, s.parts[i-1].file}) {
				continue
			}
			if first[at] != nil && first[at].process != p.process {
				return false
			}
			first[at] = p
		}
	}
	beginnings := map[int32]int{}
	for _, p := range first {
		if p.header != nil && first[numbered{p.node, p.header.Previous}] == nil {
			beginnings[p.node]++
		}
	}
	return !slices.ContainsFunc(slices.Collect(maps.Values(beginnings)), func(n int) bool { return n > 1 })
}

// pair is two groups that may belong together.
type pair [2]*group

// nearness is the number of directories that lead to both.
func (p pair) nearness() (n int) {
	a, b := strings.Split(p[0].home, string(filepath.Separator)), strings.Split(p[1].home, string(filepath.Separator))
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// joinAll joins the pairs that still pass a test after the joins before them, the nearest first.
func joinAll(pairs []pair, test func(a, b *group) bool) {
	slices.SortStableFunc(pairs, func(a, b pair) int { return cmp.Compare(b.nearness(), a.nearness()) })
	for _, p := range pairs {
		if a, b := p[0].root(), p[1].root(); a != b && a.mayShareCluster(b) && test(a, b) {
			a.join(b)
		}
	}
}

// pairsOf returns the pairs of groups that may be of one cluster and pass a test.
func pairsOf(groups []*group, test func(a, b *group) bool) (pairs []pair) {
	for i, a := range groups {
		for _, b := range groups[i+1:] {
			if a.joined == nil && b.joined == nil && a.mayShareCluster(b) && test(a, b) {
				pairs = append(pairs, pair{a, b})
			}
		}
	}
	return pairs
}

// linked reports whether two groups continue or repeat each other, or have exchanged a message.
func linked(a, b *group) bool {
	if intersect(a.nodes, b.nodes) {
		for _, p := range a.parts {
			for _, q := range b.parts {
				follows := p.header.Previous == q.file || q.header.Previous == p.file
				if p.node == q.node && (p.process == q.process || follows) {
					return true
				}
			}
		}
	}
	others := b.known().messages
	for conn, mine := range a.known().messages {
		if other, ok := others[conn]; ok && mine.overlaps(other) {
			return true
		}
	}
	return false
}

// complement reports whether two groups that are not linked belong together anyway.
func complement(a, b *group) bool {
	together := intersect(a.homes, b.homes)
	overlap := intersect(a.nodes, b.nodes)
	if overlap && !together {
		return false
	}
	same, _ := a.known().compare(b.known())
	if overlap { // files are missing in between
		return same > 0 || intersect(a.facts.disks, b.facts.disks) || len(a.facts.disks) == 0 || len(b.facts.disks) == 0
	}
	return together || same > 0 || a.facts.time.overlaps(b.facts.time)
}

// replacesDisks reports whether two groups are one cluster before and after some of its nodes got new disks. Such a node may
// begin a new recording, and counts its starts from 1 again. Checking the groups separately would hide what the disks have lost.
func replacesDisks(a, b *group) bool {
	if !intersect(a.nodes, b.nodes) || !intersect(a.clusters, b.clusters) {
		return false
	}
	replaced := a.known().replaced(b.known())
	same, different := a.facts.compareExcept(b.facts, replaced)
	if len(replaced) == 0 || different > 0 || a.facts.rewrites(b.facts) || a.conflict(b) != nil {
		return false
	}
	// Without a node that has kept its disk, they may be two tests with one cluster id.
	keptInA, keptInB := a.keepsDisk(b, replaced), b.keepsDisk(a, replaced)
	together := intersect(a.homes, b.homes)
	return same > 0 || keptInA && keptInB || together && (keptInA || keptInB)
}

// completes reports whether one group has a node that the other lacks. They may contradict each other: a node that has
// lost its disk, or returned to a copy of it, may have lost its recording too. Only the other nodes' files then show what it knew.
func completes(a, b *group) bool {
	if !a.lacksNodeOf(b) && !b.lacksNodeOf(a) {
		return false
	}
	if !intersect(a.nodes, b.nodes) {
		return true
	}
	// A node is in both. Unless its two recordings lie side by side, they are more likely to be of two tests.
	return intersect(a.homes, b.homes) && recordsAgain(a, b)
}

// recordsAgain reports whether two groups have one cluster id, and neither is an edited copy of the other.
func recordsAgain(a, b *group) bool {
	isCopy := a.known().rewrites(b.known()) || a.conflict(b) != nil
	return intersect(a.facts.clusters, b.facts.clusters) && !isCopy
}

// mayComplete reports whether two groups with a common node may be one run whose old recordings were moved aside: each has a
// voter that the other lacks, or one has, and their directories are nested.
func mayComplete(a, b *group) bool {
	aLacks, bLacks := a.lacksNodeOf(b), b.lacksNodeOf(a)
	isNested := a.liesIn(b) || b.liesIn(a)
	return (aLacks && bLacks || (aLacks || bLacks) && isNested) && recordsAgain(a, b)
}

// liesIn reports whether a directory of g is below one of o.
func (g *group) liesIn(o *group) bool {
	for home := range g.homes {
		for dir := range ancestors(home) {
			if dir != home && dir != namedFiles && o.homes[dir] {
				return true
			}
		}
	}
	return false
}

// lacksNodeOf reports whether o has the recording of a voter of g, and g has none.
func (g *group) lacksNodeOf(o *group) bool {
	voters := g.known().voters
	for node := range o.nodes {
		if voters[node] && !g.nodes[node] {
			return true
		}
	}
	return false
}

// keepsDisk reports whether g has a disk that may have existed while o ran.
func (g *group) keepsDisk(o *group, replaced map[int32]bool) bool {
	for node := range g.nodes {
		at, isFormatted := g.facts.formatted[node]
		isLater := isFormatted && at.first > o.facts.time.last
		if !replaced[node] && !isLater {
			return true
		}
	}
	return false
}

// groupRuns returns the runs in some files.
func groupRuns(sources []*source) []*group {
	var groups []*group
	homes, byHome := groupBy(sources, (*source).home)
	for _, home := range homes {
		if unbroken(byHome[home]) {
			groups = append(groups, newGroup(byHome[home]...))
			continue
		}
		for _, s := range byHome[home] {
			groups = append(groups, newGroup(s))
		}
	}
	links := pairsOf(groups, linked)
	joinAll(links, func(a, b *group) bool { return !a.contradicts(b) })
	joinAll(pairsOf(groups, complement), func(a, b *group) bool { return complement(a, b) && !a.contradicts(b) })
	joinAll(pairsOf(groups, resumesInPlace), resumesInPlace)
	joinAll(pairsOf(groups, replacesDisks), replacesDisks)
	joinAll(pairsOf(groups, completes), completes)
	for _, p := range links {
		p[0].root().noteVariant(p[1].root())
		p[1].root().noteVariant(p[0].root())
	}
	withholdVerdicts(pairsOf(groups, undecidable), "it has other nodes at the same offsets, but no time or process in common with this run")
	withholdVerdicts(pairsOf(groups, mayComplete), "it may be this cluster before or after some nodes began new recordings")
	withholdVerdicts(pairsOf(groups, mayHaveGoneBack), "it was recorded on the same disks, which may have gone back to older copies in between")
	return slices.DeleteFunc(groups, func(g *group) bool { return g.joined != nil })
}

// withholdVerdicts lists each group of a pair as left out of the other.
func withholdVerdicts(pairs []pair, doubt string) {
	for _, p := range pairs {
		for i, g := range p {
			why := doubt + ": check them separately, or name their files to compare them"
			g.notes = append(g.notes, Omission{File: p[1-i].home, Why: why, Unread: true})
		}
	}
}

// undecidable reports whether two groups with different voters may be one cluster, and have something to compare.
func undecidable(a, b *group) bool {
	return !intersect(a.nodes, b.nodes) && a.known().log.overlaps(b.known().log) && !a.contradicts(b)
}

// noteVariant withholds the verdict of a group that is cut off from other nodes of its run, because their group has a
// different copy of one of its files.
func (g *group) noteVariant(o *group) {
	lacksNodes := slices.ContainsFunc(slices.Collect(maps.Keys(o.nodes)), func(id int32) bool { return !g.nodes[id] })
	if g == o || !lacksNodes {
		return
	}
	if p := g.conflict(o); p != nil {
		why := "it has the same place in the recording as " + g.parts[p.place].source.Name + ", but other entries"
		g.notes = append(g.notes, Omission{File: p.source.Name, Why: why, Unread: true})
	}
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
