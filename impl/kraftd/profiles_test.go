package kraftd

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/quorate/quorate/impl/config"
	"github.com/stretchr/testify/require"
)

func TestProfiles(t *testing.T) {
	const local, gzip = "127.0.0.1:1", "\x1f\x8b"
	o := &options{file: new(config.Config)}
	handler := http.NewServeMux()
	handler.HandleFunc(profilesRoute, o.serveProfile)
	for _, c := range []struct {
		enabled      bool
		client, path string
		status       int
		body         string
	}{
		{false, local, "heap", 404, "quorate.profiles.enable"},
		{true, "192.0.2.1:1", "heap", 403, "this machine"},
		{true, local, "heap", 200, gzip},
		{true, "[::1]:1", "goroutine?debug=1", 200, "TestProfiles"},
		{true, local, "profile?seconds=1", 200, gzip},
		{true, local, "profile?seconds=601", 400, "from 1 to 600"},
		{true, local, "heap?seconds=1", 400, "only the CPU profile"},
		{true, local, "", 404, "allocs"},
	} {
		o.file.Quorate.Profiles = c.enabled
		w, q := httptest.NewRecorder(), httptest.NewRequest("GET", "/debug/pprof/"+c.path, nil)
		q.RemoteAddr = c.client
		handler.ServeHTTP(w, q)
		require.Equal(t, c.status, w.Code, c.path)
		require.Contains(t, w.Body.String(), c.body, c.path)
	}
}
