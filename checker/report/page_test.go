package report_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/chromium"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestPageInABrowser steps through a page with the keyboard, at desktop and phone sizes. Each step must scroll into
// view, the lane names must stay visible, and the console must stay empty.
func TestPageInABrowser(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	page, err := os.ReadFile("testdata/relay.html")
	require.NoError(t, err)
	mux := http.NewServeMux()
	mux.HandleFunc("/page", func(w http.ResponseWriter, _ *http.Request) { w.Write(page) })
	mux.HandleFunc("/walk", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, "testdata/walk.html") })
	server := httptest.NewServer(mux)
	defer server.Close()

	for _, size := range []string{"1280x800", "390x844"} {
		assert.Regexp(t, `^walked \d+ steps\n$`, chromium.Run(t, server.URL+"/walk#"+size), size)
	}
}
