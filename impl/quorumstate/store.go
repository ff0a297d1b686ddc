package quorumstate

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path"

	"github.com/quorate/quorate/impl/fs"
)

// FileName is the name of the file in the directory of the log.
const FileName = "quorum-state"

// None means that there is no leader or no vote.
const None = -1

// Election is the state that a replica must not forget.
type Election struct {
	// Epoch is the epoch that the replica is in.
	Epoch int32
	// Leader is the leader of the epoch, or None if it is unknown.
	Leader int32
	// Voted is the replica that got this replica's vote in the epoch, or None.
	Voted int32
	// VotedDirectory is the directory id of the Voted replica, or all zeros if it is unknown.
	VotedDirectory [16]byte
	// Floor is set while the replica may lack records that it has acknowledged. Kafka refuses such a file.
	Floor Floor
}

// Floor is an upper bound on the end that a log had before it lost records. The zero value means none.
type Floor struct {
	End   int64 `json:"offset"`
	Epoch int32 `json:"epoch"`
}

// check rejects values that no replica writes (ElectionState.fromQuorumStateData).
func (e Election) check() error {
	switch {
	case e.Epoch < 0:
		return fmt.Errorf("epoch %d is negative", e.Epoch)
	case e.Epoch == math.MaxInt32: // reserved, so that every valid epoch can be incremented
		return fmt.Errorf("epoch %d exceeds the maximum", e.Epoch)
	case e.Leader < None:
		return fmt.Errorf("leader %d is not a replica id", e.Leader)
	case e.Voted < None:
		return fmt.Errorf("vote %d is not a replica id", e.Voted)
	case e.Floor.End < 0 || e.Floor.Epoch < 0 || e.Floor.Epoch > e.Epoch:
		return fmt.Errorf("the floor at offset %d of epoch %d is invalid in epoch %d", e.Floor.End, e.Floor.Epoch, e.Epoch)
	case e.Voted == None && e.VotedDirectory != [16]byte{}:
		return errors.New("voted directory without a vote")
	}
	return nil
}

// Config determines how the file is written.
type Config struct {
	// Version is the data_version: 1 (kraft.version 1) or 0.
	Version int16
	// Voters are written in version 0, for information only.
	Voters []int32
}

// Store loads and saves the quorum-state file. It is not safe for concurrent use.
type Store struct {
	fsys fs.FS
	name string
	cfg  Config
	err  error
}

// ErrFailed means that a save failed, in this call or an earlier one. The replica must stop.
var ErrFailed = errors.New("quorum state has failed")

// New returns a store for the named file, usually path.Join(dir, FileName). It does not access the disk. It panics
// if cfg.Version is neither 0 nor 1.
func New(fsys fs.FS, name string, cfg Config) *Store {
	s := &Store{fsys: fsys, name: name, cfg: cfg}
	s.UseVersion(cfg.Version)
	return s
}

// Load returns the election in the file, which may have either data_version. If there is no file, found is false,
// and the election has epoch 0, no leader and no vote. An error names the file. A damaged file is never treated as
// missing, since that would allow a second vote in an epoch.
//
// Load makes the returned state durable. The process that saved it may have died between the rename and the
// directory flush, and a power loss must not undo a state that the replica has acted on.
func (s *Store) Load() (e Election, found bool, err error) {
	e = Election{Leader: None, Voted: None}
	if s.err != nil {
		return e, false, s.err
	}
	b, err := fs.ReadFile(s.fsys, s.name)
	if errors.Is(err, fs.ErrNotExist) {
		return e, false, nil
	}
	if err != nil {
		return e, false, fmt.Errorf("load quorum state: %w", err)
	}
	read, _, err := Decode(b)
	if err != nil {
		return e, false, fmt.Errorf("%s: %w", s.name, err)
	}
	if err := s.fsys.SyncDir(path.Dir(s.name)); err != nil {
		s.err = fmt.Errorf("%w: flush directory of %s: %w", ErrFailed, s.name, err)
		return e, false, s.err
	}
	return read, true, nil
}

// Voters returns the static voters in the file. It returns none if there is no file, or if the quorum is dynamic.
func Voters(fsys fs.FS, name string) ([]int32, error) {
	b, err := fs.ReadFile(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("load quorum state: %w", err)
	}
	if _, _, err := Decode(b); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	var f file0
	if err := json.Unmarshal(b, &f); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	var ids []int32
	for _, v := range f.CurrentVoters {
		ids = append(ids, v.VoterID)
	}
	return ids, nil
}

// UseVersion sets the data_version to write from now on. Like New, it panics unless the version is 0 or 1.
func (s *Store) UseVersion(version int16) {
	if version != 0 && version != 1 {
		panic(fmt.Sprintf("quorumstate: data_version %d", version))
	}
	s.cfg.Version = version
}

// Save durably replaces the file. After a failure, Save and Load always return the same error, which wraps
// [ErrFailed].
func (s *Store) Save(e Election) error { return s.SaveAfter(e, nil) }

// SaveAfter is [Store.Save], but replaces the file only once first has succeeded, as in [fs.WriteFileAfter].
func (s *Store) SaveAfter(e Election, first func() error) error {
	if s.err != nil {
		return s.err
	}
	b, err := Encode(e, s.cfg.Version, s.cfg.Voters)
	if err == nil {
		err = fs.WriteFileAfter(s.fsys, s.name, b, first)
	}
	if err != nil {
		s.err = fmt.Errorf("%w: save %s: %w", ErrFailed, s.name, err)
	}
	return s.err
}
