package kraft

// Kind is the API of a message.
type Kind uint32

// APIs of KIP-595 and KIP-630.
const (
	Vote Kind = iota + 1
	BeginQuorumEpoch
	EndQuorumEpoch
	Fetch
	FetchSnapshot
	numKinds

	// queued is no API: records that wait at a leader (queue.go).
	queued = numKinds
)

var kindNames = [...]string{"", "Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "Fetch", "FetchSnapshot"}

func (k Kind) String() string {
	if k == queued {
		return "Append"
	}
	return kindNames[k]
}

// Error is the error code of a response.
type Error uint8

// Kafka's error codes, as far as replicas answer them to each other here.
const (
	NoErrorCode Error = iota
	NotLeaderOrFollower
	FencedLeaderEpoch
	UnknownLeaderEpoch
	SnapshotNotFound
	PositionOutOfRange
)

var errorNames = [...]string{"NONE", "NOT_LEADER_OR_FOLLOWER", "FENCED_LEADER_EPOCH", "UNKNOWN_LEADER_EPOCH", "SNAPSHOT_NOT_FOUND", "POSITION_OUT_OF_RANGE"}

func (e Error) String() string { return errorNames[e] }

// Msg is a message in flight. Fields that its kind does not use are zero.
type Msg struct {
	// Records of a Fetch response, the first at Offset.
	Records Log
	// Offset is the sender's log end offset in a Vote or Fetch request. A Fetch response repeats it, in place of a
	// correlation id.
	Offset Offset
	// HighWatermark of the leader in a Fetch response, or Unknown.
	HighWatermark Offset
	// DivergingEnd is where DivergingEpoch ends in the log of the leader.
	DivergingEnd Offset
	// Snapshot is the subject of a FetchSnapshot. In a Fetch response, it redirects a follower whose offset is not
	// in the log; otherwise it is zero.
	Snapshot Snapshot
	// Position is the start of a FetchSnapshot chunk. The response gives the chunk's Bytes and the total Size.
	// Records travel with the last chunk.
	Position, Bytes, Size int64
	// Epoch is the epoch that the sender states.
	Epoch Epoch
	// LastEpoch is the epoch of the record before Offset.
	LastEpoch      Epoch
	DivergingEpoch Epoch
	// Read is the round of the read that a BeginQuorumEpoch is to confirm.
	Read     uint32
	Kind     Kind
	Src, Dst ID
	// Leader is the leader that a response names.
	Leader   ID
	Error    Error
	Response bool
	PreVote  bool
	Granted  bool
	// Diverging: the Fetch response tells the follower to truncate.
	Diverging bool
	// Late: its connection has been closed, or it is a copy. It may still
	// arrive, and no longer keeps the sender from sending another.
	Late bool
	// NewDirectory of the sender. ToNewDirectory: a Vote request is for that of the receiver.
	NewDirectory, ToNewDirectory bool
	// ToAnyDirectory: the sender of a Vote request is static, and names the receiver by id alone.
	ToAnyDirectory bool
}

// Outbox collects the messages that an action sends.
type Outbox struct {
	n    int
	msgs [1]Msg
}

// Messages returns the sent messages.
func (o *Outbox) Messages() []Msg { return o.msgs[:o.n] }

// Reset empties the outbox.
func (o *Outbox) Reset() { o.n = 0 }

func (o *Outbox) send(m Msg) {
	o.msgs[o.n] = m
	o.n++
}

// request is a request from r.
func request(r *Replica, kind Kind, dst ID) Msg {
	return Msg{Kind: kind, Src: r.ID, Dst: dst, Epoch: r.Election.Epoch, NewDirectory: r.NewDirectory}
}

// respond is the answer of r to m, from the state that r is in by now.
func respond(r *Replica, m *Msg, e Error) Msg {
	return Msg{
		Kind: m.Kind, Response: true, Src: r.ID, Dst: m.Src, Late: m.Late,
		Epoch: r.Election.Epoch, Leader: r.Election.Leader, Error: e,
		PreVote: m.PreVote, Read: m.Read, NewDirectory: r.NewDirectory,
	}
}
