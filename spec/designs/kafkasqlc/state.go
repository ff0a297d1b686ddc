package kafkasqlc

// Capacities of a state. A step that would exceed one is reported as a bound of the model.
const (
	MaxInstances = 2
	MaxJournal   = 7
	MaxSnapshots = 3
)

// Kind is the type of a journal record.
type Kind uint8

// Kinds of records.
const (
	NoRecord Kind = iota
	// Operation is a client's write.
	Operation
	// Marker requests a snapshot. Number identifies the snapshot.
	Marker
	// Boot is appended by a starting instance; Number is its author.
	Boot
)

var kindNames = [...]string{"", "op", "snapshot", "bootstrap"}

// Record is a record of the journal.
type Record struct {
	Kind   Kind
	Number uint8
}

// Phase is an instance's progress through startup.
type Phase uint8

// Phases.
const (
	Down Phase = iota
	// In Scanning, the instance has started. In Scanned, it has restored a file if it has one. In Booted, it has
	// appended its marker and reads the journal.
	Scanning
	Scanned
	Booted
	Ready
)

var phaseNames = [...]string{"down", "scanning", "scanned", "reading", "ready"}

func (p Phase) String() string { return phaseNames[p] }

// Instance is one process with its database and its disk.
type Instance struct {
	Phase Phase
	Life  uint8
	// Pos is the next offset to read. Skip is the snapshot whose marker the instance seeks, or 0.
	Pos, Skip uint8
	// Has represents the database as the bit set of the offsets of its operations.
	Has uint8
	// These fields are bit sets of snapshots. Files holds those on the instance's disk, Waits those that a request
	// waits for, Dumped those dumped by this incarnation, and Slot the last requested one.
	Files, Waits, Dumped, Slot uint8
	// Must is a ghost: the end of the journal when the instance started.
	Must uint8
}

// State is the state of the whole system.
type State struct {
	J           [MaxJournal]Record
	N, LogStart uint8
	I           [MaxInstances]Instance
	// Image holds the contents of each snapshot, Asked the number requested, and Topic the records of the snapshots
	// topic.
	Image   [MaxSnapshots]uint8
	Asked   uint8
	Topic   [MaxSnapshots]uint8
	NTopic  uint8
	Ops     uint8
	Crashes uint8
	Expired uint8
	Disks   uint8
	Unused  [pad]uint8
}

// author returns the id of the current incarnation of instance i.
func author(i int, n *Instance) uint8 { return uint8(i+1) | n.Life<<2 }

// operations returns the bit set of the offsets of all operations below before, including deleted ones.
func (s *State) operations(before uint8) (bits uint8) {
	for off := range before {
		if s.J[off].Kind == Operation {
			bits |= 1 << off
		}
	}
	return bits
}

// ahead reports whether a record is at or after an offset.
func (s *State) ahead(from uint8, r Record) bool {
	for off := max(from, s.LogStart); off < s.N; off++ {
		if s.J[off] == r {
			return true
		}
	}
	return false
}
