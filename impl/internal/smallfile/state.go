package smallfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"

	"github.com/quorate/quorate/impl/fs"
)

// StateFile is the name of the file that holds a [State]. It lies beside the log directory, so that it outlasts the loss of
// that. Kafka and earlier releases ignore it; one of them kept it inside the log directory.
const StateFile = "replica-state"

// State is a second copy of what a replica must not forget. It is current only if no other program has used the directory
// since: the node's incarnation must still be the same, and the log must show no use by Kafka.
type State struct {
	Incarnation int32 `json:"incarnation"`
	// Election is the content of quorum-state. It is written here first. It is nil until a new replica has saved its first one.
	Election json.RawMessage `json:"election,omitempty"`
	// Stopped is the end of the flushed log, once the replica has stopped. It has acknowledged nothing beyond.
	Stopped *LogEnd `json:"stopped,omitempty"`
	// Committed is an offset below which the log is committed and flushed. It is renewed once in each epoch, and so shows a
	// log directory that is a copy from an earlier one.
	Committed int64 `json:"committed,omitempty"`
	// Repaired is set from a repair of the log until the next start is in the recording.
	Repaired bool `json:"repaired,omitempty"`
}

// LogEnd is the end offset of a log, with the epoch of its last record.
type LogEnd struct {
	Offset int64 `json:"offset"`
	Epoch  int32 `json:"epoch"`
}

// Encode returns the content of the file. It fills whole sectors, so that it can be overwritten in place.
func (s *State) Encode() []byte {
	text, err := json.Marshal(s)
	if err != nil {
		panic(fmt.Sprintf("smallfile: the election state is not JSON: %v", err))
	}
	padding := -(len(text) + 1 + SealSize) & (fs.SectorSize - 1)
	return Seal(fmt.Appendf(text, "%s\n", bytes.Repeat([]byte{' '}, padding)))
}

// ReadState reads the state in a directory.
func ReadState(fsys fs.FS, dir string) (*State, error) {
	name, s := path.Join(dir, StateFile), new(State)
	text, err := Read(fsys, name)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, s); err != nil {
		return nil, fmt.Errorf("%s: %w: %w", name, ErrDamaged, err)
	}
	return s, nil
}
