//go:build unix

package host

import (
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A client of a process without descriptors is turned away, and does not wait.
func TestShedding(t *testing.T) {
	const child = "QUORATE_TEST_SHEDDING"
	if os.Getenv(child) == "" { // the limit would harm other tests
		cmd := exec.Command(os.Args[0], "-test.run=^TestShedding$")
		cmd.Env = append(os.Environ(), child+"=1")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return
	}
	l, err := OS.Listen("127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 64, Max: 64}))
	for range 2 { // the second time needs the spare descriptor again
		client, err := net.Dial("tcp", l.Addr().String())
		require.NoError(t, err)
		var taken []*os.File
		for f, err := os.Open(os.DevNull); err == nil; f, err = os.Open(os.DevNull) {
			taken = append(taken, f)
		}
		closed := make(chan error)
		go func() {
			client.SetDeadline(time.Now().Add(30 * time.Second))
			_, err := client.Read(make([]byte, 1))
			closed <- err
		}()
		for waiting := true; waiting; {
			_, err = l.Accept()
			require.ErrorIs(t, err, syscall.EMFILE)
			select {
			case err = <-closed:
				require.Equal(t, io.EOF, err)
				waiting = false
			case <-time.After(10 * time.Millisecond):
			}
		}
		for _, f := range taken {
			f.Close()
		}
		client.Close()
	}
}
