//go:build interop

package interop

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestPreflight runs each configuration in testdata/preflight on Kafka, runs the preflight check, and then swaps in
// kraftd. The verdict must match both the file's first line and the actual outcome. Each file imitates the
// distribution that it is named after.
func TestPreflight(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it starts Java 20 times
	stores := keytoolStores(t)
	writeFile(t, stores, "jaas.conf", "KafkaServer {\n  "+plainModule+"\n  username=\"node\"\n  password=\"c\"\n  user_node=\"c\";\n};\n")
	t.Setenv("CERTS_STORE_PASSWORD", "storepass")
	files, err := filepath.Glob("testdata/preflight/*")
	require.NoError(t, err)
	for _, name := range files {
		t.Run(filepath.Base(name), func(t *testing.T) {
			b, err := os.ReadFile(name)
			require.NoError(t, err)
			dir := t.TempDir()
			text := strings.NewReplacer("@ADDR@", loopback.Addr(t), "@OTHER@", loopback.Addr(t), "@DIR@", dir+"/data", "@STORES@", stores).Replace(string(b))
			verdict, _, _ := strings.Cut(strings.TrimPrefix(text, "# "), "\n")
			file := writeFile(t, dir, "node.properties", text)
			flags := []string{"-config", file}
			if filepath.Ext(name) == ".env" {
				flags, file = nil, setVariables(t, dir, text)
			}
			run := func(command string) *exec.Cmd { return exec.Command(kraftd, append([]string{command}, flags...)...) }

			static := kraftdconfig.Controller(1, "127.0.0.1:1", dir+"/data").Write(t, dir+"/format.properties")
			format := []string{"format", "-t", "preflight", "-c", static, "-r", "3.9"}
			if !strings.Contains(strings.ToLower(text), "voters") {
				format = []string{"format", "-t", "preflight", "-c", file, "-standalone", "-r", "3.9"}
			}
			kraftdRun(t, format...)
			stop := func() {}
			if !strings.Contains(text, "# Kafka cannot") {
				log := filepath.Join(dir, "kafka.log")
				p := launch.StartTest(t, javaCommand(t.Context(), t, log, kafkaServer, file))
				eventually(t, "Kafka has registered with itself", func() bool {
					b, _ := os.ReadFile(log)
					require.True(t, p.Running(), "%s", b)
					return strings.Contains(string(b), "Our registration has been persisted")
				})
				stop = p.Kill
			}
			report, err := run("preflight").CombinedOutput()
			t.Logf("%s", report)
			stop()
			safe := err == nil
			require.Equal(t, verdict == "safe", safe)
			if blocker, ok := strings.CutPrefix(verdict, "blocker: "); ok {
				require.Contains(t, string(report), blocker)
			}

			p := launch.StartTest(t, run("start"))
			works := false
			eventually(t, "kraftd works, exits or refuses itself", func() bool {
				works = strings.Contains(p.Output(), "msg=registered") && run("health").Run() == nil
				return works || !p.Running() || strings.Contains(p.Output(), "the principal is not in super.users")
			})
			require.Equal(t, safe, works)
		})
	}
}

// setVariables sets the variables of an env file, and returns the properties file that Kafka's container image
// generates from them.
func setVariables(t *testing.T, dir, text string) (file string) {
	var properties strings.Builder
	for line := range strings.Lines(text) {
		switch name, value, ok := strings.Cut(strings.TrimSpace(line), "="); {
		case name == "KAFKA_OPTS":
			t.Setenv(name, value)
			t.Setenv("JDK_JAVA_OPTIONS", value)
		case ok:
			t.Setenv(name, value)
			properties.WriteString(strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(name, "KAFKA_"), "_", ".")) + "=" + value + "\n")
		}
	}
	return writeFile(t, dir, "image.properties", properties.String())
}
