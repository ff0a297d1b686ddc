package workload

import (
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
)

// Tune applies the disk, the timeouts and the trace to a Quorate node.
func (c Config) Tune(cfg *node.Config) {
	cfg.FS = diskFS{disk: c.Disk}
	if c.CheckEvery != nil {
		cfg.CheckEvery = *c.CheckEvery
	}
	if c.Timeout > 0 {
		ticks := core.Ticks(c.Timeout.Milliseconds())
		cfg.Core.ElectionTimeout, cfg.Core.FetchTimeout = ticks, ticks
	}
	if c.Trace != "" {
		cfg.Trace = filepath.Join(c.Trace, fmt.Sprintf("node-%d.ndjson", c.ID))
		cfg.TraceKey = []byte("the key of all nodes in a benchmark")
	}
}

// Replicated is a node of impl/replicated with a [Counter] and the default settings.
type Replicated struct {
	*replicated.Node
	voters int
}

// OpenReplicated starts a node. It returns only after the quorum's other nodes have started.
func OpenReplicated(c Config, logger *slog.Logger) (r Replicated, err error) {
	addr := c.Listen
	if !c.Observer {
		addr = c.Addrs[c.ID-1]
	}
	cfg := replicated.Config{
		ID: c.ID, Dir: c.Dir, Addr: addr, Listen: c.Listen, Bootstrap: !c.Observer, Join: c.Addrs,
		Observer: c.Observer, Machine: c.NewCounter(), Logger: logger, Tune: c.Tune,
	}
	if c.Adjust != nil {
		c.Adjust(&cfg)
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

// Scan implements [Scanner].
func (r Replicated) Scan() error {
	_, err := r.QueryStale(ScanQuery)
	return err
}

// Submit implements [Submitter].
func (r Replicated) Submit(ctx context.Context, value []byte) (wait func() error) {
	future := r.Node.Submit(ctx, value)
	return func() error {
		_, err := future.Result()
		return err
	}
}
