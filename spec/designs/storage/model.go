package storage

import "github.com/quorate/quorate/checker/model"

// Build returns the model for some constants.
func Build(c *model.Config) *model.Model[State] {
	y := system{
		rules: mistakes(c), ids: c.Int("ids", 2), commands: c.Int("commands", 1),
		upgrades:       c.Int("upgrades", 0) == 1,
		mixesSurvivors: c.Int("mixesSurvivors", 0) == 1,
	}
	u := user{
		changes: c.Int("changes", 1), downgrades: c.Int("downgrades", 0),
		loadsWhileFilling: c.Int("loadsWhileFilling", 0) == 1,
		copiesTorn:        c.Int("copiesTorn", 0) == 1,
		swapsAtUpgrade:    c.Int("swapsAtUpgrade", 0) == 1,
	}
	var empty State
	empty.Nodes[0].IsEarlier, empty.Nodes[1].IsEarlier = y.upgrades, y.upgrades
	loaded := empty
	loaded.Nodes[0].Storage.Data.Base = FirstImport

	m := model.New("storage", empty, loaded)
	addNodes(m, y)
	nodes := model.Range[uint8](2)
	if u.changes > 0 {
		model.Action(m, "User", model.Pairs(nodes, model.Range[Change](int(LoadInPlace)+1)),
			func(s *State, arg model.Pair[uint8, Change]) bool { return u.change(s, arg.A, arg.B) })
	}
	if y.upgrades || u.downgrades > 0 {
		model.Action(m, "SwitchRelease", nodes, u.switchRelease)
	}

	m.Invariant("AllEqual", allEqual)
	m.Invariant("NothingErased", nothingErased)
	if c.Int("onlyHarm", 0) == 0 { // a needless refusal may hide a longer run that does harm
		m.Invariant("NoCorrectUseRefused", func(s *State) bool { return !s.HasRefusedCorrectUse })
	}
	m.Reachable("BothServeAnImport", func(s *State) bool {
		a, b := s.Nodes[0], s.Nodes[1]
		isOneCluster := a.Next == Serving && b.Next == Serving && a.Dir.Cluster == b.Dir.Cluster
		return isOneCluster && b.Storage.Data.Base == FirstImport && b.Storage.Data.index() == y.commands
	})
	return m
}

func mistakes(c *model.Config) rules {
	const equal, erased, refused = "AllEqual", "NothingErased", "NoCorrectUseRefused"
	return rules{
		unlabelledIsEmpty:   c.Bug("unlabelled-is-empty", "storage without a label counts as empty", erased),
		noteVouches:         c.Bug("note-vouches", "a note of a Restore allows replacing any storage", erased),
		noNote:              c.Bug("no-note", "only the label says that a Restore has begun", equal),
		newDirIsWhole:       c.Bug("new-dir-is-whole", "a joiner's first note does not doubt the storage", equal),
		ignoresEmptiness:    c.Bug("ignores-emptiness", "a label counts although data were loaded since", equal),
		labelsAfterDir:      c.Bug("labels-after-dir", "a founder writes its directory before the label", refused),
		beginsWithoutImport: c.Bug("begins-without-import", "a creation continues with empty storage", erased),
		originNeverEnds:     c.Bug("origin-never-ends", "a survivor stays the original cluster's for ever", equal),
		noOrigin:            c.Bug("no-origin", "a survivor's label forgets the original cluster", refused),
		upgradeTrustsLabel:  c.Bug("upgrade-trusts-label", "an upgrade believes a label that 0.13 has restored", equal),
		noteIsUnknownNumber: c.Bug("note-is-unknown-number", "0.13 does not rewrite the note before a Restore", equal),
	}
}

func addNodes(m *model.Model[State], y system) {
	nodes := model.Range[uint8](2)
	ways := []How{Bootstrap, Join, RestoreBackup, RestoreSurvivor, RestoreSurvivorWithTail}
	model.Action(m, "OpenNew", model.Pairs(nodes, ways),
		func(s *State, arg model.Pair[uint8, How]) bool { return y.openNew(s, arg.A, arg.B) })
	model.Action(m, "OpenAgain", nodes, y.openAgain)
	model.Action(m, "Step", nodes, y.step)
	labels := []LabelLeft{OwnLabel, NoLabel, SendersLabel, OriginalsLabel}
	model.Action(m, "Restore", model.Pairs([]Outcome{LatestState, FirstState, Crash}, labels),
		func(s *State, arg model.Pair[Outcome, LabelLeft]) bool { // at most one node is restoring
			return restore(s, &s.Nodes[0], arg.A, arg.B) || restore(s, &s.Nodes[1], arg.A, arg.B)
		})
	model.Action(m, "FallBehind", nodes, func(s *State, i uint8) bool { // the leader sends its state
		n := &s.Nodes[i]
		isBehind := n.Next == Serving && n.Storage.Data.index() < s.Clusters[n.Dir.Cluster].All.index()
		n.Next = LabelFilling
		return isBehind && !s.Nodes[1-i].isBusy()
	})
	model.Action(m, "Commit", nodes, func(s *State, i uint8) bool {
		n := &s.Nodes[i]
		all := &s.Clusters[n.Dir.Cluster].All
		if n.Next != Serving || all.index() >= y.commands {
			return false
		}
		all.Commands[all.index()] = n.Dir.Cluster
		return true
	})
	model.Action(m, "Crash", nodes, func(s *State, i uint8) bool {
		wasUp := s.Nodes[i].Next != Down
		s.Nodes[i].stop()
		return wasUp
	})
}

// allEqual holds if each serving node has a state of its cluster.
func allEqual(s *State) bool {
	for _, n := range s.Nodes {
		if n.Next == Serving && !n.Storage.Data.isPrefixOf(s.Clusters[n.Dir.Cluster].All) {
			return false
		}
	}
	return true
}

// nothingErased holds if no Restore runs on data that the cluster lacks.
func nothingErased(s *State) bool {
	for _, n := range s.Nodes {
		d := n.Storage.Data
		isWorthless := d.isEmpty() || d.Base == Torn
		if n.Next == Restoring && !isWorthless && !d.isPrefixOf(s.Clusters[n.Dir.Cluster].All) {
			return false
		}
	}
	return true
}
