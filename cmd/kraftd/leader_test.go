package main

import (
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
)

// Controllers that hang do not keep a command from the one that answers, even if that closes the first connection.
func TestHungController(t *testing.T) {
	c := newContainers(t, 1, false)
	var hung []string
	for range 3 {
		l, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts connections, and nothing answers them
		require.NoError(t, err)
		defer l.Close()
		hung = append(hung, l.Addr().String())
	}
	front, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer front.Close()
	go func() {
		if first, err := front.Accept(); err == nil {
			first.Close()
			loopback.Delay(front, c.addrs[0], 0)
		}
	}()
	c.start(1)
	all := strings.Join(append(hung, front.Addr().String()), ",")
	code, out, errs := command("quorum", "describe", "-status", "-timeout", "5m", "-bootstrap-controller", all)
	require.Zero(t, code, errs)
	require.Regexp(t, `LeaderId: +1`, out)

	code, _, errs = command("quorum", "describe", "-status", "-timeout", "200ms", "-bootstrap-controller", hung[0])
	require.Equal(t, 1, code)
	require.Contains(t, errs, hung[0]+" has not responded")
}
