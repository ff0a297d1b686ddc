package storage

// This file has what a user may do to a stopped node, and which uses the manual promises to accept.

// Change is an action of the user.
type Change uint8

// The changes.
const (
	LoseStorage Change = iota
	LoseDir
	CopyPeers
	Save
	PutBack
	ImportAgain
	MountForeignImport
	MountForeignDatabase
	LoadInPlace
)

func (c Change) String() string {
	return [...]string{
		"LoseStorage", "LoseDir", "CopyPeers", "Save", "PutBack", "ImportAgain",
		"MountForeignImport", "MountForeignDatabase", "LoadInPlace",
	}[c]
}

// user holds the bounds of the user. Each flag allows an action that no rule can make safe.
type user struct {
	changes, downgrades int
	// loadsWhileFilling loads data into labelled storage, for a node whose Restore was interrupted.
	loadsWhileFilling bool
	// copiesTorn copies the storage of such a node, after that Restore has brought the sender's label.
	copiesTorn bool
	// swapsAtUpgrade replaces storage in the restart that upgrades its node.
	swapsAtUpgrade bool
}

func (u user) change(s *State, i uint8, c Change) bool {
	n := &s.Nodes[i]
	if n.Next != Down || int(s.Changes) == u.changes || !u.mayReplace(n) && c > LoseDir {
		return false
	}
	s.Changes++
	foreigners := Storage{Data{Base: SecondImport}, Label{Phase: WithData, Cluster: foreign}, History{By: foreign}}
	switch c {
	case LoseStorage:
		n.Storage = Storage{}
	case LoseDir:
		n.Dir = Dir{}
	case CopyPeers:
		if n.Storage = s.Nodes[1-i].Storage; !u.mayCopy(n.Storage) {
			return false
		}
	case Save:
		s.Saved = n.Storage
		return u.mayCopy(n.Storage)
	case PutBack:
		n.Storage = s.Saved
	case ImportAgain:
		n.Storage = Storage{Data: Data{Base: SecondImport}}
	case MountForeignImport:
		n.Storage = foreigners
	case MountForeignDatabase:
		foreigners.Data.Commands[0] = foreign
		n.Storage = foreigners
	case LoadInPlace:
		if !n.Storage.Data.isEmpty() {
			return false
		}
		n.Storage.Data.Base, n.Storage.History = SecondImport, History{}
	}
	isLoadedInPlace := n.Storage.History.By == 0 && n.Storage.Label.Cluster != 0
	isFilling := n.Storage.Label.Phase == Filling || n.Dir.Note == noteFilling
	return !isLoadedInPlace || !isFilling || u.loadsWhileFilling
}

// mayReplace is false for a node that is only as safe as 0.13.
func (u user) mayReplace(n *Node) bool {
	isUpgrading := n.Dir.Cluster != 0 && !n.Dir.Note.IsMarked
	return !n.IsEarlier && (!isUpgrading || u.swapsAtUpgrade)
}

func (u user) mayCopy(s Storage) bool {
	if s.History.ByEarlier && s.Label.Cluster != 0 && s.Label.Cluster != s.History.By { // 0.13 has restored that label
		return false
	}
	return s.Data.Base != Torn || s.Label.Phase == Filling || u.copiesTorn
}

// switchRelease upgrades or downgrades a node. The user downgrades only with the node's own storage.
func (u user) switchRelease(s *State, i uint8) bool {
	n := &s.Nodes[i]
	if !n.IsEarlier {
		isOwn := n.Storage.History.By == n.Dir.Cluster && s.Clusters[n.Dir.Cluster].HasBegun
		isTornCopy := n.Storage.Data.Base == Torn && n.Dir.Note == noteWhole
		if int(s.Downgrades) == u.downgrades || !isOwn || isTornCopy {
			return false
		}
		s.Downgrades++
	}
	n.IsEarlier = !n.IsEarlier
	return n.Next == Down
}

// refuse ends an Open. log is that of a restore's source.
func (y system) refuse(s *State, n *Node, how How, log Data) {
	if !n.IsEarlier && y.isCorrectUse(s, n, how, log) {
		s.HasRefusedCorrectUse = true
	}
	n.stop()
}

// isCorrectUse is the manual's promise. Apart from the exceptions for upgrades, it reads no label and no note.
func (y system) isCorrectUse(s *State, n *Node, how How, log Data) bool {
	data, h, id := n.Storage.Data, n.Storage.History, n.Dir.Cluster
	isCopyFromBeforeUpgrade := h.ByEarlier && n.Dir.Note.IsMarked
	hasOthersLabel := n.Storage.Label.Cluster != 0 && n.Storage.Label.Cluster != id
	isNotedWhole := data.index() > 0 || n.Dir.Note.Phase == WithData
	switch {
	case how == Restart && h.ByEarlier && hasOthersLabel && !data.isEmpty() && !isNotedWhole: // 0.13 was interrupted
		return false
	case how == Restart && !s.Clusters[id].HasBegun: // an interrupted creation is repeated with its storage
		return h.By == id && !isCopyFromBeforeUpgrade
	case data.isEmpty():
		return true
	case h.LostLabel:
		return false
	case how == Bootstrap && y.upgrades && n.Storage.Label.Phase == Filling: // 0.13 has left it in doubt
		return false
	case how == Bootstrap:
		isUnused := h.By == 0 || h.By != foreign && !s.Clusters[h.By].HasBegun
		return data.index() == 0 && data.Base != Torn && isUnused
	case how >= RestoreSurvivor:
		isRepeated := h.IsSurvivor && s.Clusters[h.By].Began == log
		isVouchedFor := !h.ByEarlier || data.index() > 0
		return (h.By == original || isRepeated) && data.isPrefixOf(log) && isVouchedFor
	}
	return how == Restart && h.By == id && !isCopyFromBeforeUpgrade
}
