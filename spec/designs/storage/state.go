package storage

// ClusterID is 0 for none. The clusters of a run are numbered in the order of their creation.
type ClusterID uint8

const (
	// original is the cluster that every restore begins from.
	original ClusterID = 1
	// foreign is the cluster of another service.
	foreign ClusterID = 4
	// uncommitted names a command in a survivor's log that its cluster has not committed.
	uncommitted ClusterID = 5
)

// Base is the content of a storage before its first command.
type Base uint8

// The contents.
const (
	Nothing Base = iota
	FirstImport
	SecondImport
	Torn // by an interrupted Restore
)

// Data is a state. Each command is named by the cluster that has committed it, so that forks differ.
type Data struct {
	Base     Base
	Commands [2]ClusterID
}

func (d Data) index() (n int) {
	for n < len(d.Commands) && d.Commands[n] != 0 {
		n++
	}
	return n
}

func (d Data) isEmpty() bool { return d == Data{} }

func (d Data) upTo(index int) Data {
	clear(d.Commands[index:])
	return d
}

func (d Data) isPrefixOf(all Data) bool { return d == all.upTo(d.index()) }

// Phase is a part of a label, and the content of a note.
type Phase uint8

// The phases.
const (
	None Phase = iota
	Filling
	Empty
	WithData
	Due // only in a note: the node has no state yet
)

func phaseOf(d Data) Phase {
	if d.isEmpty() {
		return Empty
	}
	return WithData
}

// Position identifies the log of a restore's source.
type Position struct {
	End     uint8
	HasTail bool // which stands for another survivor's directory
}

// Origin is the part of a label that a survivor keeps of the original cluster.
type Origin struct {
	IsSet  bool
	Index  uint8
	Source Position
}

// Label is what a storage says of itself.
type Label struct {
	Phase   Phase
	Cluster ClusterID
	Origin  Origin
}

// Storage is the database of a machine.
type Storage struct {
	Data  Data
	Label Label
	// History is for the properties. No rule reads it.
	History History
}

// History records who has used a storage.
type History struct {
	// By is the cluster whose node has last taken the storage, and ByEarlier is set if that node wrote no labels.
	By        ClusterID
	ByEarlier bool
	// IsSurvivor is set if that node has taken it from the original cluster.
	IsSurvivor bool
	// LostLabel is set from a Restore that leaves no label of the cluster, until the node has written one again.
	LostLabel bool
}

// Note is the file first-state. An earlier release reads only its phase, and drops the mark when it writes the file.
type Note struct {
	Phase    Phase
	IsMarked bool
}

var (
	noteWhole   = Note{WithData, true}
	noteFilling = Note{Filling, true}
	noteDue     = Note{Due, true}
)

// How is the way in which a node is opened.
type How uint8

// The ways. All but Restart have a new directory.
const (
	Restart How = iota
	Bootstrap
	Join
	RestoreBackup
	RestoreSurvivor
	RestoreSurvivorWithTail
)

func (h How) String() string {
	names := [...]string{"Restart", "Bootstrap", "Join", "RestoreBackup", "RestoreSurvivor", "RestoreSurvivorWithTail"}
	return names[h]
}

// Dir is a node's directory.
type Dir struct {
	Cluster ClusterID // 0 if there is none
	// Unfinished is Join until the node has received a state, and a restore until Open has succeeded.
	Unfinished How
	Source     Position
	// IsSourceEarlier is set if the source is the directory of a release without labels.
	IsSourceEarlier bool
	Note            Note
}

func (d Dir) isRestoring() bool { return d.Unfinished >= RestoreBackup }

// Step is the next durable write of a node.
type Step uint8

// The steps, in the order of a start.
const (
	Down Step = iota
	LabelImport
	WriteDir
	LabelEarlier
	MarkNote
	Admit
	Relabel
	LogFirstState
	LabelFilling
	NoteFilling
	Restoring
	LabelWhole
	NoteWhole
	Ready
	Serving
)

// Node is a node with its directory and storage.
type Node struct {
	IsEarlier bool // it runs 0.13, which has no labels
	Dir       Dir
	Storage   Storage
	// The rest is in memory.
	Next    Step
	Planned Dir
	Origin  Origin
}

func (n *Node) stop() { n.Next, n.Planned, n.Origin = Down, Dir{}, Origin{} }

// isBusy reports whether the node starts or restores. Only one node at a time does, since those steps touch nothing
// of the other.
func (n *Node) isBusy() bool { return n.Next != Down && n.Next != Serving }

// Cluster is a log.
type Cluster struct {
	HasBegun   bool
	IsRestored bool
	// Began is the state with which the cluster was created or restored.
	Began, All Data
}

// State is a state of the model.
type State struct {
	Nodes    [2]Node
	Clusters [foreign + 1]Cluster
	LastID   ClusterID
	Saved    Storage // the user's copy
	// Changes and Downgrades count the user's actions.
	Changes, Downgrades uint8
	// HasRefusedCorrectUse is for the property of that name.
	HasRefusedCorrectUse bool
}
