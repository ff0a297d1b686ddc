package event

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/quorate/quorate/traces/event/calls"
	"github.com/quorate/quorate/traces/event/setup"
)

// RecordingVersion is the version of the format in which nodes record. A recording is a trace with further entries,
// which describe the node and its state machine.
const RecordingVersion = 2

// Entry is one item of a node's recording. It has an Event, or one of the fields from Segment on.
type Entry struct {
	Event *Event `json:"-"`
	// Millis is the time of the event on the replica's own clock, which starts with its incarnation.
	Millis int64 `json:"-"`
	// Request describes the request that the event handles, if any. Several entries may share it.
	Request *Request `json:"-"`

	Segment  *Segment        `json:"segment,omitempty"`
	Replica  *Replica        `json:"replica,omitempty"`
	Setup    *setup.Event    `json:"setup,omitempty"`
	Call     *calls.Event    `json:"call,omitempty"`
	Creation *setup.Creation `json:"creation,omitempty"`
	// Cluster is the cluster id that the node has learned.
	Cluster string `json:"cluster,omitempty"`
	End     End    `json:"end,omitempty"`

	room *room
}

// room is the memory that a reader reuses for an entry's event, and for the parts that most events have.
type room struct {
	event   Event
	recv    Message
	send    [1]Message
	log     LogChange
	durable Durable
}

// reset empties an entry for an event.
func (e *Entry) reset() {
	if e.room == nil {
		e.room = new(room)
	}
	*e.room = room{}
	*e = Entry{Event: &e.room.event, room: e.room}
}

// End says what has ended.
type End string

// The values of End.
const (
	EndOfReplica   End = "replica"   // the replica has stopped, and each of its actions has an event
	EndOfRecording End = "recording" // the process has closed its recording
	EndOfReadable  End = "readable"  // the rest of the segment is damaged; only a reader adds this
)

// Request holds the fields of a request that identify the cluster and the two replicas.
type Request struct {
	Cluster string // empty if the request has none
	// From and To are the keys as the request states them. An id is -1, and a directory empty, if it states none.
	From, To Node
}

// Segment begins a part of a recording from which validation can start. Every file begins with one, and so does
// every process.
type Segment struct {
	Node int32 `json:"node"`
	// File numbers the node's files in ascending order. It is about the time of creation, in Unix milliseconds.
	// Previous is the number of the file that this one follows, or 0.
	File     int64 `json:"file"`
	Previous int64 `json:"previous,omitempty"`
	// Process identifies the recording process. Index is the number of its earlier entries, apart from segments.
	// Lost is set if the last of them could not be written.
	Process int64 `json:"process"`
	Index   int64 `json:"index"`
	Lost    bool  `json:"lost,omitempty"`
	// Key identifies the key of the process's digests. Only digests with the same key can be compared. It is empty in
	// earlier versions, whose digests have no key.
	Key string `json:"key,omitempty"`
	// StateVersion is the version of the digests of states. Only those of the same version can be compared.
	StateVersion uint8 `json:"stateVersion,omitempty"`
	// Controller summarizes the earlier setup events of a running controller: its Image, its cluster id in Memory,
	// and the Epoch that it leads. Snapshot is the last call that took or loaded a snapshot.
	Controller *setup.Event `json:"controller,omitempty"`
	Snapshot   *calls.Event `json:"snapshot,omitempty"`
	// Cut is set if entries at the end of this segment could not be written. See [CutOffset].
	Cut bool `json:"-"`
}

// Replica is the configuration of a replica. The replica's next event has an [Attach].
type Replica struct {
	Dir string `json:"dir,omitempty"`
	Inc int32  `json:"inc"`
	// Conns is the number after which this incarnation numbers its connections. It is a multiple of
	// [ConnsPerProcess], and tells incarnations apart that have the same number on different disks.
	Conns   int64  `json:"conns"`
	Cluster string `json:"cluster,omitempty"`
	// Discovers is set while the node looks for its cluster, and may follow the leader of any.
	Discovers bool `json:"discovers,omitempty"`
	// Voters are the configured voters of a static quorum.
	Voters       []int32 `json:"voters,omitempty"`
	PreVote      bool    `json:"preVote"`
	FetchTimeout int64   `json:"fetchTimeoutMs"`
	// DoubtsDisk is set if the replica takes a floor as a new voter. It must then do so, and otherwise must not.
	DoubtsDisk bool `json:"doubtsDisk,omitempty"`
	// Committed is an offset below which the replica knows its log to be committed, even without a high watermark.
	Committed int64 `json:"committed,omitempty"`
	// Patched is set if damaged files were replaced before this incarnation started. It may then have other snapshots and
	// another log start, but lacks records only if it has a LoseRecords.
	Patched bool `json:"patched,omitempty"`
	// LoseRecords is set if that action of the specification preceded this incarnation.
	LoseRecords *LoseRecords `json:"loseRecords,omitempty"`
	// Repaired is Patched in the recordings of releases without floors, whose repair could also drop uncommitted records.
	Repaired bool `json:"repaired,omitempty"`
	// Observers are the replicas that fetch from this leader and are not voters.
	Observers []Observer `json:"observers,omitempty"`
	// Omits lists the fields that quorate trace degrade has removed from the events without an Attach.
	Omits []string `json:"omits,omitempty"`
}

// LoseRecords holds the arguments of the action of that name. Like a crash, it happens while no process records.
type LoseRecords struct {
	// Remaining is the end of the log that is left.
	Remaining int64 `json:"remaining"`
	// KnowsEnd is set if the replica knew where its log had ended.
	KnowsEnd bool `json:"knowsEnd"`
}

// ConnsPerProcess is the size of the range from which a process numbers its connections.
const ConnsPerProcess = 1 << 32

// Observer is a leader's knowledge of a replica that is not a voter.
type Observer struct {
	ID  int32  `json:"id"`
	Dir string `json:"dir,omitempty"`
	End int64  `json:"end"`
}

const (
	notePrefix    = `{"v":2,`
	segmentPrefix = notePrefix + `"cut":`
	// CutOffset is the position of a 0 in the line of a Segment. A recorder that loses entries overwrites it with a
	// 1, which needs no space on a full disk.
	CutOffset = int64(len(segmentPrefix))
	// HeadBytes is the number of bytes that [Identify] needs.
	HeadBytes = 4096
)

// Content is the kind of a file.
type Content int

// The values of Content.
const (
	OtherContent     Content = iota
	NoContent                // an empty file, or a recording that lost its first line in a crash
	TraceContent             // a trace without further entries
	RecordingContent         // a recording
)

// Identify returns the kind of the file that begins with head, and the first segment of a recording.
func Identify(head []byte) (Content, *Segment) {
	line, _, _ := bytes.Cut(bytes.TrimLeft(head, " \t\r\n"), []byte("\n"))
	var first Entry
	if decodeNote(line, &first) == nil && first.Segment != nil {
		return RecordingContent, first.Segment
	}
	written := string(bytes.TrimRight(head[:min(len(head), 512)], "\x00"))
	torn := strings.HasPrefix(written, segmentPrefix) && !strings.Contains(written, "\n")
	switch {
	case torn || strings.HasPrefix(segmentPrefix, written):
		return NoContent, nil
	case strings.HasPrefix(written, binaryMagic) || strings.HasPrefix(written, `{"v":`):
		return TraceContent, nil
	}
	return OtherContent, nil
}

// RotatedName returns the name that the file at path gets once a later file takes its place.
func RotatedName(path string, number int64) string {
	ext := filepath.Ext(path)
	return fmt.Sprintf("%s.%013d%s", strings.TrimSuffix(path, ext), number, ext)
}

var rotatedNumber = regexp.MustCompile(`\.(\d{13})(\.[^.]*){0,2}$`)

// RotatedNumber returns the number in a result of RotatedName, or 0.
func RotatedNumber(name string) int64 {
	match := rotatedNumber.FindStringSubmatch(name)
	if match == nil {
		return 0
	}
	number, _ := strconv.ParseInt(match[1], 10, 64) // 13 digits always fit
	return number
}
