package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/stretchr/testify/require"
)

// TestMain runs kraftd instead of the tests if KRAFTD_TEST is set.
func TestMain(m *testing.M) {
	if os.Getenv("KRAFTD_TEST") != "" {
		main()
	}
	testlevel.MostlyWaits()
	os.Exit(m.Run())
}

type process = launch.Process

func startProcess(t *testing.T, args ...string) *process { return startWith(t, nil, args...) }

// startWith starts kraftd with more environment variables.
func startWith(t *testing.T, environ []string, args ...string) *process {
	cmd := exec.Command(os.Args[0], args...)
	cmd.Env = append(os.Environ(), "KRAFTD_TEST=1", "GOGC=") // an empty GOGC lets kraftd choose its own GC target
	cmd.Env = append(cmd.Env, environ...)
	return launch.StartTest(t, cmd)
}

// Three nodes are formatted, start from configuration files and elect a leader. The leader hands over leadership
// when it is stopped, and the nodes' files can be dumped.
func TestThreeNodes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	addrs := []string{loopback.Addr(t), loopback.Addr(t), loopback.Addr(t)}
	nodes := make([]*process, 3)
	file := func(i int) string { return filepath.Join(dir, fmt.Sprintf("node%d.properties", i+1)) }
	for i := range nodes {
		kraftdconfig.Controller(i+1, addrs[i], fmt.Sprint(dir, "/d", i+1)).Voters(addrs...).With(
			"controller.quorum.append.linger.ms=0",
			"controller.quorum.fetch.timeout.ms=20000", // a busy machine must not change the leader
		).Write(t, file(i))
		code, _, errs := command("format", "-config", file(i), "-cluster-id", "three")
		require.Equal(t, 0, code, errs)
		nodes[i] = startProcess(t, "start", "-config", file(i), "-log-format", "json")
	}
	bootstrap := strings.Join(addrs, ",")
	status := regexp.MustCompile(`^ClusterId: +three\nLeaderId: +(\d)\nLeaderEpoch: +(\d+)\nHighWatermark: +([1-9]\d*)\n`)
	describe := func() (leader, epoch int) {
		require.Eventually(t, func() bool {
			code, out, _ := command("quorum", "describe", "--status", "--bootstrap-controller", bootstrap)
			m := status.FindStringSubmatch(out)
			if code != 0 || m == nil {
				return false
			}
			leader, _ = strconv.Atoi(m[1])
			epoch, _ = strconv.Atoi(m[2])
			return true
		}, time.Minute, 20*time.Millisecond)
		return leader, epoch
	}
	awaitFollowers(t, addrs)
	leader, epoch := describe()
	require.Eventually(t, func() bool { // a follower directs the command to the leader
		_, out, _ := command("quorum", "describe", "--replication", "--bootstrap-controller", addrs[leader%3])
		return strings.Count(out, "\n") == 4 && !strings.Contains(out, "\t-1 ")
	}, time.Minute, 20*time.Millisecond)

	require.Eventually(t, func() bool { // wait until all nodes, including the leader, have registered
		_, out, _ := command("dump", "-print-data-log", fmt.Sprintf("%s/d%d/__cluster_metadata-0/%020d.log", dir, leader, 0))
		return strings.Count(out, "REGISTER_CONTROLLER_RECORD") >= 3
	}, time.Minute, 20*time.Millisecond)

	other := startProcess(t, "start", "-config", file(leader-1))
	require.Error(t, other.Wait())
	require.Contains(t, other.Err.String(), "another process is using it")

	stopped := nodes[leader-1]
	require.NoError(t, stopped.Process.Signal(syscall.SIGTERM))
	require.NoError(t, stopped.Wait(), "exit code 0")
	require.Contains(t, stopped.Err.String(), `"msg":"stopped"`)
	require.Contains(t, stopped.Err.String(), `"msg":"is Resigned"`)
	next, later := describe()
	require.NotEqual(t, leader, next)
	require.Greater(t, later, epoch)

	for i, p := range nodes {
		if i != leader-1 {
			require.NoError(t, p.Process.Signal(syscall.SIGTERM))
			require.NoError(t, p.Wait())
		}
	}
	var files []string
	for _, pattern := range []string{"d*/meta.properties", "d*/__cluster_metadata-0/*"} {
		found, err := filepath.Glob(filepath.Join(dir, pattern))
		require.NoError(t, err)
		files = append(files, found...)
	}
	code, out, errs := command(append([]string{"dump"}, files...)...)
	require.Equal(t, 0, code, errs)
	require.Contains(t, out, `LeaderChange {"version":0,"leaderId":`+strconv.Itoa(leader))
	require.Contains(t, out, "version: 1 cluster.id: three node.id: 2 directory.id: ")
}
