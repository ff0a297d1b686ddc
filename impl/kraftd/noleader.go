package kraftd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/wire"
)

// An orchestrator may stop a node that is not ready, whatever the others do. If all voters became unready in an
// election, it could stop a majority. So a voter that has been ready stays so, unless the fault may be its own.

// ownFault returns "" if a voter has no leader because the quorum has none. Otherwise it returns the reason.
func (m *membership) ownFault(ctx context.Context) string {
	voters := m.node.State().VoterSet.Voters
	type outcome struct {
		id       core.ReplicaID
		response kmsg.Response
		err      error
	}
	outcomes, asked := make(chan outcome, len(voters)), 0
	for _, v := range voters {
		addr := m.address(v.Key.ID, m.cfg.ListenerName)
		if v.Key.ID == m.cfg.ID || addr == "" {
			continue
		}
		asked++
		go func() {
			response, err := m.node.AskNode(ctx, v.Key.ID, addr, wire.DescribeQuorumRequest())
			outcomes <- outcome{v.Key.ID, response, err}
		}()
	}
	connected := false
	for range asked {
		o := <-outcomes
		if o.err == nil && wire.FirstError(o.response) == 0 {
			return fmt.Sprintf("does not follow node %d, which leads", o.id)
		}
		connected = connected || o.err == nil || isStopped(o.err)
	}
	if !connected {
		return "has no leader, and reaches no other voter"
	}
	return ""
}

// isStopped reports whether an error shows that the network works and a peer does not run. The name of a deleted pod
// has no address.
func isStopped(err error) bool {
	lookup, isLookup := errors.AsType[*net.DNSError](err)
	return errors.Is(err, syscall.ECONNREFUSED) || isLookup && lookup.IsNotFound
}
