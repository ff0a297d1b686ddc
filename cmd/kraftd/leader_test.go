package main

import (
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHungController(t *testing.T) {
	c := newContainers(t, 1, false)
	var hung []string
	for range 3 {
		l, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts connections, and nothing answers them
		require.NoError(t, err)
		defer l.Close()
		hung = append(hung, l.Addr().String())
	}
	c.start(1)
	code, out, errs := command("quorum", "describe", "-status", "-timeout", "1h", "-bootstrap-controller", strings.Join(append(hung, c.addrs[0]), ","))
	require.Zero(t, code, errs)
	require.Regexp(t, `LeaderId: +1`, out)

	code, _, errs = command("quorum", "describe", "-status", "-timeout", "200ms", "-bootstrap-controller", hung[0])
	require.Equal(t, 1, code)
	require.Contains(t, errs, hung[0]+" has not responded")
}
