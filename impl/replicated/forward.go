package replicated

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// How a request reaches the leader. do repeats ask, which serves the request here if this node leads, and otherwise makes a call.
// Commands have their own retries (groupsend.go, stream.go), and enter at forwardCommands.
//
// Invariant: a failed call yields kindRetry only if its requests cannot have been served, and kindUnknown otherwise.

// do sends a request to the leader, and retries until it gets a final response.
func (n *Node) do(ctx context.Context, q message) ([]byte, error) {
	var r message
	var reason string
	unknown := false
	cause := n.retry(ctx, func() bool {
		r = n.ask(ctx, q)
		unknown = unknown || r.mayHaveEffect()
		if r.asksForRetry() && ctx.Err() == nil {
			reason = string(r.body)
			n.noteOpening(q, reason)
		}
		return !r.asksForRetry()
	})
	n.noteOpening(q, "")
	switch {
	case cause == ErrStopped:
		reason = ""
	case cause != nil:
		reason = cmp.Or(n.trouble(), reason)
	case r.kind == kindOK:
		return r.body, nil
	default:
		reason, cause = r.failure()
	}
	// Callers see no effect of a read or of an unused session.
	return nil, n.opError(cause, reason, unknown && q.kind != kindRead && q.kind != kindOpen)
}

// noteOpening keeps the reason why a session is not open yet, for the commands that wait for it.
func (n *Node) noteOpening(q message, reason string) {
	if q.kind == kindOpen {
		n.whyNoSession.Store(&reason)
	}
}

// ask passes a request to the leader once.
func (n *Node) ask(ctx context.Context, q message) message {
	switch s := n.node.State(); {
	case s.Role == core.Leader && q.kind == kindCommand:
		return n.serveAll(ctx, []message{q})[0]
	case s.Role == core.Leader:
		return n.serve(ctx, q)
	case q.kind.needsOwnCall():
		return n.call(ctx, []message{q})[0]
	}
	return n.forward(ctx, q)
}

// doForOffset is do for a request whose response is an offset.
func (n *Node) doForOffset(ctx context.Context, q message) (int64, error) {
	body, err := n.do(ctx, q)
	if err != nil {
		return 0, err
	}
	offset, size := binary.Varint(body)
	if size <= 0 {
		return 0, errors.New("the leader's response is malformed")
	}
	return offset, nil
}

// forward sends a request to the leader, together with others. Reads have their own calls, since a response waits for
// all requests of its call.
func (n *Node) forward(ctx context.Context, q message) message {
	if !knowsLeader(n.node.State()) {
		return failure(kindRetry, reasonNoLeader)
	}
	if q.kind == kindRead {
		return n.reads.do(ctx, q)
	}
	return n.writes.do(ctx, q)
}

func knowsLeader(s node.State) bool { return s.Leader != core.NoReplica && s.Role != core.Resigned }

// callInLeadership makes a call that only a change of the leader cancels.
func (n *Node) callInLeadership(requests []message) []message {
	return n.callWithCost(n.currentLeadership(), requests)
}

// forwardCommands makes a call with commands. If it is slow, and most of its bytes belong to callers that have given up, it is
// cancelled, so that the other commands need not wait for those. A quick call is left alone, which saves its connection.
func (n *Node) forwardCommands(commands []message) []message {
	ctx, cancel := context.WithCancel(n.currentLeadership())
	defer cancel()
	slowAfter, lookEvery := 2*n.requestTimeout(), n.requestTimeout()/8
	slow := time.AfterFunc(slowAfter, func() {
		defer cancel()
		for ctx.Err() == nil && !areMostlyAbandoned(commands) {
			select {
			case <-time.After(lookEvery):
			case <-ctx.Done():
			}
		}
	})
	defer slow.Stop()
	return n.callWithCost(ctx, commands)
}

func areMostlyAbandoned(commands []message) bool {
	all, abandoned := 0, 0
	for _, c := range commands {
		all += len(c.body)
		if isClosed(c.abandoned) {
			abandoned += len(c.body)
		}
	}
	return 2*abandoned > all
}

// callWithCost is call for commands. It also asks for the cost of a command, and how far the leader has applied its log.
// The context must end when the leader changes.
func (n *Node) callWithCost(leadership context.Context, requests []message) []message {
	responses, report, isComplete := splitReport(n.call(leadership, append(requests, message{kind: kindCost})))
	// A report of a former leader must not outlive the reset in observeLeader.
	if isComplete && leadership.Err() == nil {
		n.leaderCost.Store(max(0, report.cost))
	}
	n.noteCommit(report.applied)
	return responses
}

const reasonOldLeader = "the leader runs a release before 0.11, which does not report its progress: upgrade it"

// splitReport takes the leader's report from the end of a call's responses, and gives the others its offset.
func splitReport(all []message) (responses []message, report leaderReport, isComplete bool) {
	responses = all[:len(all)-1]
	report, isComplete = parseLeaderReport(all[len(responses)])
	for i, r := range responses {
		if r.kind == kindOK && !isComplete { // without that offset, a local read could miss the command
			responses[i] = failure(kindUnknown, reasonOldLeader)
		}
		responses[i].applied = report.applied
	}
	return responses, report, isComplete
}

// call sends requests to the leader, and returns a response for each.
func (n *Node) call(ctx context.Context, requests []message) []message {
	callLeader := (*node.Node).CallLeader
	if requests[0].kind == kindCommand { // the leader would append and replicate each repetition
		callLeader = (*node.Node).CallLeaderWithKeepAlive
	}
	body, err := callLeader(n.node.now(), ctx, n.encodeCall(requests...))
	responses := decode(body)
	failed := failure(kindUnknown, "the leader's response is malformed")
	switch {
	case err == nil && len(responses) == len(requests):
		if slices.ContainsFunc(responses, isFromWrongNode) {
			n.node.now().CloseIdleConnections() // the next attempt looks the address up again
		}
		return responses
	case errors.Is(err, node.ErrUnknown):
		failed = failure(kindUnknown, "forward to the leader: %v", errors.Unwrap(err))
	case err != nil:
		failed = failure(kindRetry, "forward to the leader: %v", err)
	}
	return slices.Repeat([]message{failed}, len(requests))
}

// encodeCall returns a call with requests, which only a node of this cluster serves.
func (n *Node) encodeCall(requests ...message) []byte {
	return encode(append([]message{{kind: kindCluster, body: []byte(n.cfg.ClusterID)}}, requests...))
}

// isFromWrongNode reports whether the sender of a response does not lead this cluster.
func isFromWrongNode(r message) bool {
	if r.kind != kindRetry {
		return false
	}
	return string(r.body) == reasonNoLeader || strings.HasSuffix(string(r.body), reasonOtherCluster)
}

// callNode sends a request to any member, on a new connection.
func (n *Node) callNode(ctx context.Context, id core.ReplicaID, addr string, q message) (message, error) {
	body, err := n.node.now().CallNode(ctx, id, addr, n.encodeCall(q))
	if responses := decode(body); err == nil && len(responses) == 1 {
		return responses[0], nil
	}
	return message{}, cmp.Or(err, errors.New("the response is malformed"))
}
