//go:build interop

package interop

import (
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/registry"
	"github.com/quorate/quorate/impl/registry/internal/journal"
	"github.com/quorate/quorate/impl/registry/internal/server"
	"github.com/stretchr/testify/require"
)

// serve starts an empty registry.
func serve(t *testing.T) (url string) {
	t.Helper()
	r, err := registry.Start(registry.Config{Dir: t.TempDir(), Journal: journal.NewMemory("m"), Version: "1.2"})
	require.NoError(t, err)
	t.Cleanup(func() { r.Close() })
	<-r.Ready()
	s := httptest.NewServer(server.New(server.Config{Registry: r}))
	t.Cleanup(s.Close)
	return s.URL
}

// client runs one of the client programs.
type client func(t *testing.T, args ...string) string

func pythonClient(t *testing.T) client {
	dir := python.dir(t)
	return func(t *testing.T, args ...string) string {
		return run(t, dir, nil, filepath.Join(dir, "venv", "bin", "python"), append([]string{here(t, "client.py")}, args...)...)
	}
}

func javaScriptClient(t *testing.T) client {
	dir := node.dir(t)
	return func(t *testing.T, args ...string) string {
		return run(t, dir, nil, "node", append([]string{here(t, "client.mjs")}, args...)...)
	}
}

// Every API request gets the response that clients expect, including the error codes, which clients interpret.
func TestTable(t *testing.T) {
	for name, client := range map[string]func(*testing.T) client{"python": pythonClient, "javascript": javaScriptClient} {
		t.Run(name, func(t *testing.T) {
			t.Logf("%s", client(t)(t, serve(t), "table", here(t, "../../server/testdata/api.txt")))
		})
	}
}

// Data that one language's client writes, with schemas that it registers, is readable by the other languages'
// clients.
func TestLanguages(t *testing.T) {
	url, dir := serve(t), t.TempDir()
	clients := []client{pythonClient(t), javaScriptClient(t)}
	for _, c := range clients {
		c(t, url, "write", dir)
	}
	read := ""
	for _, c := range clients {
		read += c(t, url, "read", dir)
	}
	t.Log(read)
	// There are 8 messages. KafkaJS's client lacks Protobuf's well-known files, so it cannot read one of them.
	require.Equal(t, 8+8+7, strings.Count(read, " reads "))
}
