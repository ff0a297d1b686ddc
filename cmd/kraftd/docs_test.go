package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestManualCommands runs the first shell script of each page, on other ports.
func TestManualCommands(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	for _, program := range []string{"bash", "curl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	bin := t.TempDir()
	require.NoError(t, os.Symlink(os.Args[0], filepath.Join(bin, "kraftd")))
	out, err := exec.CommandContext(t.Context(), "go", "build", "-o", bin, "../../examples/configs").CombinedOutput()
	require.NoError(t, err, "%s", out)
	for page, shows := range map[string][]string{
		"kraftd.md":      {"Status  \t", "kafka_server_raft_metrics_current_leader", "\nClusterId:", "\norders retention.ms=86400000\n"},
		"check-a-run.md": {`tuesday/node-1.events","events":`, `{"file":"",`, "\nnode-1.events\n"},
		"voters.md":      {"Added controller 2 ", "Added controller 3 ", "Removed KRaft controller 2 ", `CurrentObservers:       [{"id": 2, `},

		"formatting.md# Join without formatting": {"\ncluster.id=example\n"},
	} {
		t.Run(page, func(t *testing.T) {
			script := firstScript(t, page)
			if page == "check-a-run.md" {
				settings := kraftdconfig.Controller(1, "127.0.0.1:9091", "data").With("quorate.metrics.listener=127.0.0.1:9191", "quorate.trace.dir=traces")
				script = fmt.Sprintf(oneNode, settings, firstScript(t, "formatting.md"), script)
			}
			script = strings.TrimPrefix(script, "make build\ngo build -o bin/ ./examples/configs\nPATH=$PWD/bin:$PATH\n")
			ports := freePorts(t, 2)
			script = strings.NewReplacer(":909", ":"+ports[0], ":919", ":"+ports[1]).Replace(script)

			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			cmd := exec.CommandContext(ctx, "bash", "-c", script+"\nwait")
			cmd.Env = append(os.Environ(), "KRAFTD_TEST=1", "TMPDIR="+t.TempDir(), "PATH="+bin+":"+os.Getenv("PATH"))
			cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
			out, err := cmd.CombinedOutput()
			require.NoError(t, err, "%s", out)
			for _, s := range shows {
				require.Contains(t, string(out), s)
			}
		})
	}
}

// oneNode is what pages take for granted that format a node, and that use a running one.
const oneNode = `cd "$(mktemp -d)"
cat > node1.properties <<END
%sEND
%s
kraftd start -config node1.properties 2> node1.log &
until curl -sf 127.0.0.1:9191/readyz; do kill -0 $! || exit; sleep .05; done
%s
ls traces/tuesday
kill $!`

// firstScript returns the first script of a page, or the first after a heading, as in "page.md# Heading".
func firstScript(t *testing.T, page string) string {
	page, heading, _ := strings.Cut(page, "#")
	text, err := os.ReadFile("../../docs/" + page)
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(text), "#"+heading)
	_, script, ok := strings.Cut(section, "```sh\n")
	require.True(t, ok, page)
	script, _, _ = strings.Cut(script, "```")
	return script
}

// freePorts returns beginnings of ports: with 1, 2 and 3 behind them nobody listens there.
func freePorts(t *testing.T, n int) []string {
	var free []string
next:
	for begin := 1100 + os.Getpid()%1000; len(free) < n; begin++ {
		require.Less(t, begin, 3200, "no free ports")
		for i := 1; i <= 3; i++ {
			l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d%d", begin, i))
			if err != nil {
				continue next
			}
			require.NoError(t, l.Close())
		}
		free = append(free, fmt.Sprint(begin))
	}
	return free
}
