package controller

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
)

// registerBroker handles BrokerRegistration, and logs the outcome. Refusals are logged at most once a second, since
// brokers retry.
func (c *Controller) registerBroker(ctx context.Context, q *kmsg.BrokerRegistrationRequest) kmsg.Response {
	resp := decided(ctx, c, q, brokers.Register).(*kmsg.BrokerRegistrationResponse)
	log := slog.With("node", c.cfg.Node, "broker", q.BrokerID, "incarnation", records.UUID(q.IncarnationID).String())
	switch now, last := time.Now().Unix(), c.refusalLogged.Load(); {
	case resp.ErrorCode == 0:
		log.Info("registered a broker", "brokerEpoch", resp.BrokerEpoch)
	case resp.ErrorCode != notController && now != last && c.refusalLogged.CompareAndSwap(last, now):
		log.Warn("refused to register a broker", "error", kerr.TypedErrorForCode(resp.ErrorCode).Message)
	}
	return resp
}

// heartbeat handles BrokerHeartbeat. It records the contact at once. Most heartbeats change nothing, and are answered
// from the committed state without waiting for a decision or for the state machine.
func (c *Controller) heartbeat(ctx context.Context, q *kmsg.BrokerHeartbeatRequest) kmsg.Response {
	t := c.awaitTerm(ctx)
	if t == nil {
		return wire.Failed(q, notController, "")
	}
	now := time.Now()
	t.sessions.Heard(q, now)
	m := t.committed.Load()
	if resp := brokers.UnchangedHeartbeat(m, q, t.sessions, now); resp != nil {
		return resp
	}
	if q.CurrentMetadataOffset < m.Brokers[q.BrokerID].Offset {
		// The pipeline predicts offsets without control records, so its offset of the registration may be too low.
		q = new(*q)
		q.CurrentMetadataOffset = -1
	}
	release := t.sessions.Hold(q, now)
	defer func() { release(time.Now()) }()
	return c.decideHeartbeat(ctx, q)
}

// decideHeartbeat handles a heartbeat that may change the broker's state, and logs the change.
func (c *Controller) decideHeartbeat(ctx context.Context, q *kmsg.BrokerHeartbeatRequest) kmsg.Response {
	var wasFenced bool
	resp := decided(ctx, c, q, func(m *image.Image, q *kmsg.BrokerHeartbeatRequest, e *brokers.Env) ([][]byte, *kmsg.BrokerHeartbeatResponse) {
		wasFenced = m.Brokers[q.BrokerID] != nil && m.Brokers[q.BrokerID].Fenced
		return brokers.Heartbeat(m, q, e)
	}).(*kmsg.BrokerHeartbeatResponse)
	switch {
	case resp.ErrorCode != 0 || resp.IsFenced == wasFenced:
	case resp.IsFenced:
		slog.Info("fenced a broker at its request", "node", c.cfg.Node, "broker", q.BrokerID, "shutdown", q.WantShutdown)
	default:
		slog.Info("unfenced a broker", "node", c.cfg.Node, "broker", q.BrokerID)
	}
	return resp
}

// assignDirectories handles AssignReplicasToDirs, and warns of directories that the broker does not have.
func (c *Controller) assignDirectories(ctx context.Context, q *kmsg.AssignReplicasToDirsRequest) kmsg.Response {
	resp := decided(ctx, c, q, brokers.AssignReplicasToDirs).(*kmsg.AssignReplicasToDirsResponse)
	for _, dir := range resp.Directories {
		if slices.ContainsFunc(dir.Topics, func(t kmsg.AssignReplicasToDirsResponseDirectoryTopic) bool {
			return slices.ContainsFunc(t.Partitions, func(p kmsg.AssignReplicasToDirsResponseDirectoryTopicPartition) bool {
				return p.ErrorCode == kerr.LogDirNotFound.Code
			})
		}) {
			slog.Warn("refused to assign replicas to a directory that the broker did not register: check for a second process with its node.id",
				"node", c.cfg.Node, "broker", q.BrokerID, "directory", records.UUID(dir.ID).String())
			break
		}
	}
	return resp
}
