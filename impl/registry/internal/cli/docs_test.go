//go:build unix

package cli

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestCommandsOfTheManual runs the shell scripts of docs/registry.md.
func TestCommandsOfTheManual(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	text, err := os.ReadFile("../../../../docs/registry.md")
	require.NoError(t, err)
	scripts := regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindAllStringSubmatch(string(text), -1)
	require.Len(t, scripts, 2)

	t.Run("quick start", func(t *testing.T) {
		script := strings.SplitN(scripts[0][1], "\n", 3)[2] // as with an installed registry
		// Spell out the default of --url, so that it is remapped like the other addresses.
		script = regexp.MustCompile(`registry (checkpoint (now|list)|trim)`).ReplaceAllString(script, "$0 --url http://127.0.0.1:8081")
		out := shell(t, script+"\ntest -s copy.db")
		for _, s := range []string{`"subject":"users-value"`, `"id":2`, "good", "would be trimmed to"} {
			require.Contains(t, out, s)
		}
	})
	t.Run("three instances", func(t *testing.T) {
		script := ""
		for _, id := range []string{"1", "2", "3"} {
			script += strings.NewReplacer("--id 1", "--id "+id, "data", "data"+id, "0.0.0.0", "h"+id, "/shared/", "").Replace(scripts[1][1]) + " &\n"
		}
		out := shell(t, script+`for host in h1:8081 h2:8081 h3:8081; do
			until curl -sf $host/health/ready; do sleep .05; done
			curl -sf --retry 5 $host/subjects/s$((++n))/versions -d '{"schema": "\"int\""}'
		done
		curl -s h3:8081/subjects`)
		require.Contains(t, out, `["s1","s2","s3"]`)
	})
}

// shell runs a script in which no command may fail, replacing each address with a free loopback port.
func shell(t *testing.T, script string) string {
	testlevel.Require(t, testlevel.Merge)
	for _, program := range []string{"bash", "curl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	moved := map[string]string{}
	port := 10000 + os.Getpid()%900 // below the ephemeral port range
	script = regexp.MustCompile(`[\w.]+:\d{4}\b`).ReplaceAllStringFunc(script, func(address string) string {
		for ; moved[address] == ""; port++ {
			require.Less(t, port, 11000, "no free ports")
			if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
				moved[address] = l.Addr().String()
				require.NoError(t, l.Close())
			}
		}
		return moved[address]
	})
	dir := t.TempDir()
	require.NoError(t, os.Symlink(process(t).Path, filepath.Join(dir, "registry")))

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-ec", "trap 'kill -9 $(jobs -p) || :; wait' EXIT\n"+script)
	cmd.Dir, cmd.Env = dir, append(process(t).Env, "TMPDIR="+dir, "PATH="+dir+":"+os.Getenv("PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}
