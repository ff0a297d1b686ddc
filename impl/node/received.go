package node

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/snapshot"
)

// prepareRetry delays the next transfer after [Config].PrepareSnapshot has failed.
const prepareRetry = 100 * time.Millisecond

// prepareSnapshot calls [Config].PrepareSnapshot with a snapshot that was received and is not installed yet.
func (n *Node) prepareSnapshot(id core.SnapshotID) error {
	if n.cfg.PrepareSnapshot == nil {
		return nil
	}
	r, err := n.openReceived(stored(id))
	if err == nil {
		err = errors.Join(recovering(func() error { return n.cfg.PrepareSnapshot(n.group.Ctx, r) }), r.Close())
	}
	if err == nil || n.group.Stopped() {
		n.unprepared.Store(nil)
		return err
	}
	if last := n.unprepared.Swap(&err); last == nil || (*last).Error() != err.Error() {
		n.group.Log().Warn("cannot install the leader's snapshot", "node", int(n.cfg.ID), "error", err)
	}
	time.Sleep(prepareRetry)
	return err
}

func (n *Node) openReceived(id snapshot.ID) (*snapshot.Reader, error) {
	names, err := n.fsys.List(n.logDir())
	if err != nil {
		return nil, err
	}
	stem, _, _ := strings.Cut(id.FileName(), ".")
	for _, name := range names {
		if strings.HasPrefix(name, stem+"-from-") && strings.HasSuffix(name, ".part") {
			return snapshot.OpenFile(n.fsys, path.Join(n.logDir(), name), id)
		}
	}
	return nil, fmt.Errorf("the transfer of snapshot %s was abandoned", id)
}

// prepareTrouble explains why a follower has not installed its leader's snapshot, or is empty.
func (n *Node) prepareTrouble() string {
	if err := n.unprepared.Load(); err != nil && n.State().Fetching != core.NoSnapshot {
		return fmt.Sprintf("cannot install the leader's snapshot: %v", *err)
	}
	return ""
}
