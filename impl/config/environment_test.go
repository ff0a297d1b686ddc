package config

import (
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
	require.ErrorContains(t, err, "the environment: node.id: ")
	_, err = LoadWith("", environ, []string{"node.id"})
	require.ErrorContains(t, err, "not key=value")
	_, err = LoadWith("", environ[1:], nil)
	require.ErrorIs(t, err, ErrNoEnvironment)
}
