package step

import (
	"cmp"
	"fmt"
	"maps"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
)

// MessageID is the identity of a message.
type MessageID struct {
	Conn     event.Conn
	Corr     int32
	Response bool
}

func IDOf(m *event.Message) MessageID { return MessageID{m.Conn, m.Correlation, m.Response} }

// Sender and receiver are node ids.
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

// Letter is a message that was sent. It is never changed. A response is gone when
// it is handled. A request stays for a while, since a copy of it may come.
type Letter struct {
	Msg kraft.Msg
	// Next is another message of the same identity: the response to a copy.
	Next *Letter
	// Read is the number under which the sender knows the read that it confirms.
	Read int64
	// Parked and handled: what was done with the request; gen is when.
	Parked, Handled bool
	Gen             int64
	// Open: of the records, which are all that there were, a part was sent, and it is not
	// known which.
	Open bool
	// Inc is the incarnation of the receiver when it was sent.
	Inc int32
	// By is the event that sent it.
	By Origin
	// Past is what its sender knew of recordings that begin late. assumed: no event sends
	// it. unread: the number of the read is not known.
	Past            NodeSet
	Assumed, Unread bool
}

// Origin is where an event stands: its place in its node's events, and its line.
type Origin struct {
	Node        int32
	Index, Line int64
}

// DigestKey names a record: who wrote it, in which epoch, where. Two logs that hold
// it are equal up to it, so they have one digest there.
type DigestKey struct {
	End    kraft.Offset
	epoch  kraft.Epoch
	origin kraft.ID
	life   uint8
}

// Noted is a digest and the event that had it first; node 0: none had to say it.
type Noted struct {
	Digest uint64
	Node   int32
	Line   int64
}

// DigestOf is the digest that an event gives of its log, if it gives one.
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
	return DigestKey{l.End(), r.Epoch, r.Origin, r.Life}
}

// Hash is a number for a message, equal for equal ones.
func (id MessageID) Hash() uint64 {
	h := uint64(0)
	for _, x := range [...]uint64{uint64(uint32(id.Conn.From)), uint64(uint32(id.Conn.To)), uint64(uint32(id.Conn.Inc)), uint64(id.Conn.N), uint64(uint32(id.Corr)), uint64(len(Direction(id.Response)))} {
		h = (h ^ x + 1) * 0x9e3779b97f4a7c15
		h ^= h >> 29
	}
	return h
}

func CompareID(a, b MessageID) int {
	return cmp.Or(cmp.Compare(a.Conn.From, b.Conn.From), cmp.Compare(a.Conn.To, b.Conn.To), cmp.Compare(a.Conn.Inc, b.Conn.Inc),
		cmp.Compare(a.Conn.N, b.Conn.N), cmp.Compare(a.Corr, b.Corr), cmp.Compare(Direction(a.Response), Direction(b.Response)))
}

// View is what an event is held against beside its replica.
type View struct {
	Replicas [kraft.MaxReplicas]kraft.Replica
	// Reading is the number of the read that a leader has in progress.
	Reading [kraft.MaxReplicas]int64
	// Mute: the last event left out what it should have sent, so it must be the
	// last of its incarnation.
	Mute [kraft.MaxReplicas]bool
	// Digestless: the log began with a snapshot of which the process knows no digest.
	Digestless [kraft.MaxReplicas]bool
	Shared
}

// Shared is what events leave for later ones, of any node.
type Shared struct {
	Bag     map[MessageID]*Letter
	Digests map[DigestKey]Noted
	Sizes   map[SizeOf]int64 // of snapshots, as processes said
}

// Copy is one that can be changed.
func (s *Shared) Copy() Shared {
	return Shared{maps.Clone(s.Bag), maps.Clone(s.Digests), maps.Clone(s.Sizes)}
}

// Same says whether the same messages are there, and the same records have the same digests,
// whoever noted them.
func (s *Shared) Same(o *Shared) bool {
	return maps.EqualFunc(s.Bag, o.Bag, SameLetter) && maps.EqualFunc(s.Digests, o.Digests, func(x, y Noted) bool { return x.Digest == y.Digest })
}

// SameReplica says whether two replicas are in the same state.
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

// Arrow names a message in a picture, the same where it is sent and where it is handled.
func (id MessageID) Arrow(kind string) string {
	if id.Response {
		return fmt.Sprintf("%s answer %d->%d, correlation %d", kind, id.Sender(), id.Receiver(), id.Corr)
	}
	return fmt.Sprintf("%s %d->%d, correlation %d", kind, id.Sender(), id.Receiver(), id.Corr)
}

type NodeSet uint16

func (s NodeSet) With(n int) NodeSet { return s | 1<<n }

func (s NodeSet) Has(n int) bool { return s>>n&1 == 1 }

// SizeOf names the snapshot whose size a process said.
type SizeOf struct {
	Node int
	Inc  int32
	Name event.SnapshotID
}

// SameLetter says whether two messages of one name are the same to whoever handles them.
func SameLetter(a, b *Letter) bool {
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
