package command

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/module"
)

func TestExplorer(t *testing.T) {
	m := model.New("<door>", 0)
	m.Action("Open", func(n *int) bool { *n++; return true })
	m.Action("Close", func(n *int) bool { *n--; return true }).When("IsOpen", func(n *int) bool { return *n > 0 })
	m.Invariant("OpensOnce", func(n *int) bool { return *n < 2 })
	runnable, err := m.Module().Models[0].New(module.Variant{})
	require.NoError(t, err)
	e := &explorer{model: runnable}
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
