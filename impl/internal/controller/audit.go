package controller

import (
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
)

// Brokers forward administrative requests without logging or authorizing them, so only the active controller can
// record who changed something, and who was refused. A line names resources and keys, but never a value.

const (
	// auditLines is the number of lines of one kind that are logged in a second.
	auditLines = 100
	// auditNames and auditNameBytes bound the names in one line.
	auditNames, auditNameBytes = 20, 300
)

// auditLog has a limit for each kind of line, so that a flood of one does not hide the others.
type auditLog struct{ changes, refusals, denials, elections lineLimit }

// lineLimit admits auditLines lines in each second.
type lineLimit struct {
	mu              sync.Mutex
	second          int64 // guarded by mu, as are the following fields
	logged, omitted int
}

// admit reports whether to log a line. If so, the logger reports how many lines were omitted before it.
func (l *lineLimit) admit(node int32) (log *slog.Logger, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now().Unix(); now != l.second {
		l.second, l.logged = now, 0
	}
	if l.logged == auditLines {
		l.omitted++
		return nil, false
	}
	log = slog.With("node", node)
	if l.omitted > 0 {
		log = log.With("omitted", l.omitted)
	}
	l.logged, l.omitted = l.logged+1, 0
	return log, true
}

// administrative lists the requests with which clients change metadata.
var administrative = map[kmsg.Key]bool{
	kmsg.CreateTopics: true, kmsg.DeleteTopics: true, kmsg.CreatePartitions: true,
	kmsg.AlterConfigs: true, kmsg.IncrementalAlterConfigs: true, kmsg.AlterClientQuotas: true,
	kmsg.CreateACLs: true, kmsg.DeleteACLs: true, kmsg.AlterUserSCRAMCredentials: true,
	kmsg.CreateDelegationToken: true, kmsg.RenewDelegationToken: true, kmsg.ExpireDelegationToken: true,
	kmsg.ElectLeaders: true, kmsg.AlterPartitionAssignments: true, kmsg.UpdateFeatures: true,
	kmsg.UnregisterBroker: true, kmsg.UnregisterController: true,
}

var denials = []*kerr.Error{
	kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.DelegationTokenAuthorizationFailed,
}

// audit logs an administrative request that this controller has decided.
func (c *Controller) audit(who node.Caller, q kmsg.Request, resp kmsg.Response) {
	if resp == nil || !administrative[kmsg.Key(q.Key())] {
		return
	}
	code := int16(wire.FirstError(resp))
	denial := slices.IndexFunc(denials, func(e *kerr.Error) bool { return code != 0 && wire.HasError(resp, e.Code) })
	if denial >= 0 {
		c.logDenial(who, q, resp, denials[denial].Message)
	}
	changes := subjectsOf(q, resp)
	mayHaveChanged := !changes.validateOnly && (code == 0 || code == requestTimedOut || changes.partly)
	limit, message := &c.audits.changes, "handled an administrative request"
	switch {
	case mayHaveChanged:
	case code == 0, code == notController, denial >= 0: // clients repeat the second at the leader
		return
	default:
		limit, message = &c.audits.refusals, "refused an administrative request"
	}
	if log, ok := limit.admit(c.cfg.Node); ok {
		log = log.With(changes.fields(who, q)...)
		if code != 0 {
			log = log.With("error", kerr.TypedErrorForCode(code).Message).With(refusalFields(q, resp)...)
		}
		log.Info(message)
	}
}

// logDenial logs a request that was denied in whole or in part. resp may be nil.
func (c *Controller) logDenial(who node.Caller, q kmsg.Request, resp kmsg.Response, why string) {
	if log, ok := c.audits.denials.admit(c.cfg.Node); ok {
		log.Info("denied a request", append(subjectsOf(q, resp).fields(who, q), "reason", clip(why))...)
	}
}

// logUncleanElections logs the unclean elections of a batch that was just applied.
func (c *Controller) logUncleanElections(b node.Batch) {
	for _, r := range b.Records {
		record, _, _ := records.Decode(r.Value)
		change, ok := record.(*records.PartitionChangeRecord)
		if !ok || change.LeaderRecoveryState <= 0 || change.Leader <= image.NoLeader {
			continue
		}
		c.mu.RLock()
		topic := c.image.TopicOf(change.TopicID)
		c.mu.RUnlock()
		if topic == nil { // a later record has deleted it
			continue
		}
		if log, ok := c.audits.elections.admit(c.cfg.Node); ok {
			log.Warn("elected a replica that was not in sync, so messages may be lost",
				"topic", topic.Name, "partition", change.PartitionID, "leader", change.Leader, "offset", r.Offset)
		}
	}
}
