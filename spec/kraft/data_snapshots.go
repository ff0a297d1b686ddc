package kraft

import (
	"fmt"
	"slices"
	"strings"
)

// Snapshot is a snapshot's name, which is End (exclusive) and the epoch of the last record, with any defect of its
// contents. Two snapshots with one name hold the same records. The zero value means none.
type Snapshot struct {
	End   Offset
	Epoch Epoch
	// Lacks is the number of records below End that the snapshot lacks. It is negative if the snapshot holds
	// records at or after End. Only mutations make it non-zero.
	Lacks int16
	// Unflushed is set if the snapshot has its name but its content is not on disk. Only mutations set it.
	Unflushed bool
}

// name returns the snapshot without its defects, as a request names it.
func (s Snapshot) name() Snapshot { return Snapshot{End: s.End, Epoch: s.Epoch} }

func (s Snapshot) names(other Snapshot) bool { return s.End == other.End && s.Epoch == other.Epoch }

// String formats the name and any defect.
func (s Snapshot) String() string {
	if s.End == 0 {
		return "-"
	}
	t := fmt.Sprintf("(%d, epoch %d)", s.End, s.Epoch)
	if s.Lacks != 0 {
		t += fmt.Sprintf(" lacks %d", s.Lacks)
	}
	if s.Unflushed {
		t += " unflushed"
	}
	return t
}

// maxSnapshots is the maximum number of snapshots that a replica in a model may hold.
const maxSnapshots = 3

// Snapshots holds a replica's snapshots, ordered by end offset. In long traces, they may outgrow the array.
type Snapshots struct {
	list  [maxSnapshots]Snapshot
	n     uint32
	large uint16
	more  *[]Snapshot // all snapshots, once they outgrow the array; immutable
}

// All returns the snapshots in order of end offset. The caller must not modify the result.
func (s *Snapshots) All() []Snapshot {
	if s.more != nil {
		return *s.more
	}
	return s.list[:s.n]
}

// First returns the snapshot with the lowest end offset, or the zero value if there is none.
func (s *Snapshots) First() Snapshot {
	if all := s.All(); len(all) > 0 {
		return all[0]
	}
	return Snapshot{}
}

// Latest returns the snapshot with the highest end offset, or the zero value if there is none.
func (s *Snapshots) Latest() Snapshot {
	if all := s.All(); len(all) > 0 {
		return all[len(all)-1]
	}
	return Snapshot{}
}

// find returns the snapshot with the given name, or the zero value if the replica does not hold it.
func (s *Snapshots) find(name Snapshot) Snapshot {
	for _, held := range s.All() {
		if held.names(name) {
			return held
		}
	}
	return Snapshot{}
}

// endsAt reports whether a snapshot ends at offset o.
func (s *Snapshots) endsAt(o Offset) bool {
	return slices.ContainsFunc(s.All(), func(held Snapshot) bool { return held.End == o })
}

func (s *Snapshots) set(all []Snapshot) {
	large := s.large
	*s = Snapshots{large: large}
	if len(all) > maxSnapshots {
		if large == 0 {
			panic(modelError("a replica holds more than %d snapshots", maxSnapshots))
		}
		s.more = &all
		return
	}
	s.n = uint32(copy(s.list[:], all))
}

// add inserts a snapshot in order.
func (s *Snapshots) add(one Snapshot) {
	all := s.All()
	at := len(all)
	for at > 0 && all[at-1].End > one.End {
		at--
	}
	s.set(slices.Concat(all[:at], []Snapshot{one}, all[at:]))
}

// dropBelow deletes the snapshots that end before an offset.
func (s *Snapshots) dropBelow(end Offset) {
	all := s.All()
	n := 0
	for n < len(all) && all[n].End < end {
		n++
	}
	if n > 0 {
		s.set(append([]Snapshot(nil), all[n:]...))
	}
}

// dropAbove deletes the snapshots that end after an offset.
func (s *Snapshots) dropAbove(end Offset) {
	s.set(slices.DeleteFunc(slices.Clone(s.All()), func(held Snapshot) bool { return held.End > end }))
}

// clear deletes all snapshots.
func (s *Snapshots) clear() { *s = Snapshots{large: s.large} }

// losePower changes nothing, unless a bug has named a snapshot before its contents were flushed. They are then lost.
func (s *Snapshots) losePower() {
	for i, held := range s.All() {
		if held.Unflushed {
			all := append([]Snapshot(nil), s.All()...)
			all[i].Unflushed, all[i].Lacks = false, int16(held.End)
			s.set(all)
		}
	}
}

// Same reports whether s and other hold the same snapshots.
func (s *Snapshots) Same(other *Snapshots) bool {
	return s.more != nil && s.more == other.more || slices.Equal(s.All(), other.All())
}

// Fetching is a snapshot being received from the leader of an epoch. It is discarded by a crash and by an epoch
// change, since another replica's snapshot of that name may have different bytes. Within the epoch it survives
// changes of role and connection.
type Fetching struct {
	// Contents holds the snapshot's records once all chunks have arrived.
	Contents Log
	// Snapshot is the zero value if no transfer is in progress.
	Snapshot Snapshot
	// Position is the number of bytes received. Size is the total, or 0 if unknown.
	Position, Size int64
	// From is the sender of the last chunk. Mixed records that earlier chunks came from other replicas.
	From  ID
	Mixed bool
}

// String lists the snapshots.
func (s *Snapshots) String() string {
	var list []string
	for _, held := range s.All() {
		list = append(list, held.String())
	}
	return strings.Join(list, " ")
}

func (s *Snapshots) text() string {
	if len(s.All()) == 0 {
		return "it holds none"
	}
	return s.String()
}

// String describes the progress of the transfer.
func (f *Fetching) String() string {
	return fmt.Sprintf("%s from %s up to %d", f.Snapshot, f.From, f.Position)
}

func (f *Fetching) complete() bool { return f.Size > 0 && f.Position == f.Size }
