package controller

import (
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
)

// registerBroker handles BrokerRegistration, and logs the outcome. Refusals are logged at most once a second, since
// brokers retry.
func (c *Controller) registerBroker(q *kmsg.BrokerRegistrationRequest) kmsg.Response {
	resp := decided(c, q, brokers.Register).(*kmsg.BrokerRegistrationResponse)
	log := slog.With("node", c.cfg.Node, "broker", q.BrokerID, "incarnation", records.UUID(q.IncarnationID).String())
	switch now, last := time.Now().Unix(), c.refusalLogged.Load(); {
	case resp.ErrorCode == 0:
		log.Info("registered a broker", "brokerEpoch", resp.BrokerEpoch)
	case resp.ErrorCode != notController && now != last && c.refusalLogged.CompareAndSwap(last, now):
		log.Warn("refused to register a broker", "error", kerr.TypedErrorForCode(resp.ErrorCode).Message)
	}
	return resp
}

// decideHeartbeat handles a heartbeat that may change the broker's state, and logs the change.
func (c *Controller) decideHeartbeat(q *kmsg.BrokerHeartbeatRequest) kmsg.Response {
	var wasFenced bool
	resp := decided(c, q, func(m *image.Image, q *kmsg.BrokerHeartbeatRequest, e *brokers.Env) ([][]byte, *kmsg.BrokerHeartbeatResponse) {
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
