package controller

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"syscall"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
)

// bootstrap holds the records that this node writes if it turns out to be the first leader.
type bootstrap struct {
	source   string
	records  [][]byte
	version  metadata.Version
	features map[string]int16
	cluster  string
}

// Legacy is the bootstrap.checkpoint file, as read at startup.
type Legacy struct {
	// Name is the file's name, or empty if there is no such file.
	Name    string
	Records [][]byte
	// Err is the error from reading the file. It is reported only if the file is needed.
	Err error
}

// LoadBootstrap implements [node.Bootstrapper]. It keeps the zero checkpoint's records without applying them. If
// there are any, they take precedence over bootstrap.checkpoint and the default (KIP-1170).
func (c *Controller) LoadBootstrap(r node.SnapshotReader) error {
	var records [][]byte
	err := r.Records(func(b []byte) error {
		records = append(records, slices.Clone(b))
		return nil
	})
	if err != nil {
		return err
	}
	begun := start{zero: true, records: records}
	defer func() { c.begins(begun) }()
	if len(records) == 0 {
		return nil
	}
	begun.refused = true
	b, err := newBootstrap(c.cfg.ZeroName, records)
	if err != nil {
		return err
	}
	if own := c.knownID(); own != "" && b.cluster != "" && own != b.cluster {
		return fmt.Errorf("the bootstrap metadata has cluster id %q, but meta.properties has %q", b.cluster, own)
	}
	slog.Info("loaded bootstrap metadata", "node", c.cfg.Node, "source", b.source, "records", len(records), "metadata.version", b.version.String(), "digest", digest(records))
	if c.cfg.Legacy.Name != "" {
		slog.Warn("found two sources of bootstrap metadata: using the zero checkpoint and ignoring bootstrap.checkpoint",
			"node", c.cfg.Node, "zero", c.cfg.ZeroName, "ignored", c.cfg.Legacy.Name)
		begun.warned = true
	}
	begun.refused = false
	c.zero = &b
	return nil
}

// digest identifies a set of bootstrap records in log messages, so that operators can compare the controllers.
// Nothing else checks that all controllers have the same records.
func digest(records [][]byte) string {
	h := sha256.New()
	for _, r := range records {
		h.Write(r)
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// source chooses where the bootstrap comes from. It parses only that source, since an unused one may be too old to
// parse.
func (c *Controller) source() (bootstrap, error) {
	if c.zero != nil {
		return *c.zero, nil
	}
	l := c.cfg.Legacy
	switch {
	case errors.Is(l.Err, syscall.EMFILE), errors.Is(l.Err, syscall.ENFILE): // the next start may be able to read it
		return bootstrap{}, l.Err
	case l.Err != nil:
		// The cause is not wrapped. The node would take it for damage of its log, which a repair could fix.
		return bootstrap{}, fmt.Errorf("the cluster has no bootstrap yet, and %s is unusable: %v: "+
			"make that file readable, restore it, or copy another controller's", metadata.LegacyFile, l.Err)
	case l.Name != "" && len(l.Records) > 0:
		return newBootstrap(l.Name, l.Records)
	}
	version := c.cfg.DefaultVersion
	if version == 0 {
		version = metadata.LatestProduction
	}
	return newBootstrap("the default", [][]byte{metadata.AppendFeatureLevel(nil, metadata.VersionFeature, int16(version))})
}

// newBootstrap parses the records of a bootstrap, and returns an error if they could not be applied.
func newBootstrap(source string, records [][]byte) (bootstrap, error) {
	b := bootstrap{source: source, records: records}
	s := newState()
	for i, r := range records {
		if d, err := metadata.Decode(r); err == nil && slices.Contains([]uint64{
			metadata.TypeBeginTransaction, metadata.TypeEndTransaction, metadata.TypeAbortTransaction,
		}, d.Type) {
			return b, fmt.Errorf("%s: record %d: %s is not allowed in bootstrap metadata", source, i, d)
		}
		if err := s.replay(r, -1); err != nil {
			return b, fmt.Errorf("%s: record %d: %w", source, i, err)
		}
	}
	b.version, b.features, b.cluster = s.image.Version(), s.image.Features, s.log.Cluster
	switch {
	case b.version == 0:
		return b, fmt.Errorf("%s: %w", source, errNoVersion)
	case !b.version.Known():
		return b, fmt.Errorf("%s: metadata.version %s is not supported: want %s to %s", source, b.version, metadata.MinVersion, metadata.MaxVersion)
	}
	return b, nil
}

var errNoVersion = errors.New("the bootstrap metadata does not set a metadata.version")
