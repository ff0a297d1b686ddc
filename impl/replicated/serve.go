package replicated

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// The leader's side of a call, and of its own requests. It makes one attempt at each request and never retries: the response
// says whether the caller may. Commands are proposed in the order of the call, and answered once the machine has executed them.

const (
	// maxResponseBytes bounds the results in one response, except for the first. The others are retried.
	maxResponseBytes = 16 << 20
	// serveTimeout limits the time spent on a forwarded request, in case the follower has abandoned it.
	serveTimeout = time.Minute
)

// onCall serves the requests of another node.
func (n *Node) onCall(ctx context.Context, call []byte) []byte {
	<-n.started
	if len(call) == 0 { // a new node looks for its cluster (discover.go)
		return n.describeCluster(ctx)
	}
	requests := decode(call)
	if len(requests) == 0 {
		return nil
	}
	cluster, requests := requests[0], requests[1:]
	if string(cluster.body) != n.cfg.ClusterID {
		refusal := failure(kindRetry, "the node at %s %s", n.cfg.Advertised, reasonOtherCluster)
		return encode(slices.Repeat([]message{refusal}, len(requests)))
	}
	if n.isFounding() {
		return encode(slices.Repeat([]message{failure(kindRetry, "the cluster is being created")}, len(requests)))
	}
	replication := time.Duration(core.TransitTime(int64(len(call)))) * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, serveTimeout+replication)
	defer cancel()
	responses := n.serveAll(ctx, requests)
	n.completeResponses(requests, responses)
	return encode(responses)
}

// completeResponses adds the leader's report, which must cover the commands of the call, and so comes after they are served. It also
// drops the results that do not fit. The follower repeats those commands, and their sessions still have the results.
func (n *Node) completeResponses(requests, responses []message) {
	size := 0
	for i, r := range responses {
		if requests[i].kind == kindCost {
			responses[i] = leaderReport{cost: int64(n.meter.Cost()), applied: n.node.State().Applied, maxCommands: maxLongCall}.message()
			continue
		}
		size += len(r.body)
		if size > maxResponseBytes {
			responses[i] = failure(kindUnknown, "the results did not fit into one response")
		}
	}
}

// serveAll serves the requests of a call at the same time, except for kindCost. Its reads share one round, and its commands
// one batch.
func (n *Node) serveAll(ctx context.Context, requests []message) []message {
	responses := make([]message, len(requests))
	var reads []int
	commands := make([]int, 0, len(requests))
	var serving sync.WaitGroup
	for i, q := range requests {
		switch {
		case q.kind == kindCost: // onCall answers it after the others
		case q.kind == kindRead:
			reads = append(reads, i)
		case q.kind == kindCommand && isCommand(q.body):
			commands = append(commands, i)
		default:
			serving.Go(func() { responses[i] = n.serve(ctx, q) })
		}
	}
	if len(commands) > 0 {
		n.serveInOrder(ctx, requests, commands, responses)
	}
	if len(reads) > 0 { // only an older follower sends them with commands
		index := n.serve(ctx, message{kind: kindRead})
		for _, i := range reads {
			responses[i] = index
		}
	}
	serving.Wait()
	return responses
}

// serveInOrder proposes the commands at some indexes in their order, in as few batches as the limits allow, and sets their
// responses. It proposes none after one that must be retried.
func (n *Node) serveInOrder(ctx context.Context, requests []message, indexes []int, responses []message) {
	if n.overloaded(new(n.node.State())) {
		refuse(indexes, responses, reasonOverloaded)
		return
	}
	if n.isTooMuchWork(len(indexes)) {
		n.serveHalves(ctx, requests, indexes, responses)
		return
	}
	records := make([][]byte, len(indexes))
	for k, i := range indexes {
		records[k] = requests[i].body
	}
	base, _, err := n.node.Propose(ctx, records)
	if errors.Is(err, node.ErrTooLarge) && len(indexes) > 1 {
		n.serveHalves(ctx, requests, indexes, responses)
		return
	}
	if err != nil {
		failed := response(nil, err)
		for _, i := range indexes {
			responses[i] = failed
		}
		return
	}
	n.machine.Results(records, base, func(h session.Header, result []byte, outcome session.Outcome) {
		responses[indexes[0]] = commandResponse(h, result, outcome)
		indexes = indexes[1:]
	})
}

// serveHalves is serveInOrder for one half of the commands after the other. Other callers' commands may come between them.
func (n *Node) serveHalves(ctx context.Context, requests []message, indexes []int, responses []message) {
	first, second := indexes[:len(indexes)/2], indexes[len(indexes)/2:]
	n.serveInOrder(ctx, requests, first, responses)
	if last := first[len(first)-1]; responses[last].asksForRetry() {
		refuse(second, responses, "an earlier command must be retried")
		return
	}
	n.serveInOrder(ctx, requests, second, responses)
}

// refuse asks for a retry of the requests at some indexes.
func refuse(indexes []int, responses []message, why string) {
	refusal := failure(kindRetry, "%s", why)
	for _, i := range indexes {
		responses[i] = refusal
	}
}

func isCommand(record []byte) bool {
	_, _, ok := session.ParseCommand(record)
	return ok
}

// serve makes one attempt at a request. Except for kindProgress, it succeeds only at the leader.
func (n *Node) serve(ctx context.Context, q message) message {
	var offset int64
	var err error
	switch q.kind {
	case kindApplied:
		offset, err = n.node.Read(ctx)
	case kindRead:
		offset, err = n.node.ReadIndex(ctx)
	case kindTrip:
		offset, err = n.node.ReadIndex(ctx)
		body := binary.AppendVarint(nil, offset)
		body = binary.AppendVarint(body, int64(n.node.Node().CommitLatency()))
		return response(body, err)
	case kindOpen:
		const nonceSize = 8
		if len(q.body) != nonceSize {
			return failure(kindRefused, "the request is malformed")
		}
		offset, _, err = n.node.Propose(ctx, [][]byte{session.OpenRecord(binary.BigEndian.Uint64(q.body))})
	case kindCommand: // only one that cannot be parsed, which in the log would stop every node
		return failure(kindRefused, "the request is malformed")
	case kindAdd, kindRemove, kindTransfer:
		var c change
		if json.Unmarshal(q.body, &c) != nil {
			return failure(kindRefused, "the request is malformed")
		}
		return n.serveChange(ctx, q.kind, c)
	case kindProgress:
		body, _ := json.Marshal(n.progress()) // strings and numbers cannot fail
		return message{kind: kindOK, body: body}
	default:
		return failure(kindRefused, "the leader does not support request %d: upgrade it", q.kind)
	}
	return response(binary.AppendVarint(nil, offset), err)
}

// appendResults appends the responses to commands whose records have been applied, from the offset base on.
func (n *Node) appendResults(responses []message, records [][]byte, base int64) []message {
	n.machine.Results(records, base, func(h session.Header, result []byte, outcome session.Outcome) {
		responses = append(responses, commandResponse(h, result, outcome))
	})
	return responses
}

// commandResponse converts the outcome of a command that is in the log.
func commandResponse(h session.Header, result []byte, outcome session.Outcome) message {
	switch outcome {
	case session.Executed:
		return message{kind: kindOK, body: result}
	case session.Oversized:
		return failure(kindOversized, "the command was executed, but its result is too large to return")
	case session.Stale:
		return failure(kindForgotten, "the session has already executed a command after number %d", h.Seq)
	case session.Expired:
		return failure(kindExpired, "the session has expired or belongs to another cluster")
	}
	return failure(kindForgotten, "the session has expired")
}

// response converts the outcome of an operation of the underlying node.
func response(body []byte, err error) message {
	var op *node.OpError
	switch {
	case err == nil:
		return message{kind: kindOK, body: body}
	case !errors.As(err, &op):
		return failure(kindUnknown, "%v", err)
	case op.Unknown:
		known := *op
		known.Unknown = false // the caller adds the unknown outcome itself
		return failure(kindUnknown, "%v", &known)
	case op.Code == core.InvalidRequest && errors.Is(err, ErrNoMajority):
		return failure(kindNoMajority, "%s", strings.TrimPrefix(op.Reason, ErrNoMajority.Error()+": "))
	case op.Code == core.NotLeaderOrFollower:
		return failure(kindRetry, reasonNoLeader)
	case op.Code == core.DuplicateVoter, op.Code == core.VoterNotFound:
		// The voters have changed since serveChange read them, perhaps by an earlier attempt at the same change.
		return failure(kindRetry, "%v", err)
	case op.Code == core.None, op.Code == core.RequestTimedOut, op.Code == core.ThrottlingQuotaExceeded: // these causes are temporary
		return failure(kindRetry, "%v", err)
	}
	return failure(kindRefused, "%v", err)
}
