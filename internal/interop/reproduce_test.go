//go:build interop

package interop

// This file reproduces bugs of Kafka's controller on running nodes.

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/proxy"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// In TestAddedVoterRefusesPreVotes, leader A adds C to the voters A and B, and stops permanently before C has
// fetched the change. If C is Kafka, there is no leader until C restarts.
func TestAddedVoterRefusesPreVotes(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it demonstrates Kafka's behaviour by waiting for a timeout
	all := dynamicMembers(t, 3)
	a, b, c := all[0], all[1], all[2]
	const id = "interop-membership-00A"
	for _, m := range all {
		m.settings["controller.quorum.fetch.timeout.ms"] = "5000"
		how := map[bool]string{true: "-standalone", false: "-no-initial-controllers"}[m == a]
		kraftdRun(t, "format", "-config", m.config(t), "-cluster-id", id, how)
		m.startBusy(t)
		m.awaitKafka(t)
	}
	add := func(m *member, via *proxy.Proxy) {
		port := netip.MustParseAddrPort(via.Addr).Port()
		p, err := metaprops.Read(fs.OS{}, m.dir)
		require.NoError(t, err)
		q := kmsg.NewPtrAddRaftVoterRequest()
		q.ClusterID, q.TimeoutMillis, q.VoterID, q.VoterDirectoryID = new(id), 30_000, int32(m.id), p.Directory
		q.Listeners = []kmsg.AddRaftVoterRequestListener{{Name: "CONTROLLER", Host: "127.0.0.1", Port: port}}
		eventually(t, "a voter is added", func() bool {
			r, err := askWithin(waitTimeout, a.addr, q)
			return err == nil && r.(*kmsg.AddRaftVoterResponse).ErrorCode == 0
		})
	}
	add(b, proxy.StartTest(t, b.addr, nil))
	c.awaitRegistered(t)

	// C pauses just after it has answered the leader's ApiVersions request. B answers in its place to
	// get that order. The wait lets the leader answer C's last fetch without records.
	require.NoError(t, c.process.Process.Signal(syscall.SIGSTOP))
	time.Sleep(2 * time.Second)
	toC := proxy.StartTest(t, b.addr, nil)
	add(c, toC)
	leader, s := awaitLeader(t, all[:2])
	require.Equal(t, a, leader)
	require.Len(t, s.ends, 3)
	a.process.Kill()
	toC.SetTarget(c.addr)
	require.NoError(t, c.process.Process.Signal(syscall.SIGCONT))

	require.Never(t, func() bool { _, ok := describe(all); return ok }, time.Minute, time.Second, "two of three voters elected a leader")
	c.process.Kill()
	c.startBusy(t)
	leader, _ = awaitLeader(t, all)
	require.Equal(t, b, leader)
}

// TestRemovedLeaderStays pauses a follower until the request to remove the leader has timed out.
func TestRemovedLeaderStays(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it demonstrates Kafka's behaviour by waiting for a timeout
	all := dynamicMembers(t, 3)
	const id = "interop-membership-00A"
	var initial []string
	for _, m := range all {
		initial = append(initial, fmt.Sprintf("%d@%s:%v", m.id, m.addr, metaprops.NewDirectoryID()))
	}
	for _, m := range all {
		m.settings["controller.quorum.fetch.timeout.ms"] = "10000"
		kraftdRun(t, "format", "-config", m.config(t), "-cluster-id", id, "-initial-controllers", strings.Join(initial, ","))
		m.startBusy(t)
	}
	for _, m := range all {
		m.awaitRegistered(t)
	}
	leader, before := awaitVoters(t, all, all...)
	follower := all[(slices.Index(all, leader)+1)%len(all)]
	p, err := metaprops.Read(fs.OS{}, leader.dir)
	require.NoError(t, err)
	remove := func() error {
		r, err := askWithin(waitTimeout, leader.addr, &kmsg.RemoveRaftVoterRequest{ClusterID: new(id), VoterID: int32(leader.id), VoterDirectoryID: p.Directory})
		require.NoError(t, err)
		return kerr.ErrorForCode(r.(*kmsg.RemoveRaftVoterResponse).ErrorCode)
	}
	require.NoError(t, follower.process.Process.Signal(syscall.SIGSTOP))
	require.ErrorIs(t, remove(), kerr.RequestTimedOut)
	require.NoError(t, follower.process.Process.Signal(syscall.SIGCONT))
	eventually(t, "the removal is committed", func() bool { return errors.Is(remove(), kerr.VoterNotFound) })

	time.Sleep(time.Minute)
	_, after := awaitLeader(t, all)
	require.Equal(t, []int{leader.id, before.epoch}, []int{after.leader, after.epoch})
	require.NotContains(t, after.ends, int32(leader.id))
}

// TestFailoverWhileUnfencing unfences a broker with 12,000 leaderless partitions. It then removes the last batch
// from the controller's log, to imitate a successor that had fetched every batch but the last.
func TestFailoverWhileUnfencing(t *testing.T) { forBothControllers(t, failoverWhileUnfencing) }

func failoverWhileUnfencing(t *testing.T, beginSuccessor func(*member, *testing.T)) {
	m := cluster(t, 1, map[string]string{
		"broker.session.timeout.ms": "3600000", "auto.leader.rebalance.enable": "false", "metadata.max.idle.interval.ms": "0",
	})[0]
	m.formatKraftd(t, stubCluster)
	m.startBusy(t)
	f := finding{member: m}
	broker := &stub{id: 4, addr: m.addr}
	eventually(t, "a broker is unfenced", func() bool { return broker.register() == nil && broker.beat(false) == nil })
	const topics, each = 2, 6000
	for i := range topics {
		r := f.admin(t, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 60_000, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: strconv.Itoa(i), NumPartitions: each, ReplicationFactor: 1}}})
		require.NoError(t, kerr.ErrorForCode(r.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode))
	}
	require.NoError(t, broker.beat(true))
	require.NoError(t, broker.beat(false))
	m.process.Kill()

	segment := filepath.Join(m.dir, metadataLogDir, fmt.Sprintf("%020d.log", 0))
	log, err := os.ReadFile(segment)
	require.NoError(t, err)
	last := 0
	for at := 0; at < len(log); at += 12 + int(binary.BigEndian.Uint32(log[at+8:])) {
		last = at
	}
	lost := int(binary.BigEndian.Uint32(log[last+57:]))
	require.Less(t, lost, topics*each, "the elections are in one batch")
	require.NoError(t, os.Truncate(segment, int64(last)))

	beginSuccessor(m, t)
	eventually(t, "the broker's heartbeat succeeds", func() bool { return broker.beat(false) == nil })
	leaderless := 0
	for i := range topics {
		q := &kmsg.ElectLeadersRequest{Version: 2, TimeoutMillis: 60_000, Topics: []kmsg.ElectLeadersRequestTopic{{Topic: strconv.Itoa(i)}}}
		for p := range int32(each) {
			q.Topics[0].Partitions = append(q.Topics[0].Partitions, p)
		}
		for _, p := range f.admin(t, q).(*kmsg.ElectLeadersResponse).Topics[0].Partitions {
			if p.ErrorCode == 0 { // a partition that has a leader returns ELECTION_NOT_NEEDED
				leaderless++
			}
		}
	}
	t.Logf("%d partitions had no leader", leaderless)
	if m.java {
		require.Equal(t, lost, leaderless)
	} else {
		require.Zero(t, leaderless)
	}
}
