package clusterid

// Bounds of a state. Directory 0 is the metadata directory.
const (
	MaxClusters = 2
	MaxNodes    = 2
	MaxDirs     = 2
	MaxLog      = 16
)

// ID is a cluster id.
type ID uint8

// Values of ID: the ids of clusters A and B, and the ids that leaders generate.
const (
	NoID ID = iota
	OfA
	OfB
	Drawn1
	Drawn2
	Drawn3
	Drawn4
)

var idNames = [...]string{"-", "A", "B", "G1", "G2", "G3", "G4"}

func (i ID) String() string { return idNames[i] }

// idOf returns the id that cluster k was formatted with.
func idOf(k int) ID { return ID(k + 1) }

// Form is the state of a directory's meta.properties.
type Form uint8

// Values of Form. Broken, VersionZero (version 0 without an id) and WithoutID (version 1 without its required id)
// are unusable.
const (
	Missing Form = iota
	Broken
	VersionZero
	WithoutID
	V1
	V2
)

var formNames = [...]string{"missing", "unreadable", "version 0 without id", "version 1 without id", "V1", "V2"}

// Meta is a directory's meta.properties: its form, cluster id and directory id.
type Meta struct {
	Form Form
	ID   ID
	Dir  uint8
}

// usable reports whether the file can be read.
func (m Meta) usable() bool { return m.Form == V1 || m.Form == V2 }

// Kind is the type of a record.
type Kind uint8

// Kinds of records; each is a batch.
const (
	NoRecord Kind = iota
	LeaderChange
	Begin
	End
	Abort
	// Version is a metadata.version that does not support ClusterIdRecord. NewVersion supports it.
	Version
	NewVersion
	// ClusterID is the ClusterIdRecord. Upgrade is a NewVersion followed by a ClusterIdRecord in one batch.
	ClusterID
	Upgrade
	// Downgrade returns to a Version and drops the id.
	Downgrade
)

var kindNames = [...]string{"", "L", "begin", "end", "abort", "version", "new-version", "id", "upgrade", "downgrade"}

// Record packs a record's kind, epoch and id, and, as a ghost, the cluster that wrote it.
type Record uint16

// NewRecord packs a record of cluster k.
func NewRecord(k Kind, epoch uint8, cluster int, id ID) Record {
	return Record(k) | Record(epoch)<<4 | Record(cluster+1)<<8 | Record(id)<<10
}

// Kind and the following methods return the parts of a record.
func (r Record) Kind() Kind    { return Kind(r & 0xf) }
func (r Record) Epoch() uint8  { return uint8(r >> 4 & 0xf) }
func (r Record) Origin() uint8 { return uint8(r >> 8 & 3) }
func (r Record) ID() ID        { return ID(r >> 10) }

// Log holds the records from offset 0. Entries after the end are zero.
type Log [MaxLog]Record

func (l *Log) end() uint8 {
	n := uint8(0)
	for n < MaxLog && l[n] != 0 {
		n++
	}
	return n
}

func (l *Log) lastEpoch() uint8 {
	if n := l.end(); n > 0 {
		return l[n-1].Epoch()
	}
	return 0
}

func common(a, b *Log) uint8 {
	n := uint8(0)
	for n < MaxLog && a[n] == b[n] && a[n] != 0 {
		n++
	}
	return n
}

// Support says whether there is a metadata.version, and whether it supports cluster ids.
type Support = uint8

// Values of Support.
const (
	NoVersion Support = iota
	BeforeIDs
	SupportsIDs
)

// Image is the effect of records: whether the metadata.version is set (1) and supports cluster ids (2), and the id.
// During a transaction, Old holds the state before it.
type Image struct {
	Version, OldVersion uint8
	ID, OldID           ID
	Tx                  bool
}

func (m Image) Stable() Image {
	if m.Tx {
		return Image{Version: m.OldVersion, ID: m.OldID}
	}
	return m
}

func (m Image) Apply(r Record) Image {
	m.apply(r)
	return m
}

// apply is Apply in place, which is several times faster in a loop.
func (m *Image) apply(r Record) {
	switch r.Kind() {
	case Begin:
		m.Tx, m.OldVersion, m.OldID = true, m.Version, m.ID
	case End:
		m.Tx, m.OldVersion, m.OldID = false, 0, NoID
	case Abort:
		*m = m.Stable()
	case Version:
		m.Version = 1
	case NewVersion:
		m.Version = 2
	case ClusterID:
		m.ID = r.ID()
	case Upgrade:
		m.Version, m.ID = 2, r.ID()
	case Downgrade:
		m.Version, m.ID = 1, NoID
	}
}

// ImageOf replays the records in [from, to) on top of a snapshot.
func ImageOf(l *Log, from, to uint8, snapshot Image) Image {
	m := snapshot
	for _, r := range l[from:max(from, to)] {
		m.apply(r)
	}
	return m
}

// Cluster is the state of a cluster as seen by a non-voting node.
type Cluster struct {
	// Log is the leader's log. Records below Start are only in a snapshot, whose image is Snap.
	Log           Log
	HighWatermark uint8
	Epoch         uint8
	Start         uint8
	SnapVersion   uint8
	SnapID        ID
	// New is 1 if the cluster's bootstrap has a metadata.version that supports cluster ids.
	New uint8
	// Leader is 1 or more for a modelled node (R2), External for any other leader, and Nobody for none.
	Leader  uint8
	Drawn   uint8 // number of ids generated so far
	Unused  uint8
	Unused2 uint8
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

var roleNames = [...]string{"broker", "observer controller", "static voter", "dynamic voter"}

func (r Role) String() string { return roleNames[r] }

// Stage is a process's progress through startup.
type Stage uint8

// Values of Stage. A node in Writing is writing its target to its directories: a cluster id, or no id if it is
// formatting itself.
const (
	Down Stage = iota
	Writing
	Unknown
	Known
	Exited
)

var stageNames = [...]string{"down", "writing", "unknown", "known", "exited"}

func (s Stage) String() string { return stageNames[s] }

// Node is a node of the model: disk, memory and ghosts.
type Node struct {
	// Log is flushed on every write. Snap is the image of the snapshot that ends at LogStart.
	Log         Log
	LogStart    uint8
	SnapVersion uint8
	SnapID      ID
	// Meta is the state that a process reads, and Disk the state that survives any power loss.
	Meta, Disk [MaxDirs]Meta
	// Zero is 1 if the node has a zero checkpoint, which contains ZeroID.
	Zero   uint8
	ZeroID ID
	Draws  uint8 // number of directory ids generated

	Role      Role
	Endpoints uint8 // bit set of the reachable clusters; 0 before the first start

	Stage Stage
	// Mem is the id in memory, Target is the id being written, and Conn is the id with which the connection was
	// opened.
	Mem, Target, Conn ID
	// Leader is the 1-based number of the cluster that the node fetches from.
	Leader uint8
	// HighWatermark is the latest value from the leader. It is not stored.
	HighWatermark uint8
	Offline       uint8 // bit set of the failed directories
	// Registered is the bit set of clusters that have ever admitted the node. In records the admission of the
	// current process.
	Registered uint8
	In         uint8
	Voter      uint8
	Stands     uint8
	Rejected   uint8

	// These fields are ghosts: the bit set of ids that were ever durable on the current disks, and whether the node
	// has lost a disk as a voter.
	Ever uint8
	Lost uint8
}

// State holds the clusters, the nodes, and the model's counters.
type State struct {
	K         [MaxClusters]Cluster
	N         [MaxNodes]Node
	Crashes   uint8
	Moves     uint8
	Losses    uint8
	Failures  uint8
	Upgrades  uint8
	Snapshots uint8
	Unused    [pad]uint8
}

// image returns the effect of the node's records up to an offset.
func (n *Node) image(l *Log, to uint8) Image {
	return ImageOf(l, n.LogStart, to, Image{Version: n.SnapVersion, ID: n.SnapID})
}

// committed returns the effect of the cluster's committed records.
func (c *Cluster) committed() Image { return ImageOf(&c.Log, 0, c.HighWatermark, Image{}).Stable() }

// everCommitted reports whether a cluster has ever committed an id, excluding aborted and open transactions.
func (c *Cluster) everCommitted(id ID) bool {
	m := Image{}
	for _, r := range c.Log[:c.HighWatermark] {
		if m.apply(r); m.Stable().ID == id {
			return true
		}
	}
	return false
}

// online reports whether a directory is in use.
func (n *Node) online(d int) bool {
	return n.Offline>>d&1 == 0 && (n.Meta[d].usable() || n.Meta[d].Form == Missing)
}

// running reports whether the node's process is running.
func (n *Node) running() bool { return n.Stage != Down && n.Stage != Exited }
