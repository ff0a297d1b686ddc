package server

import (
	"bufio"
	"context"
	"net"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestHandlerLearnsOfADisconnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, accepted := net.Pipe()
		defer accepted.Close()
		c := &Conn{conn: accepted, reader: bufio.NewReader(accepted)}
		closed := Disconnected(context.WithValue(t.Context(), connKey{}, c))
		isDisconnected := func() bool {
			synctest.Wait()
			select {
			case <-closed:
				return true
			default:
				return false
			}
		}
		require.False(t, isDisconnected())
		require.NoError(t, client.Close())
		require.True(t, isDisconnected())
		require.True(t, c.stopWatcher())
	})
}
