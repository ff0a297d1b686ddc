// Package porttest finds and probes the ports of a process that a test has started.
package porttest

import (
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Listening returns every TCP port on which the process listens, as 127.0.0.1:port. It fails the
// test if one is bound to another address, and skips the test on systems other than Linux.
func Listening(t testing.TB, pid int) (addrs []string) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux lists the sockets of a process in /proc")
	}
	fds, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	require.NoError(t, err)
	owned := map[string]bool{}
	for _, fd := range fds {
		if target, err := os.Readlink(fd); err == nil { // on error, the descriptor was closed in the meantime
			owned[target] = true
		}
	}
	const listen = "0A"
	loopback := fmt.Sprintf("%08X", binary.NativeEndian.Uint32([]byte{127, 0, 0, 1}))
	for _, table := range []string{"tcp", "tcp6"} {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", pid, table))
		if !os.IsNotExist(err) { // a kernel may lack IPv6
			require.NoError(t, err)
		}
		for line := range strings.Lines(string(text)) {
			f := strings.Fields(line)
			if f[3] != listen || !owned["socket:["+f[9]+"]"] {
				continue
			}
			delete(owned, "socket:["+f[9]+"]") // a table that changes while it is read may repeat a line
			host, hex, _ := strings.Cut(f[1], ":")
			port, err := strconv.ParseUint(hex, 16, 16)
			require.NoError(t, err)
			require.Equal(t, loopback, host, "port %d is not on loopback", port)
			addrs = append(addrs, fmt.Sprintf("127.0.0.1:%d", port))
		}
	}
	return addrs
}

// Fetch sends a Fetch request for the metadata log over TLS, and returns the response's top-level error code.
func Fetch(t testing.TB, addr string, config *tls.Config) int16 {
	t.Helper()
	conn, err := tls.DialWithDialer(&net.Dialer{Timeout: time.Minute}, "tcp", addr, config)
	require.NoError(t, err, addr)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	q := kmsg.NewPtrFetchRequest()
	q.Version = 13
	q.Topics = []kmsg.FetchRequestTopic{{TopicID: [16]byte{15: 1}, Partitions: []kmsg.FetchRequestTopicPartition{{PartitionMaxBytes: 1 << 20}}}}
	_, err = conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, q, 1))
	require.NoError(t, err, addr)
	var size uint32
	require.NoError(t, binary.Read(conn, binary.BigEndian, &size), addr)
	require.Less(t, size, uint32(2<<20), "%s does not speak Kafka's protocol", addr)
	frame := make([]byte, size)
	_, err = io.ReadFull(conn, frame)
	require.NoError(t, err, addr)
	p := kmsg.FetchResponse{Version: q.Version}
	require.NoError(t, p.ReadFrom(frame[5:]), addr) // after the correlation id and the header's tags
	return p.ErrorCode
}
