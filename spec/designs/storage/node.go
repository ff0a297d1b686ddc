package storage

// This file has the steps of a node.

// system holds the constants of a model.
type system struct {
	rules
	ids, commands int
	// upgrades is set if the nodes begin with 0.13.
	upgrades bool
	// mixesSurvivors lets the user restore one survivor's directory with the storage of another, whose log differs.
	mixesSurvivors bool
}

// isMixed reports whether a restore has such storage. Both are of the original cluster, so no label tells them apart.
func (y system) isMixed(st Storage, d Dir, log Data) bool {
	isOriginals := st.Label.Cluster == original || st.Label.Origin.IsSet && st.Data.index() <= int(st.Label.Origin.Index)
	isOtherLog := d.Source.HasTail && st.Data.index() == log.index() && !st.Data.isPrefixOf(log)
	return isOriginals && isOtherLog && !y.mixesSurvivors
}

// setLabel labels a node's storage for a cluster.
func (n *Node) setLabel(id ClusterID, phase Phase) {
	n.Storage.Label = Label{phase, id, n.Origin}
	n.take(id)
}

// take records that a cluster uses the node's storage.
func (n *Node) take(id ClusterID) {
	n.Storage.History = History{By: id, ByEarlier: n.IsEarlier, IsSurvivor: n.Origin.IsSet || n.wasOriginals(id)}
}

func (n *Node) wasOriginals(id ClusterID) bool {
	h := n.Storage.History
	isTakenOver := h.By == original && id != original && n.Dir.isRestoring() && !n.Storage.Data.isEmpty()
	return !n.IsEarlier && (isTakenOver || h.By == id && h.IsSurvivor)
}

// sourceLog returns the log that a restore would copy now.
func sourceLog(s *State, how How) (log Data, ok bool) {
	log = s.Clusters[original].All
	if how == RestoreSurvivorWithTail {
		if log.index() == len(log.Commands) {
			return log, false
		}
		log.Commands[log.index()] = uncommitted
	}
	return log, s.Clusters[original].HasBegun
}

// planDir returns the directory that an Open would create, and the log of a restore.
func (y system) planDir(s *State, i uint8, how How) (d Dir, log Data, ok bool) {
	if how == Join {
		other := s.Nodes[1-i]
		return Dir{Cluster: other.Dir.Cluster, Unfinished: Join}, log, other.Next == Serving
	}
	d = Dir{Cluster: s.LastID + 1}
	if ok = int(s.LastID) < y.ids; how == Bootstrap || !ok {
		return d, log, ok
	}
	log, ok = sourceLog(s, how)
	d.Unfinished, d.Source = how, Position{uint8(log.index()), how == RestoreSurvivorWithTail}
	d.IsSourceEarlier = how != RestoreBackup && s.Nodes[i].Storage.History == History{By: original, ByEarlier: true}
	return d, log, ok
}

// openNew is an Open with a new directory, up to its first write.
func (y system) openNew(s *State, i uint8, how How) bool {
	n := &s.Nodes[i]
	if n.Next != Down || n.Dir.Cluster != 0 || s.Nodes[1-i].isBusy() {
		return false
	}
	d, log, ok := y.planDir(s, i, how)
	data := n.Storage.Data
	isErasedByEarlier := n.IsEarlier && how != Bootstrap && data.index() == 0 && !data.isEmpty()
	if !ok || isErasedByEarlier || y.isMixed(n.Storage, d, log) {
		return false
	}
	if !y.admitsNew(n, d, how, log) {
		y.refuse(s, n, how, log)
		return true
	}
	if how != Join {
		s.LastID++
	}
	if d.isRestoring() {
		s.Clusters[d.Cluster] = Cluster{HasBegun: true, IsRestored: true, Began: log, All: log}
	}
	n.Planned, n.Next = d, WriteDir
	if how == Bootstrap && !n.IsEarlier && !y.labelsAfterDir {
		n.Next = LabelImport
	}
	return true
}

func (y system) admitsNew(n *Node, d Dir, how How, log Data) bool {
	data := n.Storage.Data
	switch {
	case data.index() > 0 && (how < RestoreSurvivor || data.index() > log.index()):
		return false
	case n.IsEarlier: // its user passes only the right machine
		return data.index() == 0 || data.isPrefixOf(log)
	case how == Bootstrap:
		return mayImport(n.Storage)
	}
	decided, _ := y.admit(n.Storage, d)
	return decided != refuse
}

// openAgain is an Open with the node's directory.
func (y system) openAgain(s *State, i uint8) bool {
	n := &s.Nodes[i]
	if n.Next != Down || n.Dir.Cluster == 0 || s.Nodes[1-i].isBusy() {
		return false
	}
	n.Next = Admit
	if !n.IsEarlier && !n.Dir.Note.IsMarked {
		n.Next = LabelEarlier
	}
	return !y.isMixed(n.Storage, n.Dir, s.Clusters[n.Dir.Cluster].Began)
}

// step takes a node's next step.
func (y system) step(s *State, i uint8) bool {
	n := &s.Nodes[i]
	id, data := n.Dir.Cluster, n.Storage.Data
	switch n.Next {
	case LabelImport:
		n.setLabel(n.Planned.Cluster, phaseOf(data))
		n.Next = WriteDir
	case WriteDir:
		y.writeDir(n)
	case LabelEarlier:
		y.labelEarlier(s, n)
	case MarkNote:
		n.Dir.Note, n.Next = noteWhole, Admit
		if n.Storage.Label.Phase == Filling {
			n.Dir.Note = noteDue
		}
	case Admit:
		y.decide(s, n)
	case Relabel:
		n.setLabel(id, phaseOf(data))
		n.Next = MarkNote
	case LogFirstState:
		s.Clusters[id], n.Next = Cluster{HasBegun: true, Began: data, All: data}, LabelWhole
	case LabelFilling:
		if !n.IsEarlier {
			n.setLabel(id, Filling)
		}
		n.Next = NoteFilling
	case NoteFilling:
		y.noteFilling(n)
	case LabelWhole:
		if !n.IsEarlier {
			n.setLabel(id, phaseOf(data))
		} else {
			n.take(id)
		}
		n.Next = NoteWhole
	case NoteWhole:
		n.noteWhole()
	case Ready:
		n.Dir.Unfinished, n.Dir.Source, n.Dir.IsSourceEarlier, n.Next = Restart, Position{}, false, Serving
		if n.IsEarlier {
			n.take(id)
		}
	case Serving:
		return n.serve(s.Clusters[id].All)
	default:
		return false
	}
	return true
}

func (y system) writeDir(n *Node) {
	n.Dir, n.Planned, n.Next = n.Planned, Dir{}, Admit
	isFounder := n.Dir.Unfinished == Restart
	switch {
	case n.IsEarlier:
	case isFounder || y.newDirIsWhole:
		n.Dir.Note = noteWhole
	default:
		n.Dir.Note = noteDue
	}
	if isFounder {
		n.take(n.Dir.Cluster)
		if y.labelsAfterDir {
			n.Next = Relabel
		}
	}
}

func (y system) labelEarlier(s *State, n *Node) {
	n.Next = MarkNote
	label := n.Storage.Label
	isOthers := label.Cluster != 0 && label.Cluster != n.Dir.Cluster && !(n.Dir.Cluster == original && label.Origin.IsSet)
	switch decided := trustEarlier(n.Storage.Data, n.Dir); {
	case y.upgradeTrustsLabel && n.Storage.Label.Cluster != 0:
	case decided == resume:
		n.setLabel(n.Dir.Cluster, phaseOf(n.Storage.Data))
	case decided == fill && (!isOthers || n.Storage.Data.isEmpty()):
		n.setLabel(n.Dir.Cluster, Filling)
	default:
		y.refuse(s, n, Restart, Data{})
	}
}

// decide chooses the steps of a start, once the directory exists.
func (y system) decide(s *State, n *Node) {
	cluster, st := s.Clusters[n.Dir.Cluster], n.Storage
	var decided decision
	if n.IsEarlier {
		decided = trustEarlier(st.Data, y.asEarlierReads(n.Dir))
	} else {
		decided, n.Origin = y.admit(st, n.Dir)
	}
	isLabelled := n.IsEarlier || y.labelOf(st, n.Dir.Note).Cluster == n.Dir.Cluster
	isAhead := st.Data.index() > cluster.All.index()
	switch {
	case decided == refuse, isAhead:
		y.refuse(s, n, Restart, Data{})
	case !cluster.HasBegun && !isLabelled && !y.beginsWithoutImport: // the import has this label, and may return
		y.refuse(s, n, Restart, Data{})
	case !cluster.HasBegun:
		n.Next = LogFirstState
	case decided == fill:
		n.Next = LabelFilling
	case !n.IsEarlier && (!isLabelled || n.Dir.Note != noteWhole):
		n.Next = Relabel
	default:
		n.Next = Ready
	}
}

// asEarlierReads returns a directory as 0.13 understands it. A number that it does not know only means doubt.
func (y system) asEarlierReads(d Dir) Dir {
	if y.noteIsUnknownNumber && d.Note.IsMarked {
		d.Note.Phase = Filling
	}
	return d
}

func (y system) noteFilling(n *Node) {
	switch phase := y.asEarlierReads(n.Dir).Note.Phase; {
	case n.IsEarlier && (phase == Empty || phase == WithData):
		n.Dir.Note = Note{Phase: Filling}
	case !n.IsEarlier && !y.noNote:
		n.Dir.Note = noteFilling
	}
	if n.Dir.Unfinished == Join {
		n.Dir.Unfinished = Restart
	}
	n.Next = Restoring
}

func (n *Node) noteWhole() {
	switch data := n.Storage.Data; {
	case !n.IsEarlier:
		n.Dir.Note = noteWhole
	case data.index() == 0:
		n.Dir.Note = Note{Phase: phaseOf(data)}
	}
	n.Next = Ready
}

// serve executes the next command. After a command, 0.13 deletes the note.
func (n *Node) serve(all Data) bool {
	switch index := n.Storage.Data.index(); {
	case n.IsEarlier && index > 0 && n.Dir.Note != Note{}:
		n.Dir.Note = Note{}
	case index < all.index():
		n.Storage.Data.Commands[index] = all.Commands[index]
	default:
		return false
	}
	return true
}

// Outcome is the state that a Restore leaves.
type Outcome uint8

// The outcomes.
const (
	LatestState Outcome = iota // from the leader
	FirstState                 // from the node's own files
	Crash
)

// LabelLeft is the label that a Restore leaves. The sender's label may have any phase, and be that of the cluster from
// which this one was restored.
type LabelLeft uint8

// The labels.
const (
	OwnLabel LabelLeft = iota
	NoLabel
	SendersLabel
	OriginalsLabel
)

// restore is the machine's Restore.
func restore(s *State, n *Node, outcome Outcome, left LabelLeft) bool {
	id := n.Dir.Cluster
	cluster := s.Clusters[id]
	data := [...]Data{cluster.All, cluster.All.upTo(0), {Base: Torn}}[outcome]
	isOriginals := cluster.IsRestored && (outcome == Crash || data.isPrefixOf(s.Clusters[original].All))
	if n.Next != Restoring || left == OriginalsLabel && !isOriginals {
		return false
	}
	switch first := phaseOf(cluster.All.upTo(0)); left {
	case NoLabel:
		n.Storage.Label = Label{}
	case SendersLabel:
		n.Storage.Label = Label{first, id, n.Origin}
	case OriginalsLabel:
		n.Storage.Label = Label{Phase: first, Cluster: original}
	}
	n.Storage.Data, n.Next = data, LabelWhole
	n.take(id)
	if n.Storage.Label.Cluster != id {
		n.Storage.History.LostLabel, n.Storage.History.IsSurvivor = true, false
	}
	if outcome == Crash {
		n.stop()
	}
	return true
}
