package wire

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/quorate/quorate/impl/core"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// processTag is a tagged field of ApiVersions requests and responses, which Kafka and releases up to 0.11 ignore. It holds a
// [Process]: the id as an int32, Replica and Run as uint64s, and then the address.
const processTag = 0x717572

// These codes refuse the ApiVersions request of a [Process]. No other client gets them.
const (
	// OtherProcessResponds means that another process of the replica responds at the replica's address.
	OtherProcessResponds core.ErrorCode = 92 // DUPLICATE_RESOURCE
	// OtherProcessSends means that a request of another process has just arrived. That process may have ended meanwhile.
	OtherProcessSends core.ErrorCode = 101 // DUPLICATE_BROKER_REGISTRATION
)

// Process names one run of a replica. It is zero for a peer that names none.
type Process struct {
	ID core.ReplicaID
	// Replica is the result of [ReplicaDigest], so the copies of a directory share it.
	Replica uint64
	// Run is a random number other than 0.
	Run uint64
	// Addr is the address that the process advertises, if it has one. Responses leave it out.
	Addr string
}

// IsTwinOf reports whether two different processes run one replica.
func (p Process) IsTwinOf(other Process) bool {
	return p.Run != 0 && other.Run != 0 && p.Replica == other.Replica && p.Run != other.Run
}

// ReplicaDigest stands for a replica in messages that precede the login, and so must not show its ids.
func ReplicaDigest(cluster string, k core.ReplicaKey) uint64 {
	sum := sha256.Sum256(append(binary.BigEndian.AppendUint32(k.Directory[:], uint32(k.ID)), cluster...))
	return binary.BigEndian.Uint64(sum[:])
}

// Process returns this node's process, without its address. It is zero unless the node has all of its ids.
func (c *Codec) Process() Process {
	cluster := c.Cluster()
	if c.Node == nil || c.Run == 0 || cluster == "" || c.Directory == (core.DirectoryID{}) {
		return Process{}
	}
	return Process{ID: *c.Node, Replica: ReplicaDigest(cluster, core.ReplicaKey{ID: *c.Node, Directory: c.Directory}), Run: c.Run}
}

func (p Process) setIn(tags *kmsg.Tags) {
	if p.Run != 0 {
		b := binary.BigEndian.AppendUint32(nil, uint32(p.ID))
		b = binary.BigEndian.AppendUint64(b, p.Replica)
		b = binary.BigEndian.AppendUint64(b, p.Run)
		tags.Set(processTag, append(b, p.Addr...))
	}
}

func processIn(tags *kmsg.Tags) (p Process) {
	const fixed, maxAddr = 20, 512
	tags.Each(func(tag uint32, b []byte) {
		if tag == processTag && len(b) >= fixed && len(b) <= fixed+maxAddr {
			p = Process{core.ReplicaID(int32(beUint32(b))), binary.BigEndian.Uint64(b[4:]), binary.BigEndian.Uint64(b[12:]), string(b[fixed:])}
		}
	})
	return p
}
