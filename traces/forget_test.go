package traces

import (
	"testing"

	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
	"github.com/stretchr/testify/require"
)

// Messages that stay unreceived for long are forgotten. If one is received after all, there is no verdict.
func TestUnreceivedForgotten(t *testing.T) {
	node := event.Node{ID: three.Voters[0]}
	other := event.Node{ID: three.Voters[1]}
	fetch := func(corr int32) event.Message {
		return event.Message{Conn: event.Conn{From: node.ID, To: other.ID, Inc: 1, N: 1}, Correlation: corr, Kind: event.Fetch}
	}
	a := []event.Event{{Node: node, Inc: 1, Seq: 1, Action: "Restart"}}
	const lost = 400
	for i := int32(1); i <= lost; i++ {
		a = append(a, event.Event{Node: node, Inc: 1, Seq: int64(i) + 1, Action: "SendFetch", Send: []event.Message{fetch(i)}})
	}
	b := []event.Event{{Node: other, Inc: 1, Seq: 1, Action: "Restart"}}
	opt := Options{Run: three, pruneEvery: 8}
	res, err := Validate(write([][]event.Event{a, b}), opt)
	require.NoError(t, err)
	require.Equal(t, Accepted, res.Verdict)
	require.Equal(t, lost, res.Stats.Lost, "whether kept or not")

	late := fetch(1)
	answer := late
	answer.Response, answer.Leader, answer.Error, answer.HighWatermark = true, -1, step.ErrorCodes[2-1], -1
	b = append(b, event.Event{Node: other, Inc: 1, Seq: 2, Action: "HandleFetchRequest", Recv: &late, Send: []event.Message{answer}})
	res, err = Validate(write([][]event.Event{a, b}), opt)
	require.NoError(t, err)
	require.Equal(t, OutOfBudget, res.Verdict)
	require.Contains(t, res.Rejection.Why, "are not kept that long")
	opt.pruneEvery = 0
	res, err = Validate(write([][]event.Event{a, b}), opt)
	require.NoError(t, err)
	require.Equal(t, Accepted, res.Verdict, "%v", res.Rejection)
}

// A late copy of a request is explained although both nodes have restarted twice, wherever the prunings fall.
func TestLateCopyAfterRestarts(t *testing.T) {
	sender, receiver := event.Node{ID: three.Voters[0]}, event.Node{ID: three.Voters[1]}
	exchange := func(inc int32) (request, response event.Message) {
		request = event.Message{Conn: event.Conn{From: sender.ID, To: receiver.ID, Inc: inc, N: 1}, Correlation: 1, Kind: event.Fetch}
		response = request
		response.Response, response.Error = true, step.ErrorCodes[2-1]
		response.Leader, response.HighWatermark = -1, -1
		return request, response
	}
	var sent, handled []event.Event
	for inc := int32(1); inc <= 3; inc++ {
		request, response := exchange(inc)
		sent = append(sent,
			event.Event{Node: sender, Inc: inc, Seq: 1, Action: "Restart"},
			event.Event{Node: sender, Inc: inc, Seq: 2, Action: "SendFetch", Send: []event.Message{request}})
		handled = append(handled,
			event.Event{Node: receiver, Inc: inc, Seq: 1, Action: "Restart"},
			event.Event{Node: receiver, Inc: inc, Seq: 2, Action: "HandleFetchRequest", Recv: &request, Send: []event.Message{response}})
	}
	late, response := exchange(1)
	handled = append(handled, event.Event{
		Node: receiver, Inc: 3, Seq: 3, Action: "HandleFetchRequest",
		Recv: &late, Send: []event.Message{response},
	})
	for every := int64(3); every <= 13; every++ {
		res, err := Validate(write([][]event.Event{sent, handled}), Options{Run: three, pruneEvery: every})
		require.NoError(t, err)
		require.Equal(t, Accepted, res.Verdict, "pruning every %d events: %v", every, res.Rejection)
	}
}
