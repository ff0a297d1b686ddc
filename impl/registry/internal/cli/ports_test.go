package cli

import (
	"io"
	"io/fs"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/internal/porttest"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/registry/internal/journal"
	"github.com/quorate/quorate/impl/registry/internal/server"
	"github.com/quorate/quorate/internal/shared/tlstest"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Every port of a registry refuses a certificate that --super-user does not list, and other users
// cannot read its files. Only /health is open to unlisted certificates, by design.
func TestEveryPortIsAuthorized(t *testing.T) {
	a := tlstest.NewAuthority(t, "us")
	adminFile := keysOf(t, a, "admin")
	admin, err := loadTLS(adminFile)
	require.NoError(t, err)
	guest, err := loadTLS(keysOf(t, a, "guest"))
	require.NoError(t, err)
	for _, voters := range []string{"", "1@" + loopback.Addr(t)} {
		api, dir := loopback.Addr(t), filepath.Join(t.TempDir(), "all")
		cmd := process(t, "run", "--dir", filepath.Join(dir, "data"), "--objects", filepath.Join(dir, "images"), "--trace", filepath.Join(dir, "events"),
			"--listen", api, "--voters", voters, "--tls", adminFile, "--super-user", "User:CN=admin,O=Quorate")
		cmd.Stderr = io.Discard
		require.NoError(t, cmd.Start())
		t.Cleanup(func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		})
		url := "https://" + api
		status := func(c *http.Client, path string) int {
			r, err := c.Get(url + path)
			if err != nil {
				return 0
			}
			r.Body.Close()
			return r.StatusCode
		}
		require.Eventually(t, func() bool { return status(clientOf(guest), "/health/ready") == 200 }, time.Minute, 10*time.Millisecond)

		ports := porttest.Listening(t, cmd.Process.Pid)
		require.Len(t, ports, 2)
		for _, addr := range ports {
			if addr != api {
				require.Zero(t, porttest.Fetch(t, addr, admin.Client("127.0.0.1")))
				require.Equal(t, kerr.ClusterAuthorizationFailed.Code, porttest.Fetch(t, addr, guest.Client("127.0.0.1")))
				continue
			}
			for _, path := range []string{"/subjects", "/metrics", "/digest", "/checkpoints", "/internal/end", "/health/../subjects"} {
				require.Equal(t, 200, status(clientOf(admin), path), path)
				require.Equal(t, 403, status(clientOf(guest), path), path)
			}
		}

		// An instance that the leader rejects must not mistake the error response for an offset.
		_, err = server.Peers{1: url}.By(clientOf(guest)).Propose(t.Context(), 1, 'o', nil)
		require.ErrorContains(t, err, "User:CN=guest,O=Quorate is not authorized")
		require.NotErrorIs(t, err, journal.ErrUnknown)

		r, err := clientOf(admin).Post(url+"/subjects/s/versions", "", strings.NewReader(`{"schema":"\"int\""}`))
		require.NoError(t, err)
		require.NoError(t, r.Body.Close())
		do(t, 0, "checkpoint", "now", "--tls", adminFile, "--url", url)
		require.NoError(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
			if err == nil { // otherwise a temporary file was removed in the meantime
				require.Zero(t, info.Mode().Perm()&0o007, path)
			}
			return nil
		}))
	}
}
