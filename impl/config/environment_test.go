package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEnvironment(t *testing.T) {
	environ := []string{
		"KAFKA_NODE_ID=1", "KAFKA_PROCESS_ROLES=controller", "KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER", "KAFKA_LOG_DIRS=/data",
		"KAFKA_LISTENERS=CONTROLLER://127.0.0.1:1", "KAFKA_CONTROLLER_QUORUM_VOTERS=1@127.0.0.1:1", "KAFKA_HEAP_OPTS=-Xmx1G",
		"KAFKA_A_B__C___D=x", "HOME=/",
	}
	c, err := LoadWith("", environ, []string{"log.dirs=/other"})
	require.NoError(t, err)
	require.Equal(t, []string{"/other"}, c.LogDirs)
	require.Equal(t, []Voter{{ID: 1, Addr: "127.0.0.1:1"}}, c.Voters)
	require.True(t, c.IsSet("listeners"))
	require.Equal(t, []string{"the environment: a.b_c-d is not a key that kraftd knows, and has no effect"}, c.Warnings)

	_, err = LoadWith("", environ, []string{"node.id=x"})
	require.ErrorContains(t, err, "the environment: node.id: want a number from 0 to 2147483647 (variable KAFKA_NODE_ID)")
	_, err = LoadWith("", environ, []string{"node.id"})
	require.ErrorContains(t, err, "not in the form key=value")
	_, err = LoadWith("", environ[2:], nil)
	require.ErrorIs(t, err, ErrNoEnvironment)
}

func TestMountedFiles(t *testing.T) {
	defer func(file, dir string) { mountedFile, secretsDir = file, dir }(mountedFile, secretsDir)
	secretsDir = t.TempDir()
	mountedFile = filepath.Join(secretsDir, "server.properties")
	require.NoError(t, os.WriteFile(mountedFile, []byte(minimal), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(secretsDir, "password"), []byte("secret\n"), 0o600))
	c, err := LoadWith("", []string{
		"KAFKA_CFG_NODE_ID=2", "KAFKA_SSL_KEYSTORE_FILENAME=node.jks", "KAFKA_SSL_KEYSTORE_CREDENTIALS=password", `KAFKA_SSL_TRUSTSTORE_CERTIFICATES=a\nb\\`,
	}, nil)
	require.NoError(t, err)
	require.Empty(t, c.Warnings)
	require.EqualValues(t, 2, c.NodeID)
	require.Equal(t, SSL{Keystore: filepath.Join(secretsDir, "node.jks"), KeystorePassword: "secret", Authorities: "a\nb\\", ClientAuth: "none", ClientAuthIsDefault: true}, c.SSL)

	_, err = Parse("node.env", []byte("KAFKA_NODE_ID=1\nKAFKA_PROCESS_ROLES=controller\n"))
	require.ErrorContains(t, err, "node.env: contains environment variables such as KAFKA_NODE_ID")
}
