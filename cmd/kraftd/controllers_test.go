package main

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/stretchr/testify/require"
)

// A running voter is removed and unregistered with the short flags of Kafka's tool.
func TestRemoveController(t *testing.T) {
	t.Parallel()
	dirs, addrs, metrics := []string{t.TempDir(), t.TempDir()}, []string{loopback.Addr(t), loopback.Addr(t)}, loopback.Addr(t)
	var last *process
	start := func(i int, how, more string) (file string) {
		file = filepath.Join(t.TempDir(), "f")
		kraftdconfig.Controller(i+1, addrs[i], dirs[i]).BootstrapServers(addrs[0]).With("controller.quorum.fetch.timeout.ms=60000", more).Write(t, file)
		code, _, errs := command("format", "-config", file, "-cluster-id", "x", how)
		require.Zero(t, code, errs)
		last = startProcess(t, "start", "-config", file)
		return file
	}
	until := func(want string, times int, args ...string) (out string) {
		t.Helper()
		require.Eventually(t, func() bool {
			_, out, _ = command(args...)
			return strings.Count(out, want) == times
		}, time.Minute, 20*time.Millisecond, want)
		return out
	}
	dump := []string{"dump", "-print-data-log", fmt.Sprintf("%s/__cluster_metadata-0/%020d.log", dirs[0], 0)}
	describe := []string{"quorum", "describe", "--replication", "--bootstrap-controller", addrs[0]}
	start(0, "-standalone", "min.insync.replicas=2\nquorate.metrics.listener="+metrics)
	require.Regexp(t, `min.insync.replicas\W+value\W+2`, until("REGISTER_CONTROLLER_RECORD", 1, dump...))
	second := start(1, "-no-initial-controllers", "")
	until("REGISTER_CONTROLLER_RECORD", 2, dump...)
	until("Added controller 2", 1, "quorum", "add-controller", "--bootstrap-controller", addrs[0], "--command-config", second)
	until("Follower", 1, describe...)

	meta, err := metaprops.Read(fs.OS{}, dirs[1])
	require.NoError(t, err)
	code, out, errs := command("quorum", "remove-controller", "--bootstrap-server", addrs[0], "-i", "2", "-d", meta.Directory.String(), "--unregister", "-timeout", "1m")
	require.Zero(t, code, errs)
	require.Equal(t, "Removed KRaft controller 2 with directory id "+meta.Directory.String()+"\nUnregistered KRaft controller 2\n", out)
	require.NotContains(t, until("Observer", 1, describe...), "Follower")
	until("UNREGISTER_CONTROLLER_RECORD", 1, dump...)

	r, err := http.Get("http://" + metrics + "/metrics")
	require.NoError(t, err)
	defer r.Body.Close()
	page, err := io.ReadAll(r.Body)
	require.NoError(t, err)
	require.Regexp(t, `eventqueuetimems_count [1-9]`, string(page), "these decisions were timed")

	// The leader cannot remove itself while the other voter is down, except with --force.
	until("Added controller 2", 1, "quorum", "add-controller", "--bootstrap-controller", addrs[0], "--command-config", second)
	require.NoError(t, last.Process.Kill())
	last.Wait()
	meta, err = metaprops.Read(fs.OS{}, dirs[0])
	require.NoError(t, err)
	remove := []string{"quorum", "remove-controller", "--bootstrap-controller", addrs[0], "-i", "1", "-d", meta.Directory.String(), "-timeout", "1m"}
	code, _, errs = command(remove...)
	require.Equal(t, 1, code)
	require.Contains(t, errs, "no live majority: of the voters [2], [2] are not fetching")
	_, _, errs = command(append(remove, "--force")...)
	require.Contains(t, errs, "no majority of the new voter set replicated the change in time")
}

// As with Kafka's tool, a voter has only its controller listeners, in the order of controller.listener.names.
func TestAddCombinedController(t *testing.T) {
	file, dir := filepath.Join(t.TempDir(), "f"), t.TempDir()
	configure := func(names string) {
		kraftdconfig.Controller(4, "", dir).BootstrapServers("127.0.0.1:9093").With(
			"process.roles=broker,controller",
			"controller.listener.names="+names,
			"listeners=PLAINTEXT://127.0.0.1:9092,B://127.0.0.1:9094,A://127.0.0.1:9093",
			"advertised.listeners=PLAINTEXT://h:9092,B://[::1]:9094",
		).Write(t, file)
	}
	configure("A,B")
	code, _, errs := command("format", "-config", file, "-cluster-id", "x", "-no-initial-controllers")
	require.Zero(t, code, errs)
	add := []string{"quorum", "add-controller", "-dry-run", "-bootstrap-controller", loopback.Addr(t), "-command-config", file}
	code, out, errs := command(add...)
	require.Zero(t, code, errs)
	require.Contains(t, out, "and endpoints: A://127.0.0.1:9093, B://[::1]:9094\n")

	configure("A,B,C")
	code, _, errs = command(add...)
	require.NotZero(t, code)
	require.Contains(t, errs, "C is in controller.listener.names, but not in listeners")
}
