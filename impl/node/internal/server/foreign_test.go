package server

import (
	"testing"

	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/traces/event"
	"github.com/stretchr/testify/require"
)

func TestClientOf(t *testing.T) {
	require.Equal(t, "node 7", clientOf(dial.ClientID(event.Conn{From: 7, Inc: 1, N: 5})))
	require.Equal(t, "admin", clientOf("admin"))
}
