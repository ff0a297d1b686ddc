package modeltest_test

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
)

type bidder struct {
	Best int
	Done bool
}

type bid struct{ Amount int }

type auction struct {
	Bidders [2]bidder `model:"by=Actor"`
	Net     model.Network[bid]
}

// auctionModel has actors that bid once, and remember the best bid that they have seen.
func auctionModel() *model.Model[auction] {
	m := model.New("auction", auction{Net: model.Network[bid]{Lossy: true}})
	a := model.NewActors(m, func(s *auction) []bidder { return s.Bidders[:] }, func(s *auction) *model.Network[bid] { return &s.Net })
	model.ActorAction(a, "Bid", []bid{{1}, {2}}, func(n *bidder, b bid, out *model.Outbox[bid]) bool {
		if n.Done || b.Amount <= n.Best {
			return false
		}
		n.Best, n.Done = b.Amount, true
		out.Broadcast(b)
		return true
	})
	a.Action("Pass", func(n *bidder, _ *model.Outbox[bid]) bool { n.Done = !n.Done; return n.Done })
	a.Receive("Hear", func(n *bidder, e model.Envelope[bid], _ *model.Outbox[bid]) bool {
		n.Best = max(n.Best, e.Body.Amount)
		return true
	})
	return m
}

func TestDriveActors(t *testing.T) {
	drive := func(merge func(own, heard int) int) string {
		return failure(t, func(t testing.TB) {
			m := auctionModel()
			m.Assume("uncompared messages", "the implementation has no transport")
			modeltest.Drive(t, m, func(r *modeltest.Run[auction]) {
				var all [2]bidder
				r.On("Bid", func(in model.Input[bid]) { all[in.Actor] = bidder{in.Arg.Amount, true} })
				r.On("Pass", func(a model.Actor) { all[a].Done = true })
				r.On("Hear", func(e model.Envelope[bid]) { all[e.To].Best = merge(all[e.To].Best, e.Body.Amount) })
				r.On("Lose", func(model.Envelope[bid]) {})
				modeltest.Compare(r, "bidders", func(s *auction) [2]bidder { return s.Bidders }, func() [2]bidder { return all })
			})
		})
	}
	require.Empty(t, drive(func(own, heard int) int { return max(own, heard) }))
	require.Contains(t, drive(func(_, heard int) int { return heard }), "3  Hear(")
}

func TestConformActors(t *testing.T) {
	const first = `{"msg":"Bid","actor":0,"arg":{"amount":2},"best":2}` + "\n"
	for second, valid := range map[string]bool{
		`{"msg":"Hear","from":0,"to":1,"body":{"amount":2},"best":2}`: true,
		`{"msg":"Hear","from":0,"to":1,"body":{"amount":1}}`:          false,
		`{"msg":"Hear","from":0,"to":1,"best":1}`:                     false,
		`{"msg":"Bid","actor":1,"amount":1,"best":1}`:                 true,
		`{"msg":"Bid","actor":"n1","bid":{"amount":1},"best":1}`:      true,
		`{"msg":"Bid","actor":1,"amount":1,"best":2}`:                 false,
		`{"msg":"Pass","actor":1}`:                                    true,
		`{"msg":"Pass","actor":0}`:                                    false,
	} {
		logs := modeltest.Logs{Readers: []io.Reader{strings.NewReader(first + second + "\n")}, Strict: true}
		text, err := modeltest.Validate(t.Context(), auctionModel(), logs)
		if valid {
			require.NoError(t, err, "%s\n%s", second, text)
		} else {
			require.ErrorIs(t, err, modeltest.ErrRejected, second)
		}
	}
}
