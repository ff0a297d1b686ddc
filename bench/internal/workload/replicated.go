package workload

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
)

// Tune applies the disk, the timeouts and the trace to a Quorate node.
func (c Config) Tune(cfg *node.Config) {
	cfg.FS = diskFS{disk: c.Disk}
	if c.CheckEvery != nil {
		cfg.CheckEvery = *c.CheckEvery
	}
	if c.Quick {
		cfg.Core.ElectionTimeout, cfg.Core.FetchTimeout = 100, 100
	}
	if c.Trace != "" {
		cfg.Trace = filepath.Join(c.Trace, fmt.Sprintf("node-%d.ndjson", c.ID))
	}
}

// Replicated is a node of impl/replicated with a [Counter] and the default settings.
type Replicated struct {
	*replicated.Node
	voters int
}

// OpenReplicated starts a node. It returns only after the quorum's other nodes have started.
func OpenReplicated(c Config, logger *slog.Logger) (r Replicated, err error) {
	cfg := replicated.Config{
		ID: c.ID, Dir: c.Dir, Addr: c.Addrs[c.ID-1], Listen: c.Listen, Bootstrap: true, Join: c.Addrs,
		Machine: &Counter{Padding: c.State}, Logger: logger, Tune: c.Tune,
	}
	if c.Keystore != "" {
		cfg.TLS, err = node.NewTLS(node.TLSConfig{Keystore: c.Keystore, Truststore: c.Truststore, ClientAuth: node.ClientAuthRequired})
		if err != nil {
			return r, err
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	n, err := replicated.Open(ctx, cfg)
	return Replicated{n, len(c.Addrs)}, err
}

// Write implements [Node].
func (r Replicated) Write(ctx context.Context, value []byte) error {
	_, err := r.Apply(ctx, value)
	return err
}

// Leads implements [Node].
func (r Replicated) Leads() bool {
	s := r.Status()
	return s.Leader == s.ID && len(s.Voters) == r.voters
}

// Read implements [Reader].
func (r Replicated) Read(ctx context.Context) (uint64, error) {
	count, err := r.Query(ctx, nil)
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(count), nil
}

// Counter is a [replicated.StateMachine] that counts its commands.
type Counter struct {
	Padding int // the bytes that follow the count in a snapshot
	count   uint64
}

// Apply counts a command.
func (c *Counter) Apply([]byte) []byte {
	c.count++
	return nil
}

// Query returns the count in big-endian order.
func (c *Counter) Query([]byte) []byte { return binary.BigEndian.AppendUint64(nil, c.count) }

// Snapshot captures the count.
func (c *Counter) Snapshot() (func(io.Writer) error, error) {
	count := c.Query(nil)
	return func(w io.Writer) error {
		_, err := w.Write(count)
		zeros := make([]byte, min(c.Padding, 64<<10))
		for left := c.Padding; left > 0 && err == nil; left -= len(zeros) {
			_, err = w.Write(zeros[:min(left, len(zeros))])
		}
		return err
	}, nil
}

// Restore reads a snapshot.
func (c *Counter) Restore(r io.Reader) error {
	if err := binary.Read(r, binary.BigEndian, &c.count); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, r)
	return err
}
