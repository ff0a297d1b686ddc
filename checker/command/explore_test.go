package command

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/chromium"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/module"
)

func doorExplorer(t *testing.T) *explorer {
	m := model.New("<door>", 0)
	m.Action("Open", func(n *int) bool { *n++; return true })
	m.Action("Close", func(n *int) bool { *n--; return true }).When("IsOpen", func(n *int) bool { return *n > 0 })
	m.Invariant("OpensOnce", func(n *int) bool { return *n < 2 })
	runnable, err := m.Module().Models[0].New(module.Variant{})
	require.NoError(t, err)
	return &explorer{model: runnable}
}

// TestExplorerInABrowser takes two steps, opens a disabled action, goes back, and opens a copied address.
func TestExplorerInABrowser(t *testing.T) {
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
		{"http://localhost:1/", http.StatusOK, []string{"&lt;door&gt;", `href="?path=0.0">environment: Open<`, "refused by IsOpen"}},
		{"http://localhost:1/?path=0.0.0", http.StatusOK, []string{"Violates OpensOnce", `href="?path=0.0">Back`, `href="?path=0.0.0.1">environment: Close<`}},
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
