package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Configuration providers supply values from the environment and from files, as in Kafka.
func TestProviders(t *testing.T) {
	t.Setenv("LOGS", "/logs")
	t.Setenv("SECRET", "x")
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "p.properties"), []byte("id=1\nid=3\n"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "host"), []byte("127.0.0.1\n"), 0o600))
	const of = "class=org.apache.kafka.common.config.provider."
	providers := "config.providers=env,file,dir\nconfig.providers.env." + of + "EnvVarConfigProvider\nconfig.providers.env.param.allowlist.pattern=L.*\n" +
		"config.providers.file." + of + "FileConfigProvider\nconfig.providers.file.param.allowed.paths=" + dir +
		"\nconfig.providers.dir." + of + "DirectoryConfigProvider\n"
	c, err := Parse("f", []byte(with(providers+"log.dirs=${env:LOGS}/a,${env:LOGS}/b\nnode.id=${file:"+dir+"/p.properties:id}\nquorate.metrics.listener=${dir:"+dir+":host}:1\nnum.io.threads=${env:NONE}")))
	require.NoError(t, err)
	assert.Equal(t, []string{"/logs/a", "/logs/b"}, c.LogDirs)
	assert.EqualValues(t, 3, c.NodeID)
	assert.Equal(t, "127.0.0.1:1", c.Quorate.MetricsListener)
	assert.Len(t, c.Warnings, 1, "num.io.threads means nothing here, and so needs no value: %v", c.Warnings)

	for line, want := range map[string]string{
		"log.dirs=${env:LOGS}":                                                     `f:6: log.dirs=${env:LOGS}: ${env:LOGS} is a placeholder, but config.providers does not list "env"`,
		providers + "log.dirs=${env:LOST}":                                         "environment variable LOST is not set, or is not allowed",
		providers + "log.dirs=${env:SECRET}":                                       "environment variable SECRET is not set, or is not allowed",
		providers + "log.dirs=${file:/etc/passwd:x}":                               "/etc/passwd is outside allowed.paths",
		providers + "log.dirs=${dir:" + dir + ":none}":                             "no such file",
		"config.providers=x":                                                       "config.providers.x.class is missing",
		"config.providers=x\nconfig.providers.x.class=a.Vault\nlog.dirs=${x:dirs}": "want Kafka's EnvVarConfigProvider, FileConfigProvider or DirectoryConfigProvider",
	} {
		_, err := Parse("f", []byte(with(line)))
		assert.ErrorContains(t, err, want, line)
	}
}

// Parsing uses bounded memory and time for any input.
func TestLimits(t *testing.T) {
	t.Setenv("LONG", strings.Repeat("x", 100_000))
	const env = "config.providers=env\nconfig.providers.env.class=EnvVarConfigProvider\n"
	dir := t.TempDir()
	for name, text := range map[string]string{
		"at most 1000 are allowed":     with("log.dirs=" + strings.Repeat("a,", 200_000)),
		"more than 1000 placeholders":  with(env + "log.dirs=" + strings.Repeat("${env:PWD}", 1001)),
		"values exceed 1048576 bytes":  with(env + "log.dirs=" + strings.Repeat("${env:LONG}", 900)),
		"has more than 1048576 bytes,": with(strings.Repeat("#", 1<<20)),
	} {
		file := filepath.Join(dir, "f")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		_, err := Load(file)
		require.ErrorContains(t, err, name)
		assert.Less(t, len(err.Error()), 10_000)
	}
	_, err := Load("/dev/zero")
	require.ErrorContains(t, err, "/dev/zero")
	_, err = LoadClient("/dev/zero")
	require.ErrorContains(t, err, "/dev/zero")
}

// Kafka's stock configuration files map protocols to listeners that the node does not have.
func TestStockFile(t *testing.T) {
	c, err := Parse("f", []byte(with("listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL")))
	require.NoError(t, err)
	assert.Equal(t, Plaintext, c.ControllerListener().Protocol)
}

func TestBrokerID(t *testing.T) {
	const rest = "process.roles=controller\ncontroller.listener.names=C\nlisteners=C://127.0.0.1:1\ncontroller.quorum.voters=2@127.0.0.1:1\nlog.dirs=d\n"
	c, err := Parse("f", []byte("broker.id=2\n"+rest))
	require.NoError(t, err)
	assert.EqualValues(t, 2, c.NodeID)
	assert.Empty(t, c.Warnings)
	_, err = Parse("f", []byte("broker.id=1\nnode.id=2\n"+rest))
	assert.EqualError(t, err, "f:1: broker.id=1: differs from node.id, which is 2: set only one of them, or use the same value")
}

// Errors name the key that the file actually uses, and a file without keys is reported as such.
func TestRealCause(t *testing.T) {
	rest := strings.Replace(with("node.id=none"), "node.id=none\n", "", 1)
	for text, want := range map[string]string{
		"broker.id=x\n" + rest:         "f:1: broker.id=x: want a number",
		"broker.id=${env:ID}\n" + rest: `f:1: broker.id=${env:ID}: ${env:ID} is a placeholder, but config.providers does not list "env"`,
		"":                             "f: is empty, or has only comments",
		"# node.id=1\n":                "f: is empty, or has only comments",
	} {
		_, err := Parse("f", []byte(text))
		assert.ErrorContains(t, err, want)
	}
}
