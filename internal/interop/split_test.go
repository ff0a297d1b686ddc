//go:build interop

package interop

// This file steers Kafka's controllers through a network that loses chosen messages.

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/proxy"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// network forwards the requests between Kafka's controllers. It loses messages, and never changes one.
type network struct{ links atomic.Pointer[links] }

// links separates the nodes of minority from the others. Only the Vote requests of candidate arrive, which decides
// who is elected.
type links struct {
	minority  []int
	candidate int
}

func (n *network) set(candidate int, minority ...int) { n.links.Store(&links{minority, candidate}) }

// delivers reports whether a request, or the response to it, arrives.
func (n *network) delivers(request []byte, to int) bool {
	const key, clientID = 0, 8 // positions in the request
	name := request[clientID+2:][:max(0, int16(binary.BigEndian.Uint16(request[clientID:])))]
	from, err := strconv.Atoi(strings.TrimPrefix(string(name), "raft-client-"))
	l := n.links.Load()
	return err == nil && slices.Contains(l.minority, from) == slices.Contains(l.minority, to) &&
		(kmsg.Key(binary.BigEndian.Uint16(request[key:])) != kmsg.Vote || from == l.candidate)
}

// proxy returns the address at which the other nodes reach m. A lost message ends its connection.
func (n *network) proxy(t *testing.T, m *member) *net.TCPAddr {
	p := proxy.StartTest(t, m.addr, func() (requests, responses proxy.Pipe) {
		var last atomic.Value // Kafka has one request in flight on a connection
		decide := func([]byte) proxy.Verdict {
			if n.delivers(last.Load().([]byte), m.id) {
				return proxy.Pass
			}
			return proxy.Disconnect
		}
		return proxy.Frames(func(request []byte) proxy.Verdict {
			last.Store(slices.Clone(request))
			return decide(request)
		}), proxy.Frames(decide)
	})
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(p.Addr))
}

// setQuotas writes one record for each user, and reports whether the controller acknowledged them in time.
func (m *member) setQuotas(limit time.Duration, users ...string) bool {
	q := &kmsg.AlterClientQuotasRequest{Version: 1}
	for _, user := range users {
		q.Entries = append(q.Entries, kmsg.AlterClientQuotasRequestEntry{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &user}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1000}},
		})
	}
	r, err := askWithin(limit, m.addr, q)
	return err == nil && r.(*kmsg.AlterClientQuotasResponse).Entries[0].ErrorCode == 0
}

// TestSplitBrain reproduces split-brain (docs/findings.md) on five of Kafka's controllers. Node 1 truncates an
// uncommitted tail, and then ignores the addition of nodes 4 and 5, whose offsets the tail had used. In a partition,
// it leads with two votes of five, and both sides acknowledge writes.
func TestSplitBrain(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it only demonstrates Kafka's behaviour
	const id = "interop-split-brain-0A"
	all := dynamicMembers(t, 5)
	one, two := all[0], all[1]
	var links network
	links.set(1)
	proxies := map[*member]*net.TCPAddr{}
	var bootstrap, initial []string
	for _, m := range all {
		if proxies[m] = links.proxy(t, m); m.id <= 3 {
			bootstrap = append(bootstrap, proxies[m].String())
			initial = append(initial, fmt.Sprintf("%d@%v:%s", m.id, proxies[m], strings.TrimSpace(kraftdRun(t, "random-uuid"))))
		}
	}
	for _, m := range all {
		m.settings["advertised.listeners"] = "CONTROLLER://" + proxies[m].String()
		m.settings["controller.quorum.bootstrap.servers"] = strings.Join(bootstrap, ",")
		// Long timeouts suit a busy machine. Without NoOpRecords, the tail can be short however long the test takes.
		m.settings["controller.quorum.fetch.timeout.ms"], m.settings["controller.quorum.request.timeout.ms"] = "10000", "8000"
		m.settings["controller.quorum.election.timeout.ms"], m.settings["metadata.max.idle.interval.ms"] = "3000", "0"
		how := map[bool]string{true: "-initial-controllers=" + strings.Join(initial, ","), false: "-no-initial-controllers"}[m.id <= 3]
		kraftdRun(t, "format", "-config", m.config(t), "-cluster-id", id, how)
		m.java, m.starts = true, 1 // not launchKafka, which allows no errors in the log
		m.process = launch.StartTest(t, javaCommand(t.Context(), t, m.kafkaLog(), kafkaServer, m.config(t)))
	}
	logged := func(m *member, text string) bool {
		b, _ := os.ReadFile(m.kafkaLog())
		return bytes.Contains(b, []byte(text))
	}
	if dir := os.Getenv("QUORATE_INTEROP_KEEP"); dir != "" {
		defer func() {
			for _, m := range all {
				b, _ := os.ReadFile(m.kafkaLog())
				require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("split-%d.log", m.id)), b, 0o644))
			}
		}()
	}
	leads := func(m *member) (s status) {
		eventually(t, fmt.Sprintf("node %d leads", m.id), func() (ok bool) {
			s, ok = describe([]*member{m})
			return ok && s.leader == m.id
		})
		return s
	}
	write := func(m *member, users ...string) {
		eventually(t, fmt.Sprintf("node %d acknowledges a write", m.id), func() bool { return m.setQuotas(waitTimeout, users...) })
	}
	users := func(prefix string, n int) (names []string) {
		for i := range n {
			names = append(names, fmt.Sprint(prefix, i))
		}
		return names
	}
	for _, m := range all {
		require.Eventually(t, func() bool { return logged(m, "Kafka Server started") }, 5*waitTimeout, time.Second, "kafka %d starts", m.id)
	}
	write(one, "first")

	links.set(2, 1)
	require.False(t, one.setQuotas(time.Second, users("uncommitted-", 200)...))
	eventually(t, "node 1 has an uncommitted tail", func() bool { return endOf(t, one) > 200 })
	tail := endOf(t, one)
	leads(two)
	for _, m := range all[3:] {
		p, err := metaprops.Read(fs.OS{}, m.dir)
		require.NoError(t, err)
		q := kmsg.NewPtrAddRaftVoterRequest()
		q.ClusterID, q.TimeoutMillis, q.VoterID, q.VoterDirectoryID = new(id), 30_000, int32(m.id), p.Directory
		q.Listeners = []kmsg.AddRaftVoterRequestListener{{Name: "CONTROLLER", Host: "127.0.0.1", Port: uint16(proxies[m].Port)}}
		eventually(t, "a voter is added", func() bool {
			_, _ = askWithin(waitTimeout, two.addr, q) // the leader refuses until the node has caught up
			_, added := leads(two).ends[int32(m.id)]
			return added
		})
	}

	links.set(2)
	write(two, "second")
	healed := leads(two)
	eventually(t, "node 1 has truncated its tail and caught up", func() bool { return leads(two).ends[1] >= healed.highWatermark })
	requireSameLogs(t, all, healed.highWatermark)
	t.Logf("Kafka %s: node 1's tail ended at offset %d. All five logs are now the same up to %d, in epoch %d", kafka.version, tail, healed.highWatermark, healed.epoch)

	links.set(1, 1, 3)
	require.Len(t, leads(one).ends, 3, "node 1's voters")
	require.Len(t, leads(two).ends, 5, "node 2's voters")
	write(one, users("minority-", 20)...)
	write(two, users("majority-", 20)...)
	var written [2]log.Batch
	for i, m := range []*member{one, two} {
		batches, s := batchesOf(t, m.dir), leads(m)
		at := slices.IndexFunc(batches, func(b log.Batch) bool { return bytes.Contains(b.Bytes, []byte([]string{"minority-", "majority-"}[i])) })
		require.GreaterOrEqual(t, at, 0)
		written[i] = batches[at]
		require.GreaterOrEqual(t, s.highWatermark, written[i].Base+20)
		t.Logf("node %d leads epoch %d with %d voters, and committed its write at offsets %d to %d", m.id, s.epoch, len(s.ends), written[i].Base, written[i].Base+19)
	}
	require.InDelta(t, written[0].Base, written[1].Base, 19, "the two writes share offsets")

	// The higher epoch wins. Node 2 refuses to truncate the records that it has committed, and exits.
	links.set(1)
	eventually(t, "node 2 exits", func() bool { return !two.process.Running() })
	require.True(t, logged(two, "which is below the current high watermark"))
}
