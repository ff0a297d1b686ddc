package kraftd

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/launch"
)

// sendOnce sends a request on a new connection, and returns the response after its correlation id.
func sendOnce(addr string, q kmsg.Request) ([]byte, error) {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(time.Minute))
	if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, q, 1)); err != nil {
		return nil, err
	}
	var header struct{ Size, Correlation int32 }
	if err := binary.Read(conn, binary.BigEndian, &header); err != nil {
		return nil, err
	}
	body := make([]byte, header.Size-4)
	_, err = io.ReadFull(conn, body)
	return body, err
}

func listedAPIs(t *testing.T, addr string) []kmsg.ApiVersionsResponseApiKey {
	var response kmsg.ApiVersionsResponse
	require.Eventually(t, func() bool {
		body, err := sendOnce(addr, new(kmsg.ApiVersionsRequest))
		return err == nil && response.ReadFrom(body) == nil
	}, time.Minute, 10*time.Millisecond)
	return response.ApiKeys
}

// Kafka's broker stays with a controller that does not list its request, and leaves one that closes the connection.
func TestBrokersLeaveANodeThatStandsBy(t *testing.T) {
	if file := os.Getenv("KRAFTD_TEST_CONFIG"); file != "" { // the child process
		os.Exit(Start("kraftd", []string{"-config", file}, os.Stdout, os.Stderr))
	}
	addr, absentPeer := loopback.Addr(t), loopback.Addr(t)
	file, dir := setup(t, fmt.Sprintf("listeners=C://%s\ncontroller.quorum.voters=1@%[1]s,2@%s\n", addr, absentPeer))
	startUntil := func(logged string) *launch.Process {
		cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), "KRAFTD_TEST_CONFIG="+file)
		p := launch.StartTest(t, cmd)
		require.Eventually(t, func() bool { return strings.Contains(p.Output(), logged) }, time.Minute, 10*time.Millisecond)
		return p
	}

	running := startUntil("incarnation 1 serves")
	want := listedAPIs(t, addr)
	_, err := sendOnce(addr, new(kmsg.BrokerHeartbeatRequest))
	require.NoError(t, err)
	require.Eventually(t, func() bool { // until then, the node has nothing to lose
		_, err := os.Stat(filepath.Join(dir, "m", metadata.LogDir, "quorum-state"))
		return err == nil
	}, time.Minute, 10*time.Millisecond)
	running.Kill()

	require.NoError(t, os.RemoveAll(filepath.Join(dir, "m", metadata.LogDir)))
	startUntil("waits for a leader")
	require.Equal(t, want, listedAPIs(t, addr))
	for _, q := range []kmsg.Request{
		new(kmsg.BrokerHeartbeatRequest),
		new(kmsg.BrokerRegistrationRequest),
		new(kmsg.AllocateProducerIDsRequest),
		&kmsg.AlterPartitionRequest{Version: 2},
		&kmsg.EnvelopeRequest{RequestPrincipal: []byte("a client")},
	} {
		_, err := sendOnce(addr, q)
		require.ErrorIs(t, err, io.EOF, kmsg.NameForKey(q.Key()))
	}
}
