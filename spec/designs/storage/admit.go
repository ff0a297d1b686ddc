package storage

// This file has the rules: what a node decides from its storage and its directory alone.

// decision is what a start does with a storage.
type decision uint8

const (
	refuse decision = iota
	resume
	fill
)

// rules holds the mistakes that a check can switch on. The zero value is the design.
type rules struct {
	unlabelledIsEmpty   bool
	noteVouches         bool
	noNote              bool
	newDirIsWhole       bool
	ignoresEmptiness    bool
	labelsAfterDir      bool
	beginsWithoutImport bool
	originNeverEnds     bool
	noOrigin            bool
	upgradeTrustsLabel  bool
	noteIsUnknownNumber bool
}

// labelOf returns the label of a storage, unless data have come or gone behind the node. A Restore does that too, and
// may bring the label with which the cluster began.
func (r rules) labelOf(s Storage, note Note) Label {
	mayDiffer := s.Data.index() > 0 || s.Label.Phase == Filling || note == noteFilling
	if mayDiffer || s.Label.Phase == phaseOf(s.Data) || r.ignoresEmptiness {
		return s.Label
	}
	return Label{}
}

// mayImport reports whether a storage can become the first state of a new cluster.
func mayImport(s Storage) bool { return s.Data.isEmpty() || s.Label.Phase != Filling }

// admit decides on a storage, and returns the origin that its labels keep from now on.
func (r rules) admit(s Storage, d Dir) (decision, Origin) {
	label, hasCommands := r.labelOf(s, d.Note), s.Data.index() > 0
	keepOrFill := fill // without a command, only the node that has written a label knows that the state is whole
	if hasCommands {
		keepOrFill = resume
	}
	switch {
	case r.noteVouches && d.Note == noteFilling && !hasCommands:
		return fill, Origin{}
	case label.Cluster == d.Cluster:
		if d.Note == noteWhole && label.Phase != Filling {
			return resume, label.Origin
		}
		return keepOrFill, label.Origin
	case s.Data.isEmpty(), r.unlabelledIsEmpty && label.Cluster == 0:
		return fill, Origin{}
	case d.Cluster == original && r.isOfOriginal(label, s.Data):
		return keepOrFill, Origin{}
	case !d.isRestoring():
		return refuse, Origin{}
	}

	origin := Origin{IsSet: !r.noOrigin, Index: uint8(s.Data.index()), Source: d.Source}
	switch {
	case label.Cluster == original, r.isOfOriginal(label, s.Data), d.IsSourceEarlier && hasCommands:
		return keepOrFill, origin
	case label.Origin.IsSet && label.Origin.Source == d.Source: // the caller refuses an index beyond that log
		return keepOrFill, label.Origin
	}
	return refuse, Origin{}
}

// isOfOriginal reports whether a restored cluster's storage has only commands that the original cluster has committed.
func (r rules) isOfOriginal(label Label, d Data) bool {
	return label.Origin.IsSet && (d.index() <= int(label.Origin.Index) || r.originNeverEnds)
}

// trustEarlier decides on the storage of a directory without a marked note, as far as 0.13 would. It reads no label,
// since 0.13 may have restored one into another cluster. The caller only declines to replace another cluster's data.
func trustEarlier(data Data, d Dir) decision {
	switch {
	case data.index() > 0, d.Note.Phase == phaseOf(data):
		return resume
	case data.isEmpty():
		return fill
	case d.Note.Phase == Empty, d.Note.Phase == None && d.Unfinished == Join:
		return refuse
	}
	return fill
}
