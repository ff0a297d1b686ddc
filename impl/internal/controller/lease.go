package controller

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// A node that is stuck in a write never calls LeaderChange. If it went on answering heartbeats, the brokers would stay
// with it, and its successor would fence them. Kafka's controller is silent in that case, since each response waits for
// the earlier records (QuorumController.ControllerWriteEvent), and its brokers time out. Here, heartbeats do not wait,
// so a term ends with the node's lease.

// leased is a [Quorum] that knows whether a majority has recently followed it.
type leased interface {
	State() node.State
	WhileLeading(ctx context.Context, epoch int32) (context.Context, context.CancelFunc)
}

var _ leased = (*node.Node)(nil)

// leadsIn reports whether the node has recent evidence that it leads in an epoch.
func (c *Controller) leadsIn(epoch int32) bool {
	if q := c.quorum.Load(); q != nil {
		if n, ok := (*q).(leased); ok {
			s := n.State()
			return s.Role == core.Leader && int32(s.Epoch) == epoch
		}
	}
	return true
}

// brokerRequestTimeout is the default of a broker's controller.quorum.request.timeout.ms.
const brokerRequestTimeout = 2 * time.Second

// searchTime returns how long after an election a broker may still take the former leader for the current one. That one's lease
// must end. If it then stops responding, two fetches can time out: the pending one, and the first to a bootstrap server, which
// may be the same node (KafkaRaftClient.pollFollowerAsObserver).
func (c *Controller) searchTime() time.Duration {
	if c.cfg.FetchTimeout == 0 {
		return 0
	}
	lease := c.cfg.FetchTimeout * 3 / 2
	return lease + 2*brokerRequestTimeout
}

// allVotersFollow reports whether each voter would send a broker to this term's leader.
func (c *Controller) allVotersFollow(t *term) bool {
	n, ok := (*c.quorum.Load()).(interface{ AllVotersFollow(context.Context) bool })
	return ok && n.AllVotersFollow(t.lease)
}

// watchLease returns the lease of a term.
func (c *Controller) watchLease(epoch int32) context.Context {
	lease, end := context.WithCancel(context.Background())
	go func() {
		<-c.used
		if n, ok := (*c.quorum.Load()).(leased); ok {
			leading, cancel := n.WhileLeading(lease, epoch)
			<-leading.Done()
			cancel()
			end()
		}
	}()
	return lease
}

// outcome converts the error of a call with the term's lease.
func (t *term) outcome(err error) error {
	if errors.Is(err, context.Canceled) && t.lease.Err() != nil {
		return fmt.Errorf("%w: %w", node.ErrNotLeader, err)
	}
	return err
}
