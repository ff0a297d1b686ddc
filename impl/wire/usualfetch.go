package wire

import (
	"bytes"
	"encoding/binary"

	"github.com/quorate/quorate/impl/core"
)

// Each commit takes a Fetch request and a response for each replica, and kmsg allocates nested slices for both. This
// file reads their usual form without allocating. Anything else, valid or not, is left to kmsg. A test compares the two.

// cursor reads fields. After a mismatch or the end of the input, it is marked as failed, and returns zeros.
type cursor struct {
	rest   []byte
	failed bool
}

var zeros [16]byte

// fixed returns the next n bytes, at most 16.
func (r *cursor) fixed(n int) []byte {
	if len(r.rest) < n {
		r.failed = true
		return zeros[:n]
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

func (r *cursor) int32() int32 { return int32(binary.BigEndian.Uint32(r.fixed(4))) }
func (r *cursor) int64() int64 { return int64(binary.BigEndian.Uint64(r.fixed(8))) }

// compact returns a compact string or byte array that is not null.
func (r *cursor) compact() []byte {
	size, rest, ok := uvarint(r.rest)
	if !ok || size == 0 || uint64(size-1) > uint64(len(rest)) {
		r.failed = true
		return nil
	}
	r.rest = rest[size-1:]
	return rest[: size-1 : size-1]
}

// accept consumes the given bytes, if they are next.
func (r *cursor) accept(want ...byte) (found bool) {
	r.rest, found = bytes.CutPrefix(r.rest, want)
	return found
}

func (r *cursor) expect(want ...byte) {
	if !r.accept(want...) {
		r.failed = true
	}
}

// expectPartition consumes the start of a list that has only the quorum's partition.
func (r *cursor) expectPartition() {
	r.expect(2)
	r.expect(topicID[:]...)
	r.expect(2, 0, 0, 0, 0)
}

func (r *cursor) done() bool { return !r.failed && len(r.rest) == 0 }

// maxShortName is a length up to which the size of a tagged field with a name takes one byte.
const maxShortName = 100

// readUsualFetchRequest reads a request of version 18 from a replica of the given cluster. If it returns false, m is
// unchanged.
func readUsualFetchRequest(body []byte, cluster string, m *core.Message) bool {
	r := cursor{rest: body}
	maxWait, _, maxBytes := r.int32(), r.int32(), r.int32()
	r.fixed(9) // isolation level and session
	r.expectPartition()
	epoch, offset, lastEpoch := r.int32(), r.int64(), r.int32()
	r.fixed(12) // log start offset, and the partition's size limit

	tags := r.fixed(1)[0]
	directory, highWatermark := [16]byte{}, core.NoHighWatermark
	if tags > 0 && r.accept(0, 16) { // tag and size
		directory = [16]byte(r.fixed(16))
		tags--
	}
	if tags > 0 && r.accept(1, 8) {
		highWatermark = max(core.Offset(r.int64()), core.UnknownOffset)
		tags--
	}
	r.expect(0, 1, 1)                    // no tags of the topic, no forgotten topics, no rack
	r.expect(2, 0, byte(len(cluster)+1)) // two tags: the cluster id,
	sameCluster := string(r.compact()) == cluster && len(cluster) <= maxShortName
	r.expect(1, 13) // and the replica's id and epoch
	id, _ := r.int32(), r.int64()
	r.expect(0)
	if !r.done() || tags > 0 || !sameCluster {
		return false
	}
	m.From, m.HighWatermark = replicaKey(id, directory), highWatermark
	m.Epoch, m.Offset, m.LastEpoch = core.Epoch(epoch), core.Offset(offset), core.Epoch(lastEpoch)
	m.MaxWait, m.MaxBytes = core.Ticks(maxWait), min(max(maxBytes, 0), MaxRecords)
	return true
}

// readUsualFetchResponse reads a response without an error, a divergence or a snapshot, from a leader on the known
// host. If it returns false, m is unchanged.
func (c *Codec) readUsualFetchResponse(body []byte, e Expect, m *core.Message) bool {
	r := cursor{rest: body}
	r.fixed(4)     // throttle time
	r.expect(0, 0) // error
	r.fixed(4)     // session
	r.expectPartition()
	r.expect(0, 0) // the partition's error
	highWatermark := r.int64()
	r.fixed(16) // last stable offset, log start offset
	r.expect(0) // no aborted transactions
	r.fixed(4)  // preferred read replica
	records := r.compact()
	r.expect(1, 1, 9) // one tag: the current leader
	leader, epoch := r.int32(), r.int32()
	r.expect(0, 0) // no tags of the leader or the topic

	known, _ := c.leaderEndpoint(core.ReplicaID(leader))
	r.expect(1, 0, byte(len(known.Host)+12), 2) // one tag: a list of one endpoint
	id, host, port := r.int32(), r.compact(), r.int32()
	r.expect(0, 0) // no rack, no tags
	if !r.done() || string(host) != known.Host || len(host) > maxShortName {
		return false
	}
	answer(m, 0, leader, epoch)
	c.learnEndpoint(id, known.Host, port)
	m.HighWatermark, m.Diverging = core.Offset(highWatermark), core.NoEpochEnd
	if len(records) > 0 {
		m.Records, m.Offset = records, e.Offset
	}
	return true
}
