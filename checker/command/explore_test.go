package command

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/shared/chromium"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

func doorExplorer(t *testing.T) *explorer {
	m := model.New("<door>", 0)
	m.Action("Open", func(n *int) bool { *n++; return true })
	m.Action("Close", func(n *int) bool { *n--; return true }).When("IsOpen", func(n *int) bool { return *n > 0 })
	m.Invariant("OpensOnce", func(n *int) bool { return *n < 2 })
	m.View("twice", func(n *int) any { return 2 * *n })
	runnable, err := m.Module().Models[0].New(module.Variant{})
	require.NoError(t, err)
	return &explorer{model: runnable}
}

// TestExplorerInABrowser takes two steps, opens a disabled action, goes back, and opens a copied address.
func TestExplorerInABrowser(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	mux := http.NewServeMux()
	mux.Handle("/", doorExplorer(t))
	mux.HandleFunc("/favicon.ico", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/click", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, "testdata/click.html") })
	server := httptest.NewServer(mux)
	defer server.Close()
	require.Equal(t, `start: at 0/0 initial state
disabled: Close environment: Close: refused by IsOpen
opened: at 1/1 environment: Open
opened again: at 2/2 environment: Open, Violates OpensOnce
back: at 1/1 environment: Open
by link: at 2/2 environment: Open, Violates OpensOnce
`, chromium.Run(t, server.URL+"/click"))
}

func TestExplorer(t *testing.T) {
	e := doorExplorer(t)
	for _, c := range []struct {
		url  string
		code int
		want []string
	}{
		{"http://localhost:1/", http.StatusOK, []string{"&lt;door&gt;", `href="?step=start&amp;step=environment%3a%20Open">environment: Open<`, "refused by IsOpen"}},
		{"http://localhost:1/?path=0.0.0", http.StatusOK, []string{"Violates OpensOnce", `href="?step=start&amp;step=environment%3a%20Open&amp;">Back`, "twice: 4"}},
		{"http://localhost:1/?step=start&step=environment:+Open&step=environment:+Close", http.StatusOK, []string{"twice: 0"}},
		{"http://localhost:1/?step=start&step=environment:+Close", http.StatusBadRequest, []string{`"environment: Close", is not enabled`}},
		{"http://localhost:1/diagram?path=0.0.0", http.StatusOK, []string{"<svg", "violates OpensOnce"}},
		{"http://localhost:1/?path=0.1", http.StatusBadRequest, []string{"no step 1"}},
		{"http://localhost:1/?path=x", http.StatusBadRequest, []string{"separated by dots"}},
		{"http://other.test:1/", http.StatusForbidden, nil},
	} {
		w := httptest.NewRecorder()
		e.ServeHTTP(w, httptest.NewRequest(http.MethodGet, c.url, nil))
		require.Equal(t, c.code, w.Code, c.url)
		require.NotContains(t, w.Body.String(), "<door>")
		for _, want := range c.want {
			require.Contains(t, w.Body.String(), want)
		}
	}
}

func TestExplorerDrawsANetwork(t *testing.T) {
	type net = model.Network[string]
	m := model.New("ping", net{Lossy: true})
	m.Action("Greet", func(n *net) bool { n.Broadcast(0, model.Range[model.Actor](4), "hello"); return true })
	model.Receive(m, "Get", func(n *net) *net { return n }, func(*net, model.Envelope[string]) bool { return true })
	runnable, err := m.Module().Models[0].New(module.Variant{})
	require.NoError(t, err)
	path := url.Values{"step": {"start", "environment: Greet", "1: Get(n0 to n1: hello)", "environment: Lose(n0 to n2: hello)"}}
	var page bytes.Buffer
	require.NoError(t, (&explorer{model: runnable}).render(&page, path, true))
	for _, label := range []string{">hello<", ">lost: hello<", ">in flight: hello<", ">n3<"} {
		require.Equal(t, 1, strings.Count(page.String(), label), label)
	}
}

func TestExplorerStepsActors(t *testing.T) {
	type state struct {
		Heard [2]string `model:"by=Actor"`
		Net   model.Network[string]
	}
	m := model.New("ping", state{})
	a := model.NewActors(m, func(s *state) []string { return s.Heard[:] }, func(s *state) *model.Network[string] { return &s.Net })
	a.Action("Greet", func(_ *string, out *model.Outbox[string]) bool { out.Broadcast("hello"); return true })
	a.Receive("Get", func(n *string, e model.Envelope[string], _ *model.Outbox[string]) bool { *n = e.Body; return true })
	runnable, err := m.Module().Models[0].New(module.Variant{})
	require.NoError(t, err)
	path := url.Values{"step": {"start", "n0: Greet(n0)", "n1: Get(n0 to n1: hello)", "n1: Greet(n1)"}}
	var page bytes.Buffer
	require.NoError(t, (&explorer{model: runnable}).render(&page, path, true))
	require.Contains(t, page.String(), ">hello<")
	require.Equal(t, 1, strings.Count(page.String(), ">in flight: hello<"))
}
