package kafkasql

// Capacities of a state. A step that would exceed one is reported as a bound of the model.
const (
	MaxInstances = 3
	MaxJournal   = 6
	MaxRows      = 4
	MaxAttempts  = 4
	MaxCommits   = 5
	MaxCoord     = 7
	MaxData      = 6
)

// Kind is the type of a journal record.
type Kind uint8

// Kinds of records.
const (
	NoRecord Kind = iota
	// Create adds a row, with the next id of a counter. Delete removes the row with the
	// highest id, and is rejected if there is none. Touch changes nothing.
	Create
	Delete
	Touch
	// CreateV2 is a Create in a form that version 1 of the program cannot decode.
	CreateV2
)

var kindNames = [...]string{"", "create", "delete", "touch", "create-v2"}

// Record is a journal record: an operation, its number, and the epoch of the leader that wrote it. Markers and
// awaited writes also carry their 1-based owner.
type Record struct {
	Kind              Kind
	Number, Epoch, By uint8
}

// DB is the database of an instance, or an image of one: the rows by id, the counter for the next id, and the
// metadata that each operation's transaction writes.
type DB struct {
	Off, Epoch, Journal uint8
	Counter             uint8
	Schema              uint8
	Rows                [MaxRows]uint8 // number of the operation that created each row; 0 for none
	// Has is a ghost: the bit set of applied offsets.
	Has uint8
}

// Phase is an instance's progress through startup.
type Phase uint8

// Phases.
const (
	Down Phase = iota
	// In Choosing, the instance has recorded the ends of both topics. In Chosen it has a candidate image, and in
	// Fetched it has the image's bytes.
	Choosing
	Chosen
	Fetched
	// Installing is the middle of a restore into the live database. Only a mutation reaches it.
	Installing
	Replaying
	Ready
	// GaveUp means that the instance exited with an error that names the first missing offset.
	GaveUp
)

var phaseNames = [...]string{"down", "choosing", "chosen", "fetched", "installing", "replaying", "ready", "gave up"}

func (p Phase) String() string { return phaseNames[p] }

// Step is the progress of a checkpoint attempt.
type Step uint8

// Steps of an attempt, starting with the steps of A's lock.
const (
	Idle Step = iota
	Requested
	Confirming
	Locked
	Capturing
	Captured
	HalfUploaded
	Uploaded
	Verified
	// Unacknowledged means that the commit was appended but its acknowledgement was lost.
	Unacknowledged
)

var stepNames = [...]string{"idle", "requested", "confirming", "locked", "capturing", "captured", "half uploaded", "uploaded", "verified", "commit unacknowledged"}

func (s Step) String() string { return stepNames[s] }

// Instance is one process with its database.
type Instance struct {
	Phase   Phase
	Version uint8 // program version
	Paused  uint8
	// Lagged is 1 if the instance was paused since it started, so that no grace period covers it.
	Lagged uint8
	Life   uint8
	DB     DB
	// Pos is the next offset to read. Applied is used only by mutations: it is 1 between an operation and its
	// offset row, or between two reordered records.
	Pos, Applied uint8
	// End and CkEnd are the ends of the journal and the checkpoints, fixed at the start. Tried is the set of
	// rejected commits, and Cand the chosen one, counted from 1. First and Second are the images whose halves were
	// fetched, and Bad their damage.
	End, CkEnd, Tried, Cand, First, Second, Bad uint8
	// Must is a ghost: the end of the journal when the instance started.
	Must uint8
	// Cut is a ghost: the instance has applied records that the journal lost.
	Cut uint8

	// Att is the instance's 1-based attempt, and Begun is its offset when the attempt began.
	Att, Begun uint8
	Step       Step
	Frozen     uint8
	Ahead      uint8 // 1 if the instance's clock is ahead

	// Wait is the 1-based offset that the instance's client waits for. Unsure is the operation whose append the
	// client has not seen acknowledged. Acked holds the offsets acknowledged by this incarnation.
	Wait, Unsure, Acked uint8
	// These fields are used only by mutations. Unregistered is a record whose waiter is not yet registered. Seen is
	// a journal end offset from before a crash.
	Unregistered, Seen uint8

	// The instance's view of A's coordination topic: it has read up to CoordPos, FirstBy made the first request,
	// and Holder holds the lock.
	CoordPos, FirstBy, Holder uint8
}

// Attempt is a captured image with its recorded attributes.
type Attempt struct {
	By                  uint8 // 1-based author
	Img                 DB
	Off, Epoch, Journal uint8
	Ahead               uint8 // stamped by a clock that is ahead
	From, To            uint8 // variant A: the image's range in the data topic
}

// Commit is the record that publishes an image.
type Commit struct {
	Att, Key uint8
	// Fenced is 1 if, in log order, the author no longer held the lock (A).
	Fenced uint8
}

// Object is the value of a key in the store: the images that its halves come from.
type Object struct{ First, Second, Bad, Gone uint8 }

// CoordKind is the type of a record in A's coordination topic.
type CoordKind uint8

// Kinds of coordination records.
const (
	NoCoord CoordKind = iota
	Request
	Lock
	Done // a commit
)

var coordNames = [...]string{"", "request", "lock", "commit"}

// Coord is a record in A's coordination topic. Its author is one incarnation of an instance.
type Coord struct {
	Kind CoordKind
	By   uint8
}

// State is the state of the whole system.
type State struct {
	J                [MaxJournal]Record
	N, LogStart      uint8
	Journal, JEpoch  uint8 // the topic's incarnation, and its leader epoch
	Ops              uint8 // operations that clients have begun
	I                [MaxInstances]Instance
	Atts             [MaxAttempts]Attempt
	NAtts            uint8
	Commits          [MaxCommits]Commit
	NCommits         uint8
	Objects          [MaxAttempts]Object
	Coord            [MaxCoord]Coord // records that some instance has not read
	NCoord           uint8
	CoordHolder      uint8 // the lock's holder in log order
	OldFirst         uint8 // the effect of the records that all have read
	OldHolder        uint8
	Data             [MaxData]uint8 // A's data topic: image and half, packed
	NData, DataStart uint8

	// Best is a ghost: the 1-based commit with the greatest offset that any instance has restored. Hurt counts the
	// objects damaged since the last trim.
	Best, Hurt uint8

	// Counters of the steps that a model limits.
	Crashes, Pauses, Trims, Damages, Rewinds, Lost, Moves, Jumps, Collected, Disks, Failures uint8
	Unused                                                                                   [pad]uint8
}

// lineage reports whether a state that applied the journal up to an offset, with a last record of the given epoch,
// is a prefix of the current journal.
func (s *State) lineage(journal, off, epoch uint8) bool {
	return journal == s.Journal && off <= s.N && (off == 0 || s.J[off-1].Epoch == epoch)
}

// up reports whether the process is running.
func (n *Instance) up() bool { return n.Phase != Down && n.Phase != GaveUp }

// reading reports whether the process is reading the journal.
func (n *Instance) reading() bool { return n.Phase == Replaying || n.Phase == Ready }

// restoring reports whether the process has started but is not ready.
func (n *Instance) restoring() bool { return n.up() && n.Phase != Ready }

// intact reports whether the store has the whole image under the key of a commit.
func (s *State) intact(c Commit) bool {
	o := s.Objects[c.Key-1]
	return o.First == c.Att && o.Second == c.Att && o.Bad == 0 && o.Gone == 0
}

// committed reports whether a commit names an image.
func (s *State) committed(att uint8) bool {
	for _, c := range s.Commits[:s.NCommits] {
		if c.Att == att {
			return true
		}
	}
	return false
}
