package clusterid

// Bounds of a state.
const (
	MaxClusters = 2
	MaxNodes    = 2
	MaxDirs     = 2
)

// The directories of a node.
const (
	MetadataDir = 0
	DataDir     = 1
)

// Flag is a field that is either Yes or No. It is a number, because states are packed and stored as numbers.
type Flag = uint8

// Values of Flag.
const (
	No Flag = iota
	Yes
)

// IDOf returns the id that cluster k was formatted with.
func IDOf(k int) ID { return ID(k + 1) }

// Form is the state of a directory's meta.properties.
type Form uint8

// Values of Form. Broken, VersionZero (version 0 without an id) and WithoutID (version 1 without its required id)
// are unusable. ByFormat is a file that format has written, with a cluster id. ByNode is one that the node has written itself, with
// or without the id. kraftd gives a file version 1 if it has an id, and otherwise version 2. KIP-1262 gives every ByNode file version 2.
const (
	Missing Form = iota
	Broken
	VersionZero
	WithoutID
	ByFormat
	ByNode
)

// Meta is a directory's meta.properties: its form, cluster id and directory id.
type Meta struct {
	Form Form
	ID   ID
	Dir  uint8
}

// Usable reports whether the file can be read.
func (m Meta) Usable() bool { return m.Form == ByFormat || m.Form == ByNode }

// Support says whether there is a metadata.version, and whether it supports cluster ids.
type Support = uint8

// Values of Support.
const (
	NoVersion Support = iota
	BeforeIDs
	SupportsIDs
)

// Image is the effect of some records.
type Image struct {
	// Version describes the metadata.version. An abort restores OldVersion.
	Version, OldVersion Support
	// ID is the cluster id. An abort restores OldID.
	ID, OldID ID
	// Tx is set while a transaction is open.
	Tx bool
}

// Stable returns the image without the effects of an open transaction.
func (m Image) Stable() Image {
	if m.Tx {
		return Image{Version: m.OldVersion, ID: m.OldID}
	}
	return m
}

// apply replays a record in place.
func (m *Image) apply(r Record) {
	switch r.Kind() {
	case Begin:
		m.Tx, m.OldVersion, m.OldID = true, m.Version, m.ID
	case End:
		m.Tx, m.OldVersion, m.OldID = false, NoVersion, NoID
	case Abort:
		*m = m.Stable()
	case Version:
		m.Version = BeforeIDs
	case NewVersion:
		m.Version = SupportsIDs
	case ClusterID:
		m.ID = r.ID()
	case Upgrade:
		m.Version, m.ID = SupportsIDs, r.ID()
	case Downgrade:
		m.Version, m.ID = BeforeIDs, NoID
	}
}

// ImageOf replays the records in [from, to) on top of a snapshot.
func ImageOf(l *Log, from, to uint8, snapshot Image) Image {
	return snapshot.Replayed(l.Records(from, to))
}

// Cluster is the state of a cluster as seen by a non-voting node.
type Cluster struct {
	// Log is the leader's log.
	Log Log
	// HighWatermark is the end of the committed records.
	HighWatermark uint8
	// Epoch is the leader's epoch.
	Epoch uint8
	// Start is the log start. The records below it are only in a snapshot.
	Start uint8
	// SnapVersion and SnapID are the contents of that snapshot.
	SnapVersion Support
	SnapID      ID
	// New is set if the cluster's bootstrap has a metadata.version that supports cluster ids.
	New Flag
	// Leader is External, Nobody or, in revision 2, the number of a modelled node, from 1.
	Leader uint8
	// Drawn is the number of ids that its leaders have drawn.
	Drawn uint8
	// Unused and Unused2 are padding.
	Unused, Unused2 uint8
}

// Values of Cluster.Leader.
const (
	External uint8 = 0
	Nobody   uint8 = 0xff
)

// Role is the configured role of a node.
type Role uint8

// Values of Role. A voter of a static quorum is named in the configuration, and a voter of a dynamic quorum in its
// zero checkpoint.
const (
	Broker Role = iota
	Observer
	StaticVoter
	DynamicVoter
)

func (r Role) String() string {
	return [...]string{"broker", "observer controller", "static voter", "dynamic voter"}[r]
}

// Stage is a process's progress through startup.
type Stage uint8

// Values of Stage. A node in Writing is writing its target to its directories: a cluster id, or no id if it is
// formatting itself. It then runs without an id (Unknown), or with one (Known). Exited follows an error, and Down a power loss.
const (
	Down Stage = iota
	Writing
	Unknown
	Known
	Exited
)

func (s Stage) String() string {
	return [...]string{"down", "writing", "unknown", "known", "exited"}[s]
}

// Node is a broker or a controller: its disks, its configuration, its memory, and ghosts, which only properties read.
type Node struct {
	// Log has the records of the node's replica.
	Log Log
	// LogStart is the end of the node's snapshot, or 0. The records below it are ghosts.
	LogStart uint8
	// SnapVersion describes the metadata.version in that snapshot.
	SnapVersion Support
	// SnapID is the cluster id in that snapshot.
	SnapID ID
	// Meta has each directory's meta.properties as a process reads it, and Disk as it survives any power loss.
	Meta, Disk [MaxDirs]Meta
	// Zero is set if format has given the node a zero checkpoint, as a voter of a dynamic quorum.
	Zero Flag
	// ZeroID is the cluster id that format has put into that checkpoint.
	ZeroID ID
	// Draws is the number of directory ids that the node has drawn.
	Draws uint8

	// Role is the node's configured role.
	Role Role
	// Endpoints has the clusters that its addresses reach. It is empty before the first start.
	Endpoints Set

	// Stage is the process's progress from its start to a known id.
	Stage Stage
	// Mem is the id in memory, which the node uses in its requests.
	Mem ID
	// Target is the id that it is writing to its directories, and does not use yet.
	Target ID
	// Conn is the id that it had when it opened its connection.
	Conn ID
	// Leader is the number, from 1, of the cluster that the node fetches from, or 0.
	Leader uint8
	// HighWatermark is the end of the records that the node knows to be committed. It is not stored.
	HighWatermark uint8
	// Offline has the directories that this process has failed to write.
	Offline Set
	// Registered has the clusters that have ever accepted the node's registration.
	Registered Set
	// In is set if this process is registered.
	In Flag
	// Voter is set if the node was added to the voters after it began as an observer.
	Voter Flag
	// Stands is set if this process has asked for votes.
	Stands Flag
	// Rejected is set if this process has received INCONSISTENT_CLUSTER_ID.
	Rejected Flag

	// Ever is a ghost: the cluster ids that were ever durable on the current disks.
	Ever Set
	// Lost is a ghost, which is set from the loss of the metadata directory until an operator formats the node.
	Lost Flag
}

// State holds the clusters, the nodes, and the model's counters.
type State struct {
	// K has the clusters A and B.
	K [MaxClusters]Cluster
	// N has the nodes.
	N [MaxNodes]Node
	// These count the steps that a model limits. A move changes a node's endpoints, a loss replaces a disk, and a
	// failure is a failed write.
	Crashes, Moves, Losses, Failures, Upgrades, Snapshots uint8
	// Unused makes the size a multiple of 8.
	Unused [2]uint8
}

// hasRecords reports whether the node has a log or a snapshot.
func (n *Node) hasRecords() bool { return n.Log.At(0).Kind() != NoRecord }

// Image returns the effect of the node's records up to an offset.
func (n *Node) Image(l *Log, to uint8) Image {
	return ImageOf(l, n.LogStart, to, Image{Version: n.SnapVersion, ID: n.SnapID})
}

// committed returns the effect of the cluster's committed records.
func (c *Cluster) committed() Image { return ImageOf(&c.Log, 0, c.HighWatermark, Image{}).Stable() }

// everCommitted reports whether a cluster has ever committed an id, excluding aborted and open transactions.
func (c *Cluster) everCommitted(id ID) bool {
	m := Image{}
	for _, r := range c.Log.Records(0, c.HighWatermark) {
		m.apply(r)
		if m.Stable().ID == id {
			return true
		}
	}
	return false
}

// Online reports whether a directory is in use.
func (n *Node) Online(d int) bool {
	return !Has(n.Offline, d) && (n.Meta[d].Usable() || n.Meta[d].Form == Missing)
}

// running reports whether the node's process is running.
func (n *Node) running() bool { return n.Stage != Down && n.Stage != Exited }

// NoteStored adds an id to those that the node's disks have held.
func (n *Node) NoteStored(id ID) {
	if id != NoID {
		n.Ever = With(n.Ever, int(id))
	}
}

// HeldSeveralIDs reports whether the node's current disks have held more than one cluster id, even one after the other.
func (n *Node) HeldSeveralIDs() bool { return Size(n.Ever) > 1 }

// Own returns the id of a cluster's leader.
func (s *State) Own(k int) ID {
	switch l := s.K[k].Leader; l {
	case External:
		return IDOf(k)
	case Nobody:
		return NoID
	default:
		return s.N[l-1].Mem
	}
}

// Leads returns the cluster that a node leads, or -1.
func (s *State) Leads(i int) int {
	for k := range s.K {
		if s.K[k].Leader == uint8(i+1) {
			return k
		}
	}
	return -1
}
