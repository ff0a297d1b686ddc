package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/node/internal/peers"
	"github.com/quorate/quorate/impl/wire"
)

const (
	// scanBytes is the most that a scan asks for at once. A larger batch still arrives whole.
	scanBytes = 1 << 20
	// scanPause is the delay after a response without committed records. A leader would repeat uncommitted ones at once.
	scanPause = 100 * time.Millisecond
)

// Scan passes the committed batches of the leader at addr to r, from the start, until r is done or a request fails. It
// is meant for the project's own programs.
//
// It fetches as replica -1, so the leader neither counts it nor can add it as a voter. All batches come over one
// connection, and so from one cluster. If the peer names another leader, Scan returns that address with its error.
func Scan(ctx context.Context, cfg Config, addr string, r copies.Reader) (leader string, err error) {
	conn, err := DialPeer(ctx, cfg, addr)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	s := &scan{conn: conn.(*peerConn), cfg: &cfg, reader: r}
	s.conn.codec.Told = func(_ core.ReplicaID, e wire.Endpoint) { leader = peers.HostPort(e.Host, e.Port) }
	for err == nil && !s.done {
		before := s.next
		if err = s.fetch(); err != nil || s.done || s.next != before {
			continue
		}
		select {
		case <-time.After(scanPause):
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return leader, err
}

// scan is the position of a [Scan].
type scan struct {
	conn   *peerConn
	cfg    *Config
	reader copies.Reader
	epoch  core.Epoch // the peer's
	// next is the offset after the batches that were read, and lastEpoch the epoch of the last one.
	next      core.Offset
	lastEpoch core.Epoch
	done      bool
	described bool // the reader has the voters
}

// ask sends a request in the peer's epoch, which a refusal reveals.
func (s *scan) ask(q core.Message, configuredBytes int32) (core.Message, error) {
	q.From, q.MaxBytes = core.NoKey, min(cmp.Or(configuredBytes, scanBytes), scanBytes)
	for {
		q.Epoch = s.epoch
		m, err := s.conn.exchangeWithin(&q, s.conn.timeout)
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			return m, fmt.Errorf("%w within %v", copies.ErrNoResponse, s.conn.timeout)
		case err != nil || m.Error == core.None:
			return m, err
		case m.Error != core.FencedLeaderEpoch || m.Epoch <= s.epoch:
			return m, fmt.Errorf("it answers %s", dial.CodeName(m.Error))
		}
		s.epoch = m.Epoch
	}
}

// fetch reads the batches of one response, or the snapshot that it names.
func (s *scan) fetch() error {
	q := core.Message{Kind: core.Fetch, Offset: s.next, LastEpoch: s.lastEpoch, HighWatermark: core.UnknownOffset}
	m, err := s.ask(q, s.cfg.Core.MaxFetchBytes)
	if err == nil && !s.described { // the peer leads, and so can answer
		err, s.described = s.describe(), true
	}
	switch {
	case err != nil:
		return err
	case m.SnapshotID.End > s.next:
		return s.fetchSnapshot(m.SnapshotID)
	case m.SnapshotID != core.NoSnapshot || m.Diverging != core.NoEpochEnd:
		return fmt.Errorf("its log does not continue at offset %d", s.next)
	}
	batches := log.NewBatchesAt(m.Records, int64(s.next), int32(s.lastEpoch))
	for batches.Next() && batches.Batch().End <= int64(m.HighWatermark) {
		b := batches.Batch()
		if s.done, err = s.reader.LogBatch(b, m.HighWatermark); s.done || err != nil {
			return err
		}
		s.next, s.lastEpoch = core.Offset(b.End), core.Epoch(b.Epoch)
	}
	if s.next == m.HighWatermark {
		s.reader.CaughtUp()
	}
	if batches.Pos() == 0 { // Kafka may cut any later batch at the size limit
		return batches.Err()
	}
	return nil
}

// describe passes the leader's static voters to the reader.
func (s *scan) describe() error {
	response, err := s.conn.conn.Ask(wire.DescribeQuorumRequest(), s.conn.timeout)
	if err != nil {
		return fmt.Errorf("asking for its voters: %w", err)
	}
	r := response.(*kmsg.DescribeQuorumResponse)
	switch code := wire.FirstError(r); {
	case code != 0:
		return fmt.Errorf("it answers DescribeQuorum with %s", dial.CodeName(core.ErrorCode(code)))
	case len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1:
		return errors.New("it describes no quorum")
	}
	// A static leader lists itself without a directory id, but may list a follower with the one that it has last sent.
	var ids []int32
	isStatic := false
	for _, voter := range r.Topics[0].Partitions[0].CurrentVoters {
		ids = append(ids, voter.ReplicaID)
		isStatic = isStatic || voter.ReplicaDirectoryID == core.DirectoryID{}
	}
	if !isStatic {
		ids = nil
	}
	return s.reader.StaticVoters(ids)
}

// fetchSnapshot reads a snapshot. It keeps only the batch that a chunk leaves incomplete.
func (s *scan) fetchSnapshot(id core.SnapshotID) error {
	var pending []byte
	for position := int64(0); ; {
		m, err := s.ask(core.Message{Kind: core.FetchSnapshot, SnapshotID: id, Position: position}, s.cfg.Core.MaxSnapshotBytes)
		if err != nil {
			return err
		}
		if m.SnapshotID != id || m.Position != position || len(m.Chunk) == 0 {
			return fmt.Errorf("its snapshot at offset %d does not continue at byte %d", id.End, position)
		}
		position += int64(len(m.Chunk))
		pending = append(pending, m.Chunk...)
		batches := log.NewBatches(pending)
		for batches.Next() {
			if s.done, err = s.reader.SnapshotBatch(batches.Batch(), id); s.done || err != nil {
				return err
			}
		}
		if read := batches.Pos(); read > 0 {
			pending = append(pending[:0], pending[read:]...)
		}
		complete := position >= m.Size
		if complete && len(pending) == 0 {
			s.next, s.lastEpoch = id.End, id.Epoch
			return nil
		}
		if complete || len(pending) > log.MaxBatchBytes {
			return fmt.Errorf("its snapshot at offset %d is damaged: %w", id.End, batches.Err())
		}
	}
}
