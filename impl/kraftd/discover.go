package kraftd

import (
	"context"
	"fmt"
	"log/slog"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/supervisor"
	"github.com/quorate/quorate/impl/metaprops"
	event "github.com/quorate/quorate/traces/event/setup"
)

// discover learns the cluster id from a leader and stores it, before the node has a replica (KIP-1262).
func (p *program) discover(ctx context.Context) error {
	// A port that is in use should end the start now, and not after the wait.
	if err := p.supervisor.Listen(); err != nil {
		return err
	}
	if err := p.showAbsence(supervisor.Status{Why: "starts"}); err != nil {
		return err
	}
	id, err := p.supervisor.Discover(ctx, supervisor.Discovery{
		Addrs:   p.quorumAddrs(),
		Timeout: p.file.Quorum.Registration,
		Remedy:  "format this node with -cluster-id: stop it, and run " + formatCommand(p.file),
		Record:  func(e event.Event) { p.options.record("Read", e) },
	})
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w: %w", ErrNotAdmitted, err)
		p.recordTimeout(err)
	}
	if err != nil {
		return err
	}
	if err := p.checkGivenID(id); err != nil {
		return err
	}
	p.options.record("Adopt", event.Event{ID: &id})
	if err := p.storeID(p.host().FS, id, p.log); err != nil {
		return err
	}
	p.node.ClusterID = id
	p.log.Info("learned the cluster id", "cluster", id)
	return nil
}

// checkGivenID refuses the id that a node has learned from its cluster, if the user has given another. The next start would.
func (o *options) checkGivenID(learned string) error {
	if o.givenID == "" || o.givenID == learned {
		return nil
	}
	return fmt.Errorf("CLUSTER_ID is %q, but the controllers at %s are of cluster %q: correct the variable or the addresses",
		o.givenID, strings.Join(o.quorumAddrs(), ", "), learned)
}

// storeID writes a committed cluster id to every directory, the metadata log's last. Only then may the node use it.
func (o *options) storeID(fsys fs.FS, id string, log *slog.Logger) error {
	if err := o.persist(fsys, metaprops.Adopting(o.dirs, id), log); err != nil {
		return fmt.Errorf("persist cluster id %q: %w", id, err)
	}
	o.recordID(id)
	return nil
}

// quorumAddrs returns the configured addresses of the controllers.
func (o *options) quorumAddrs() (addrs []string) {
	for _, v := range o.node.Voters {
		addrs = append(addrs, v.Addr)
	}
	return append(addrs, o.node.Bootstrap...)
}
