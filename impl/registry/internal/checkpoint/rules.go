package checkpoint

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/registry/internal/journal"
)

// View is the state of a journal that a decision is based on.
type View struct {
	Journal string
	journal.Bounds
	// Epoch returns the epoch of the record at an offset, or false if it is unknown.
	Epoch func(offset int64) (int32, bool)
	// Schema and Vocabulary are the newest that this binary knows.
	Schema, Vocabulary int
}

// Reasons why a checkpoint is unusable.
var (
	ErrOtherJournal = errors.New("the checkpoint belongs to another journal")
	ErrBeforeStart  = errors.New("the journal no longer has the record that follows the checkpoint")
	ErrAhead        = errors.New("the checkpoint is ahead of the journal, which has lost its tail")
	ErrOtherEpoch   = errors.New("the journal has a different record at the checkpoint's offset: it lost its tail and grew again")
	ErrNewer        = errors.New("the checkpoint was made by a newer version")
)

// Rules are all decisions of the protocol. Tests replace one at a time to show that it is needed.
type Rules struct {
	// Usable returns why an image cannot be restored, based only on its commit.
	Usable func(c Commit, v View) error
	// Order sorts commits into the order in which they are tried.
	Order func(commits []Commit)
	// Intact checks that the bytes read are the committed ones.
	Intact func(c Commit, size int64, sha256 string) error
	// Inside checks that the image's own position is the committed one.
	Inside func(c Commit, journal string, offset int64, epoch int32) error
	// Resume returns the offset to read after an image.
	Resume func(offset int64) int64
	// MayReplay reports whether the journal alone has all records.
	MayReplay func(v View) bool
	// Ready reports whether an instance whose next offset is next may serve. end is the journal's end as read after
	// the instance started, and now returns its current end.
	Ready func(next, end int64, now func() int64) bool
	// TrimTo returns the offset up to which the journal may be trimmed, or a negative one for no trim. verified are
	// the kept images that were just verified, and keep is how many are required.
	TrimTo func(verified []Commit, keep int) int64
	// Garbage reports whether an image of a given age may be deleted. kept are the kept images, best first, and
	// keep is how many there should be.
	Garbage func(key string, age, grace time.Duration, kept []Commit, keep int) bool
	// Due reports whether a checkpoint is due, given the age of the newest one and the number of records since. age
	// is negative if there is none.
	Due func(age time.Duration, records int64, every time.Duration, least int64) bool
}

// DefaultRules returns the rules used in production.
func DefaultRules() Rules {
	return Rules{
		Usable: usable, Order: order, Intact: intact, Inside: inside,
		Resume:    func(offset int64) int64 { return offset + 1 },
		MayReplay: func(v View) bool { return v.Start == 0 },
		Ready:     func(next, end int64, _ func() int64) bool { return next >= end },
		TrimTo:    trimTo, Garbage: garbage, Due: due,
	}
}

func usable(c Commit, v View) error {
	switch {
	case c.Journal != v.Journal:
		return ErrOtherJournal
	case c.Offset+1 < v.Start:
		return ErrBeforeStart
	case c.Offset >= v.End:
		return ErrAhead
	case c.Schema > v.Schema || c.Vocabulary > v.Vocabulary:
		return ErrNewer
	}
	epoch, known := v.Epoch(c.Offset)
	if !known && c.Offset+1 == v.Start {
		return nil // the record is already trimmed; [trimTo] never trims the last record of the oldest kept image
	}
	if !known || epoch != c.Epoch {
		return ErrOtherEpoch
	}
	return nil
}

// order sorts by descending offset, and then by descending commit order.
func order(commits []Commit) {
	slices.Reverse(commits)
	slices.SortStableFunc(commits, func(a, b Commit) int {
		switch {
		case a.Offset > b.Offset:
			return -1
		case a.Offset < b.Offset:
			return 1
		}
		return 0
	})
}

func intact(c Commit, size int64, sha256 string) error {
	if size != c.Size || sha256 != c.SHA256 {
		return fmt.Errorf("%s has %d bytes with digest %s, but its commit records %d with %s", c.Key, size, sha256, c.Size, c.SHA256)
	}
	return nil
}

func inside(c Commit, journal string, offset int64, epoch int32) error {
	if journal != c.Journal || offset != c.Offset || epoch != c.Epoch {
		return fmt.Errorf("%s has journal %s, offset %d, epoch %d, but its commit records %s, %d, %d", c.Key, journal, offset, epoch, c.Journal, c.Offset, c.Epoch)
	}
	return nil
}

// trimTo keeps the oldest image's last record, so that its epoch can be compared.
func trimTo(verified []Commit, keep int) int64 {
	if len(verified) < max(keep, 2) {
		return -1
	}
	oldest := verified[0].Offset
	for _, c := range verified {
		oldest = min(oldest, c.Offset)
	}
	return oldest
}

// garbage selects an image if enough kept images are at least as new. No restore would choose it then, even if it
// is about to be committed. The grace period protects restores that began earlier. A slower one finds the image
// gone, and reads the list again.
func garbage(key string, age, grace time.Duration, kept []Commit, keep int) bool {
	offset, ok := OffsetOfKey(key)
	if !ok || len(kept) < keep || age < grace {
		return false
	}
	for _, c := range kept {
		if c.Offset < offset || c.Key == key {
			return false
		}
	}
	return true
}

func due(age time.Duration, records int64, every time.Duration, least int64) bool {
	if every <= 0 || records < least || records == 0 {
		return false
	}
	return age < 0 || age >= every
}
