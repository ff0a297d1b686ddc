//go:build interop

package interop

// This file starts and stops the processes of kraftd, of Kafka and of its tools, and fails a test if their logs have errors.

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/launch"
)

// waitTimeout limits every wait. It is long because Java starts slowly on a busy machine.
const waitTimeout = 90 * time.Second

// stop signals a process to stop and waits for it.
func stop(t *testing.T, p *launch.Process) {
	t.Helper()
	require.NoError(t, p.Process.Signal(syscall.SIGTERM), p)
	require.NoError(t, p.WaitWithin(waitTimeout))
}

// javaFlags reduce the JVM's memory use and startup time, and keep its warnings about Kafka's libraries out of the
// tools' output.
var javaFlags = []string{
	"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
	"--sun-misc-unsafe-memory-access=allow", "--enable-native-access=ALL-UNNAMED",
}

const logSettings = "testdata/log4j2.properties"

// javaCommand returns a command that runs a Kafka class and logs to a file.
func javaCommand(ctx context.Context, t *testing.T, log, class string, args ...string) *exec.Cmd {
	return kafka.command(ctx, t, log, class, args...)
}

func (d *distribution) command(ctx context.Context, t *testing.T, log, class string, args ...string) *exec.Cmd {
	settings, err := filepath.Abs(logSettings)
	require.NoError(t, err)
	all := append([]string{}, javaFlags...)
	all = append(all, "-Dlog4j2.configurationFile="+settings, "-Dinterop.log="+log)
	if !strings.HasSuffix(class, ".java") { // the launcher of source files adds modules, which the cache does not allow
		all = append(all, d.cachedClasses...)
	}
	all = append(all, "-cp", strings.Join(d.jars, ":"), class)
	return exec.CommandContext(ctx, d.java, append(all, args...)...)
}

// tool runs one of Kafka's tools and returns its output. The tool must succeed and log no error.
func tool(t *testing.T, class string, args ...string) string {
	t.Helper()
	return kafka.tool(t, class, args...)
}

func (d *distribution) tool(t *testing.T, class string, args ...string) string {
	t.Helper()
	out, err := d.tryTool(t, class, args...)
	require.NoError(t, err, "%s %v:\n%s", class, args, out)
	return out
}

func tryTool(t *testing.T, class string, args ...string) (string, error) {
	t.Helper()
	return kafka.tryTool(t, class, args...)
}

func (d *distribution) tryTool(t *testing.T, class string, args ...string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	log := filepath.Join(t.TempDir(), "tool.log")
	p := launch.StartTest(t, d.command(ctx, t, log, class, args...))
	err := p.Wait()
	requireNoErrors(t, log)
	return p.Output(), err
}

// kraftdRun runs a kraftd command to completion and returns its output.
func kraftdRun(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command(kraftd, args...).CombinedOutput()
	require.NoError(t, err, "kraftd %v:\n%s", args, out)
	return string(out)
}

// errorLine matches a log line at level ERROR or above, with the exception named on the next line.
var errorLine = regexp.MustCompile(`(?m)^\S+ (?:ERROR|FATAL) .*(?:\n[\w.$]+Exception: .*)?`)

// notActiveYet reports whether an error comes from a Kafka controller that is elected but not yet active. It
// refuses registrations, including its own, with NotControllerException; the sender logs an error and retries.
func notActiveYet(text string) bool {
	return strings.Contains(text, "Unexpected error handling request RequestHeader(apiKey=CONTROLLER_REGISTRATION, ") &&
		strings.Contains(text, "NotControllerException: The active controller appears to be node")
}

// requireNoErrors fails the test if a Kafka log has an entry at level ERROR or above.
func requireNoErrors(t *testing.T, log string) {
	t.Helper()
	b, err := os.ReadFile(log)
	if os.IsNotExist(err) {
		return // nothing was logged
	}
	require.NoError(t, err)
	lines := slices.DeleteFunc(errorLine.FindAllString(string(b), -1), notActiveYet)
	if len(lines) > 0 {
		t.Errorf("%s has %d lines at ERROR:\n%.3000s", log, len(lines), strings.Join(lines, "\n"))
	}
}

// alertLine matches the lines that kraftd logs for the alerts KraftdImpaired and KraftdFilesRepaired.
var alertLine = regexp.MustCompile(`(?m)^.*(?:the node is impaired|restored a damaged file|repaired the log).*$`)

// requireNoAlerts fails the test if a healthy kraftd has raised an alert. A busy machine does have a slow disk.
func requireNoAlerts(t *testing.T, id int, log string) {
	t.Helper()
	slowDisk := func(line string) bool { return strings.Contains(line, "cause=slow-disk") }
	if alerts := slices.DeleteFunc(alertLine.FindAllString(log, -1), slowDisk); len(alerts) > 0 {
		t.Errorf("the healthy node %d has raised alerts:\n%.3000s", id, strings.Join(alerts, "\n"))
	}
}

func lastLines(s string, n int) string {
	lines := strings.Split(strings.TrimRight(s, "\n"), "\n")
	if len(lines) > n {
		lines = append([]string{fmt.Sprintf("(%d lines)", len(lines)-n)}, lines[len(lines)-n:]...)
	}
	return strings.Join(lines, "\n")
}

// eventually waits until a condition holds. what describes the condition.
func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(waitTimeout); !ok(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not within %v: %s", waitTimeout, what)
		}
	}
}
