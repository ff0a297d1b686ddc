//go:build interop

package interop

// This file runs the JVM in which TestSuite executes Kafka's tests.

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/kafkatest/kafkajars"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// methodTimeout ends a test method that ignores JUnit's timeout.
const methodTimeout = 6 * time.Minute

// buildShim compiles testdata/suite, applies its hooks for a controller, and returns the class path.
func buildShim(t *testing.T, controller string, classes []string) string {
	javac, err := kafkajars.Tool("javac")
	if err != nil {
		testlevel.Missing(t, err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), fetchTimeout)
	defer cancel()
	tests, err := kafkajars.GetTests(ctx, kafka.version, func(error) {})
	require.NoError(t, err)

	shim, err := filepath.Abs(suiteFiles)
	require.NoError(t, err)
	sources, err := filepath.Glob(filepath.Join(shim, "*.java"))
	require.NoError(t, err)
	built := t.TempDir()
	classPath := strings.Join(slices.Concat([]string{built, shim}, kafka.jars, tests.Jars), ":")
	for _, args := range [][]string{
		append([]string{javac, "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", classPath, "-d", built}, sources...),
		slices.Concat([]string{kafka.java}, javaFlags, []string{"-cp", classPath, "suite.Hooks", built, controller}, classes),
	} {
		out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	return classPath
}

// suiteJVM runs Runner.java. It starts on demand and serves many tests, since warming up costs more than most do.
type suiteJVM struct {
	classPath, dir, log string

	group    *processGroup
	process  *launch.Process
	requests io.Writer
	answers  *json.Decoder
}

func (j *suiteJVM) start() error {
	cmd := exec.Command(kafka.java, slices.Concat(javaFlags, []string{
		"-Xmx1500m", "-Xms600m", "-XX:ReservedCodeCacheSize=128m", "-XX:MetaspaceSize=256m",
		"-Djava.io.tmpdir=" + j.dir, "-Dsuite.kraftd=" + kraftd, "-Dlog4j2.configurationFile=log4j2.properties",
		"--add-opens=java.security.jgss/sun.security.krb5=ALL-UNNAMED",
		"-cp", j.classPath, "suite.Runner",
	})...)
	cmd.Dir = j.dir
	group, err := newProcessGroup()
	if err != nil {
		return err
	}
	j.group = group
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: group.leader.Process.Pid}
	answers, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	j.answers = json.NewDecoder(answers)
	if j.requests, err = cmd.StdinPipe(); err != nil {
		return err
	}
	if err := os.MkdirAll(j.dir, 0o755); err != nil {
		return err
	}
	j.process, err = launch.StartLogged(cmd, j.log)
	return err
}

// ask sends a request and decodes the answer.
func (j *suiteJVM) ask(request string, answer any) error {
	if j.process == nil {
		if err := j.start(); err != nil {
			return err
		}
	}
	defer time.AfterFunc(methodTimeout, j.process.Kill).Stop()
	if _, err := fmt.Fprintln(j.requests, request); err != nil {
		return err
	}
	return j.answers.Decode(answer)
}

// run runs one test method.
func (j *suiteJVM) run(method string) suiteResult {
	result := suiteResult{Method: method}
	began := time.Now()
	err := j.ask(method, &result)
	if err != nil {
		result.Failure = fmt.Sprintf("the JVM exited or hung: %v", err)
	}
	if err != nil || result.Leaked {
		j.stop()
	}
	result.Seconds = int(time.Since(began).Seconds())
	return result
}

func (j *suiteJVM) stop() {
	if j.process == nil {
		return
	}
	j.group.kill()
	j.process.Kill()
	j.process = nil
	os.RemoveAll(j.dir)
}

// processGroup ends a JVM's kraftd processes even if this program is killed: its leader waits for the end of a pipe.
type processGroup struct {
	leader *exec.Cmd
	pipe   io.Closer
}

func newProcessGroup() (*processGroup, error) {
	leader := exec.Command("sh", "-c", "read line; kill -s KILL -- -$$")
	leader.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	pipe, err := leader.StdinPipe()
	if err != nil {
		return nil, err
	}
	return &processGroup{leader, pipe}, leader.Start()
}

func (g *processGroup) kill() {
	g.pipe.Close()
	g.leader.Wait()
}
