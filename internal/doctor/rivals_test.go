package doctor

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/kafka/records"
)

// Two processes with one node id are found, but not one process with two addresses.
func TestTwoLiveLeadersWithOneID(t *testing.T) {
	first := startSoleVoter(t, loopback.Addr(t), "")
	dir, second := t.TempDir(), &soleVoter{T: t, addr: loopback.Addr(t)}
	config := kraftdconfig.Controller(1, second.addr, dir+"/data").Listener("C", second.addr).With("quorate.format=always")
	cmd := exec.Command(os.Args[0], "-config", config.Write(t, dir+"/1.properties"))
	cmd.Env = append(os.Environ(), "KRAFTD_TEST=1", "CLUSTER_ID=doctor")
	second.process = launch.StartTest(t, cmd)
	second.await("bootstrap records")

	r := examineLive(t, nil, &Probe{Addresses: []string{first.addr, second.addr}, Timeout: time.Minute})
	expect(t, r, "voters-differ [1]", "leader")
	assert.Contains(t, r.Summary, "two running nodes have the id 1")

	host, port, _ := net.SplitHostPort(first.addr)
	alias := net.JoinHostPort("::ffff:"+host, port)
	r = examineLive(t, nil, &Probe{Addresses: []string{first.addr, alias}, Timeout: time.Minute})
	expect(t, r, "healthy", "")
	assert.NotNil(t, r.Live[1].later, "both addresses have answered")
}

// Nodes with equal configurations differ only in their progress.
func TestLeadersWithEqualVoters(t *testing.T) {
	response := func(first, later int64) *Response {
		return &Response{quorum: &kmsg.DescribeQuorumResponseTopicPartition{LeaderEpoch: 1, HighWatermark: first}, later: &progress{1, later}}
	}
	assert.False(t, response(10, 12).isOtherLeader(response(11, 11)))
	assert.True(t, response(10, 10).isOtherLeader(response(11, 11)))
	assert.True(t, response(11, 11).isOtherLeader(response(10, 10)))
}

// The probe may reach only one of two processes, so its answer does not refute their logs.
func TestTwoLoggedLeadersAndOneAddress(t *testing.T) {
	leads := func(from int) string {
		s := scene{}
		s.start(from, 1, "1")
		s.at(100, 1, "INFO [QuorumController id=#] The last line")
		return s.files()["1.log"]
	}
	probe := &Probe{Addresses: []string{startSoleVoter(t, loopback.Addr(t), "").addr}, Timeout: time.Minute}
	r := examineLive(t, map[string]string{"a.log": leads(0), "b.log": leads(30)}, probe)
	expect(t, r, "unknown", "leader")
	assert.Contains(t, r.Summary, "has won the same epoch")
	assert.Contains(t, r.Bring[0], "if one has ended, the input without its log")
	expect(t, examineLive(t, map[string]string{"b.log": leads(30)}, probe), "healthy", "")
}

func TestTwoLeadersWithOtherIDs(t *testing.T) {
	leader := func(id, epoch int32, voters ...int32) *Response {
		q := &kmsg.DescribeQuorumResponseTopicPartition{LeaderID: id, LeaderEpoch: epoch}
		for _, v := range voters {
			q.CurrentVoters = append(q.CurrentVoters, replicaState{ReplicaID: v})
		}
		return &Response{quorum: q}
	}
	assert.False(t, leader(1, 1, 1, 2).leadsBeside(leader(2, 2, 1, 2)), "a successor")
	assert.True(t, leader(1, 1, 1, 2).leadsBeside(leader(2, 1, 1, 2)), "one epoch")
	assert.True(t, leader(1, 1, 1).leadsBeside(leader(2, 2, 1, 2, 3)))
	assert.True(t, leader(2, 2, 1, 2, 3).leadsBeside(leader(1, 1, 1)))
}

func TestLeaderWithTwoListeners(t *testing.T) {
	response := func(name, address string) *Response {
		quorum := &kmsg.DescribeQuorumResponseTopicPartition{LeaderID: 1}
		return &Response{quorum: quorum, voters: map[int32]string{1: address}, listenerNames: map[int32]string{1: name}}
	}
	assert.False(t, response("A", "c1:9093").isOtherLeader(response("B", "c1:9094")))
	assert.True(t, response("A", "c1:9093").isOtherLeader(response("A", "c2:9093")))
}

func TestTwoLoggedLeadersWithOneID(t *testing.T) {
	leads := func(from, to int) string {
		s := scene{}
		s.start(from, 1, "1")
		s.at(from, 1, "INFO [KafkaRaftServer nodeId=#] Kafka Server started")
		s.at(to, 1, "INFO [QuorumController id=#] The last line")
		return s.files()["1.log"]
	}
	for name, c := range map[string]struct{ first, second, want, property string }{
		"both run":                    {leads(0, 100), leads(30, 100), "voters-differ [1]", "leader"},
		"the first may have ended":    {leads(0, 20), leads(30, 100), "unknown", "leader"},
		"one has restarted":           {leads(0, 100), leads(30, 40) + strings.ReplaceAll(leads(50, 100), "epoch=1", "epoch=3"), "voters-differ [1]", "leader"},
		"one log twice":               {leads(0, 100), leads(0, 100), "healthy", ""},
		"one log, in two time zones":  {leads(0, 100), strings.ReplaceAll(leads(0, 100), " 03:", " 04:"), "healthy", ""},
		"a restart, in a later epoch": {leads(0, 20), strings.ReplaceAll(leads(30, 100), "epoch=1", "epoch=2"), "healthy", ""},
	} {
		t.Run(name, func(t *testing.T) {
			expect(t, examine(t, map[string]string{"a.log": c.first, "b.log": c.second}), c.want, c.property)
		})
	}
}

// Two copies of one node do not show that it was emptied.
func TestTwoCopiesOfOneNode(t *testing.T) {
	for says, start := range map[string]int64{"both were still written": 1003, "either two nodes have the id 1": 900_000} {
		d := disks{}
		for _, dir := range []int{1, 2} {
			d[fmt.Sprintf("d%d/meta.properties", dir)] = fmt.Sprintf("version=1\nnode.id=1\ncluster.id=a\ndirectory.id=%s\n", diskOf(dir))
		}
		d.setLog(1000, history(4), 1)
		d.setLog(start, history(4)[:2], 2)
		r := examine(t, d)
		expect(t, r, "other-history [1]", "copies")
		_, text := outcome(t, r)
		assert.Contains(t, r.Summary, says)
		assert.NotContains(t, text, "emptied or restored")
		assert.NotContains(t, text, "kraftd recover")
	}
}

func TestStrayPartitionShowsNoLoss(t *testing.T) {
	d := newDisks(newScene("1, 2, 3"))
	d.addPartition(4, "t-0", records.UUID{0: 8})
	r := examine(t, d)
	expect(t, r, "stray-partition [4]", "disks")
	_, text := outcome(t, r)
	assert.NotContains(t, text, "lost metadata")
	assert.NotContains(t, text, "recover")
}
