package host

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCanListenAgreesWithListen(t *testing.T) {
	require.NoError(t, canListen("127.0.0.1:0"))
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	_, port, err := net.SplitHostPort(taken.Addr().String())
	require.NoError(t, err)
	for _, host := range []string{"127.0.0.1:", "localhost:", ":", "0.0.0.0:", "no port "} {
		_, want := net.Listen("tcp", host+port)
		require.Error(t, want, host)
		require.EqualError(t, canListen(host+port), want.Error())
	}
	require.NoError(t, canListen("127.0.0.2:"+port))
}
