package controller

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
)

type (
	assignRequest  = kmsg.AssignReplicasToDirsRequest
	assignResponse = kmsg.AssignReplicasToDirsResponse
)

// assignDirectories handles AssignReplicasToDirs, and warns of directories that the broker does not have.
func (c *Controller) assignDirectories(ctx context.Context, q *kmsg.AssignReplicasToDirsRequest) kmsg.Response {
	t := c.awaitTerm(ctx)
	if t == nil {
		return wire.Failed(q, notController, "")
	}
	resp := c.assignWhenConfirmed(ctx, t, q)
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

// maxHeartbeatWait is less than the timeout of a broker's requests, which is 30 s.
const maxHeartbeatWait = 20 * time.Second

// assignWhenConfirmed decides an assignment, after the broker's next heartbeat if [brokers.NeedsHeartbeat]. A broker
// repeats an assignment after any error of the whole request (AssignmentsManager).
func (c *Controller) assignWhenConfirmed(ctx context.Context, t *term, q *assignRequest) *assignResponse {
	arrived, timeout := time.Now(), time.After(maxHeartbeatWait)
	for {
		var news <-chan struct{}
		resp := decided(ctx, c, q, func(m *image.Image, q *assignRequest, e *brokers.Env) ([][]byte, *assignResponse) {
			if brokers.NeedsHeartbeat(m, q) {
				next := t.assignments.next(q.BrokerID) // before Confirms, so that no heartbeat is missed
				if !e.Sessions.Confirms(q, arrived) {
					news = next
					return nil, q.ResponseKind().(*assignResponse)
				}
			}
			return brokers.AssignReplicasToDirs(m, q, e)
		}).(*assignResponse)
		if resp.ErrorCode != 0 || news == nil {
			return resp
		}
		select {
		case <-news:
			continue
		case <-t.ended:
			resp.ErrorCode = notController
		case <-timeout:
			resp.ErrorCode = kerr.RequestTimedOut.Code
		case <-ctx.Done():
			resp.ErrorCode = kerr.RequestTimedOut.Code
		}
		return resp
	}
}

// waitingAssignments wakes the assignments of a broker after its heartbeats and registrations.
type waitingAssignments struct {
	mu       sync.Mutex
	byBroker map[int32]chan struct{}
}

// next returns a channel that the next wake for a registered broker closes.
func (w *waitingAssignments) next(broker int32) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byBroker == nil {
		w.byBroker = map[int32]chan struct{}{}
	}
	if w.byBroker[broker] == nil {
		w.byBroker[broker] = make(chan struct{})
	}
	return w.byBroker[broker]
}

func (w *waitingAssignments) wake(broker int32) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if news := w.byBroker[broker]; news != nil {
		close(news)
		delete(w.byBroker, broker)
	}
}
