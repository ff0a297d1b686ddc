package modeltest_test

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
)

type shop struct {
	Clerks  [1]struct{ Sold model.Map[string, int] } `model:"role"`
	Buyers  [2]struct{ Asked, Served bool }          `model:"role"`
	Net     model.Network[string]
	Receipt struct{ number int }
}

// shopModel has buyers that greet the clerk and then order.
func shopModel(net model.Network[string]) *model.Model[shop] {
	type (
		clerk = struct{ Sold model.Map[string, int] }
		buyer = struct{ Asked, Served bool }
	)
	m, network := model.New("shop", shop{Net: net}), func(s *shop) *model.Network[string] { return &s.Net }
	clerks := model.NewActors(m, func(s *shop) []clerk { return s.Clerks[:] }, network)
	buyers := model.NewActors(m, func(s *shop) []buyer { return s.Buyers[:] }, network)
	buyers.Action("Ask", func(b *buyer, out *model.Outbox[string]) bool {
		out.Send(0, "hello")
		out.Multicast(clerks.All(), "order")
		b.Asked = !b.Asked
		return b.Asked
	})
	clerks.On("order", func(c *clerk, _ model.Envelope[string], _ *model.Outbox[string]) bool {
		c.Sold.Put("tea", 1)
		return true
	})
	clerks.Receive("Listen", func(*clerk, model.Envelope[string], *model.Outbox[string]) bool { return true })
	return m
}

func TestSends(t *testing.T) {
	drive := func(net model.Network[string], bodies ...string) string {
		return failure(t, func(t testing.TB) {
			modeltest.Drive(t, shopModel(net), func(r *modeltest.Run[shop]) {
				send := modeltest.Sends(r, func(s *shop) *model.Network[string] { return &s.Net })
				r.On("Ask", func(buyer model.Actor) {
					for _, body := range bodies {
						send(buyer, 0, body)
					}
				})
				r.On("order", func() {})
				r.On("Listen", func() {})
			})
		})
	}
	for _, net := range []model.Network[string]{{}, {FIFO: true}, {Duplicating: true}} {
		require.Empty(t, drive(net, "hello", "order"))
		require.Contains(t, drive(net), "sends [], but the model sends [n1 to n0: hello, n1 to n0: order]")
		require.NotEmpty(t, drive(net, "hello", "order", "bye"))
		require.Equal(t, net.FIFO, drive(net, "order", "hello") != "")
		require.Equal(t, net.Duplicating, drive(net, "hello", "order", "order") == "")
	}
}

func TestLogsAccountForAttributesAndActors(t *testing.T) {
	const ask = `{"time":"2026-01-01T00:00:01Z","msg":"Ask","actor":2,"asked":true}` + "\n"
	const order = `{"time":"2026-01-01T00:00:02Z","msg":"order",`
	for attributes, want := range map[string]string{
		`"to":0,"sold":{"tea":1}`:       "accepted",
		`"arg":{"to":0}`:                "accepted",
		`"actor":0,"sold":{"tea":2}`:    "gives sold = {tea: 1}",
		`"to":0,"receipt":{"number":0}`: "accepted",
		`"to":0,"receipt":{}`:           `"receipt" is always an empty object`,
		`"to":0,"buyers":[{},{}]`:       `"buyers" is always an empty object`,
		`"to":0,"unknown":{}`:           `"unknown" of order was not compared`,
		`"from":2`:                      "events of order name no actor",
	} {
		readers := []io.Reader{strings.NewReader(ask), strings.NewReader(order + attributes + "}\n")}
		text, err := modeltest.Validate(t.Context(), shopModel(model.Network[string]{}), modeltest.Logs{Readers: readers, Strict: true})
		require.Contains(t, text, want)
		require.Equal(t, want == "accepted", err == nil, text)
	}
}

func TestIdleKindFailsOnlyAStrictModel(t *testing.T) {
	build := func() *model.Model[shop] {
		m := shopModel(model.Network[string]{})
		m.Invariant("OneArticle", func(s *shop) bool { return s.Clerks[0].Sold.Len() <= 1 })
		return m
	}
	require.Regexp(t, `assumes: idle \w+: a kind of message was received, but never changed`, modeltest.Check(t, build()).String())
	require.Contains(t, failure(t, func(t testing.TB) { modeltest.Check(t, build().Strict()) }), "1 unanswered warning")
}

func TestDriveNeedsSends(t *testing.T) {
	drive := func(m *model.Model[shop]) string {
		return failure(t, func(t testing.TB) {
			modeltest.Drive(t, m, func(r *modeltest.Run[shop]) {
				for _, action := range []string{"Ask", "order", "Listen"} {
					r.On(action, func() {})
				}
				modeltest.Compare(r, "receipt", func(s *shop) int { return s.Receipt.number }, func() int { return 0 })
			})
		})
	}
	require.Contains(t, drive(shopModel(model.Network[string]{})), "use modeltest.Sends")
	m := shopModel(model.Network[string]{}).Strict()
	m.Assume("uncompared messages", "the implementation has no transport")
	require.Empty(t, drive(m))
}
