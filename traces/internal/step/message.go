package step

// This file identifies the messages of a trace.

import (
	"cmp"
	"fmt"
	"maps"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/commits"
)

// MessageID is the identity of a message.
// Its padding is explicit, so that a map hashes and compares it in one piece.
type MessageID struct {
	Conn     Conn
	Corr     int32
	Response bool
	Padding  [3]byte
}

// Conn is an event.Conn with explicit padding.
type Conn struct {
	From, To, Inc, Padding int32
	N                      int64
}

// Recorded returns the connection as a trace has it.
func (c Conn) Recorded() event.Conn { return event.Conn{From: c.From, To: c.To, Inc: c.Inc, N: c.N} }

func IDOf(m *event.Message) MessageID {
	return MessageID{Conn: Conn{From: m.Conn.From, To: m.Conn.To, Inc: m.Conn.Inc, N: m.Conn.N}, Corr: m.Correlation, Response: m.Response}
}

// Sender returns the node id of the message's sender.
func (id MessageID) Sender() int32 {
	if id.Response {
		return id.Conn.To
	}
	return id.Conn.From
}

func (id MessageID) Receiver() int32 {
	if id.Response {
		return id.Conn.From
	}
	return id.Conn.To
}

func (id MessageID) Other() MessageID { id.Response = !id.Response; return id }

// SentMessage is a message that has been sent, and is immutable while several states hold it. A response is removed
// when it is handled. A request is kept for a while, since a duplicate may arrive.
type SentMessage struct {
	Msg kraft.Msg
	// Next is another message with the same id: the response to a duplicate of the request.
	Next *SentMessage
	// Read is the sender's number for the read that the message confirms.
	Read int64
	// Parked and Handled are the request's status. Gen is the generation in which the status was set.
	Parked, Handled bool
	Gen             int64
	// Open is set if an unknown prefix of the records was sent. The message then holds all available records.
	// Bytes is then their recorded size.
	Open  bool
	Bytes int64
	// Inc is the receiver's incarnation at the time the message was sent.
	Inc int32
	// Clones is how often its global state had been cloned at that time. Until that number changes, no other state holds it.
	Clones int32
	// By is the event that sent the message.
	By Origin
	// Sender is what the engine wants to know of the sender when the message arrives.
	Sender any
	// After is the highest commit that has happened before it was sent.
	After commits.Commit
	// Past holds the late-starting recordings in the sender's causal past. Assumed is set if no event sends the
	// message, and Unread if the read's number is unknown.
	Past            NodeSet
	Assumed, Unread bool
}

// Origin locates an event by its position in its node's trace, and its line.
type Origin struct {
	Node        int32
	Index, Line int64
}

// DigestKey identifies a record by its leader, epoch and offset. Logs that contain the record are equal up to that
// offset, so they have the same digest there.
type DigestKey struct {
	End    kraft.Offset
	epoch  kraft.Epoch
	origin kraft.ID
	life   uint8
	key    uint16 // see Shared.Keys
}

// NotedDigest is a digest and the first event that reported it. Node is 0 if the digest did not come from an event.
type NotedDigest struct {
	Digest uint64
	Node   int32
	Line   int64
}

// DigestOf returns an event's log digest, if it has one.
func DigestOf(e *event.Event) (digest uint64, given bool) {
	if e.State.Has&event.HasDigest == 0 && e.Log != nil {
		return e.Log.Digest, !e.Log.NoDigest
	}
	return e.State.Digest, e.State.Has&event.HasDigest != 0
}

func DigestKeyOf(l *kraft.Log) DigestKey {
	if l.End() == 0 {
		return DigestKey{}
	}
	r := l.LastRun()
	return DigestKey{End: l.End(), epoch: r.Epoch, origin: r.Origin, life: r.Life}
}

// Hash returns a hash of the id.
func (id MessageID) Hash() uint64 {
	h := uint64(0)
	for _, x := range [...]uint64{uint64(uint32(id.Conn.From)), uint64(uint32(id.Conn.To)), uint64(uint32(id.Conn.Inc)), uint64(id.Conn.N), uint64(uint32(id.Corr)), uint64(len(Direction(id.Response)))} {
		h = (h ^ x + 1) * 0x9e3779b97f4a7c15
		h ^= h >> 29
	}
	return h
}

func CompareID(a, b MessageID) int {
	switch {
	case a.Conn.From != b.Conn.From:
		return cmp.Compare(a.Conn.From, b.Conn.From)
	case a.Conn.To != b.Conn.To:
		return cmp.Compare(a.Conn.To, b.Conn.To)
	case a.Conn.Inc != b.Conn.Inc:
		return cmp.Compare(a.Conn.Inc, b.Conn.Inc)
	case a.Conn.N != b.Conn.N:
		return cmp.Compare(a.Conn.N, b.Conn.N)
	case a.Corr != b.Corr:
		return cmp.Compare(a.Corr, b.Corr)
	}
	return cmp.Compare(Direction(a.Response), Direction(b.Response))
}

// View is the state outside an event's own replica that is needed to validate the event.
type View struct {
	Replicas [kraft.MaxReplicas]kraft.Replica
	// Reading is the number of the last read that a leader has begun.
	Reading [kraft.MaxReplicas]int64
	// OmittedSend is set if a node's last event omitted a message that the action sends. That event must be the
	// last of its incarnation.
	OmittedSend [kraft.MaxReplicas]bool
	// Digestless is set if a node's log began with a snapshot whose digest it does not know.
	Digestless [kraft.MaxReplicas]bool
	Shared
}

// Bag has the messages that were sent.
type Bag = Table[MessageID, *SentMessage]

// Digests has the digests that events have reported for logs.
type Digests = Table[DigestKey, NotedDigest]

// NewDigests returns a table that knows only the digest of the empty log.
func NewDigests() *Digests { return NewTable(map[DigestKey]NotedDigest{{}: {}}) }

// Shared is the data that events produce and that later events of any node may use.
type Shared struct {
	Bag     *Bag
	Digests *Digests
	Sizes   map[SizeOf]int64 // the sizes that processes reported for their snapshots
	// Keys numbers the key with which each node computes its digests. Those of different keys are noted apart.
	Keys [kraft.MaxReplicas]uint16
	// last holds the entry of Digests that each node found last. Most events leave the end of the log unchanged.
	last [kraft.MaxReplicas]struct {
		key   DigestKey
		noted NotedDigest
	}
}

// DigestKey returns the entry of Digests for the end of node n's log. An empty log has the same digest with any key.
func (s *Shared) DigestKey(n int, l *kraft.Log) DigestKey {
	at := DigestKeyOf(l)
	if at.End > 0 {
		at.key = s.Keys[n]
	}
	return at
}

// Digest returns the digest that is noted for the end of node n's log.
func (s *Shared) Digest(n int, l *kraft.Log) (noted NotedDigest, known bool) {
	key, last := s.DigestKey(n, l), &s.last[n]
	if key == last.key && key.End > 0 {
		return last.noted, true
	}
	noted, known = s.Digests.Lookup(key)
	if known {
		last.key, last.noted = key, noted
	}
	return noted, known
}

// DropDigests deletes the digests of the nonempty logs that end before an offset.
func (s *Shared) DropDigests(before kraft.Offset) {
	for k := range s.Digests.All() {
		if k.End < before && k.End > 0 {
			s.Digests.Delete(k)
		}
	}
	clear(s.last[:])
}

// Copy returns an independent copy.
func (s *Shared) Copy() Shared {
	return Shared{Bag: s.Bag.Copy(), Digests: s.Digests.Copy(), Sizes: maps.Clone(s.Sizes), Keys: s.Keys}
}

// Same reports whether the messages and digests are equal, ignoring which events recorded them.
func (s *Shared) Same(o *Shared) bool {
	return s.Bag.EqualFunc(o.Bag, SameMessage) && s.Digests.EqualFunc(o.Digests, func(x, y NotedDigest) bool { return x.Digest == y.Digest })
}

// SameReplica reports whether two replicas are in the same state.
func SameReplica(a, b *kraft.Replica) bool {
	if !a.Log.SameAs(&b.Log) || !a.Disk.SameAs(&b.Disk) || !a.Snapshots.Same(&b.Snapshots) || !a.Fetching.Contents.SameAs(&b.Fetching.Contents) {
		return false
	}
	x, y := *a, *b
	for _, r := range []*kraft.Replica{&x, &y} {
		r.Log, r.Disk, r.Snapshots, r.Fetching.Contents = kraft.Log{}, kraft.Log{}, kraft.Snapshots{}, kraft.Log{}
	}
	return x == y
}

// Arrow returns a message's name in a diagram, which is the same at its sender and its receiver.
func (id MessageID) Arrow(kind string) string {
	if id.Response {
		return fmt.Sprintf("%s answer %d->%d, correlation %d", kind, id.Sender(), id.Receiver(), id.Corr)
	}
	return fmt.Sprintf("%s %d->%d, correlation %d", kind, id.Sender(), id.Receiver(), id.Corr)
}

type NodeSet uint16

func (s NodeSet) With(n int) NodeSet { return s | 1<<n }

func (s NodeSet) Has(n int) bool { return s>>n&1 == 1 }

// SizeOf identifies a snapshot whose size a process reported.
type SizeOf struct {
	Node int
	Inc  int32
	Name event.SnapshotID
}

// SameMessage reports whether two messages with one id are indistinguishable to their receiver.
func SameMessage(a, b *SentMessage) bool {
	if a == b {
		return true
	}
	if a == nil || b == nil || a.Read != b.Read || a.Open != b.Open || a.Parked != b.Parked || a.Handled != b.Handled || a.Next != b.Next || !a.Msg.Records.SameAs(&b.Msg.Records) {
		return false
	}
	x, y := a.Msg, b.Msg
	x.Records, y.Records = kraft.Log{}, kraft.Log{}
	return x == y
}
