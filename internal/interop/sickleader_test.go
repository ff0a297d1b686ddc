//go:build interop

package interop

// This file checks that no broker of Kafka is fenced while the active controller has a lasting fault.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	program "github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// The faults of docs/repair.md.
const (
	healthy int32 = iota
	fullDisk
	hungDisk
	slowDisk
	noDescriptors
	failedFlush
	damagedFile
)

// faultLogs has what the leader logs for each fault.
var faultLogs = map[int32]string{
	fullDisk: "cause=disk-full", hungDisk: "the disk hangs", slowDisk: "the disk is slow", noDescriptors: "cause=out-of-descriptors",
	failedFlush: "input/output error", damagedFile: "cause=damaged-file",
}

// TestSickLeaderFencesNoBroker gives the active controller each fault in turn, for longer than a failover and a session, under
// Kafka's brokers with their default timeouts. The controllers run in this process, so that their system calls can fail.
func TestSickLeaderFencesNoBroker(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes three minutes; the simulation covers it with scripted brokers
	const lasts, threeFetchTimeouts = 16 * time.Second, 6 * time.Second
	controllers, l, decisions := startSickCluster(t, 2*time.Second)
	for fault := fullDisk; fault <= damagedFile; fault++ {
		l.write("all are there", l.inSync(2))
		leader := awaitHealthyLeader(t, controllers)
		conn, err := client.Dialer{}.Dial(leader.addr, time.Now().Add(waitTimeout))
		require.NoError(t, err)
		leader.fault.Store(fault)
		if fault == damagedFile {
			leader.damage(t)
		}
		var direct, forwarded time.Duration
		var asking sync.WaitGroup
		asking.Go(func() { direct = slowest(lasts, func() { conn.Ask(kmsg.NewPtrListPartitionReassignmentsRequest()) }) })
		forwarded = slowest(lasts, func() {
			retention := []kadm.AlterConfig{{Name: "retention.ms", Value: new(fmt.Sprint(time.Now().UnixMilli()))}}
			altered, err := l.admin.AlterTopicConfigs(l.ctx, retention, "orders")
			if assert.NoError(t, err) {
				assert.NoError(t, altered[0].Err)
			}
		})
		leader.fault.Store(healthy)
		asking.Wait()
		conn.Close()
		t.Logf("%q on node %d: it answered within %v, and a broker within %v", faultLogs[fault], leader.id, direct, forwarded)
		assert.Less(t, max(direct, forwarded), threeFetchTimeouts)
		assert.Contains(t, leader.log.String(), faultLogs[fault])
		require.NotContains(t, decisions.String(), "fencing a broker")
		if fault == failedFlush {
			<-leader.ended
			leader.start(t)
		}
	}
	l.allRead()
}

// startSickCluster starts three controllers and two brokers. The buffer gets the controllers' decisions.
func startSickCluster(t *testing.T, fetchTimeout time.Duration) ([]*sickNode, *load, *launch.Buffer) {
	const name = "interop-sick-leader"
	decisions, former := new(launch.Buffer), slog.Default()
	t.Cleanup(func() { slog.SetDefault(former) })
	slog.SetDefault(slog.New(slog.NewTextHandler(decisions, nil)))
	all := cluster(t, 5)
	var controllers []*sickNode
	for _, m := range all {
		m.settings["controller.quorum.fetch.timeout.ms"] = fmt.Sprint(fetchTimeout.Milliseconds())
	}
	for _, m := range all[:3] {
		m.voters, m.settings["quorate.check.interval.ms"] = votersOf(all[:3]), "500"
		m.formatKraftd(t, name)
		controllers = append(controllers, &sickNode{member: m})
		controllers[m.id-1].start(t)
	}
	for _, m := range all[3:] {
		m.settings["broker.heartbeat.interval.ms"] = "2000"
	}
	startBrokers(t, name, all[3:], all[:3])
	return controllers, newLoad(t, all[3:], "1"), decisions
}

// requireNoFencing produces while a fault lasts, and until the controllers have recovered from it.
func requireNoFencing(l *load, controllers []*sickNode, decisions *launch.Buffer, lasts time.Duration, logs string, fault func(leader *sickNode)) {
	l.write("all are there", l.inSync(2))
	leader, stopWriting := awaitHealthyLeader(l.T, controllers), l.keepWriting()
	logged := len(leader.log.String())
	fault(leader)
	time.Sleep(lasts)
	for _, n := range controllers {
		n.fault.Store(healthy)
	}
	awaitHealthyLeader(l.T, controllers)
	stopWriting()
	require.Contains(l, leader.log.String()[logged:], logs)
	require.NotContains(l, decisions.String(), "fencing a broker")
	l.allRead()
}

func TestCombinedFaultsFenceNoBroker(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes two minutes
	const lasts = 22 * time.Second
	controllers, l, decisions := startSickCluster(t, 2*time.Second)
	requireNoFencing(l, controllers, decisions, lasts, faultLogs[slowDisk], func(*sickNode) {
		for _, n := range controllers {
			n.fault.Store(slowDisk)
		}
	})
	requireNoFencing(l, controllers, decisions, lasts, faultLogs[damagedFile], func(leader *sickNode) {
		leader.fault.Store(slowDisk)
		leader.damage(t)
	})
	requireNoFencing(l, controllers, decisions, lasts, faultLogs[fullDisk], func(leader *sickNode) {
		leader.fault.Store(failedFlush) // which ends it without a hand-over
		<-leader.ended
		leader.fault.Store(fullDisk)
		leader.start(t)
	})
}

func TestLongFetchTimeoutFencesNoBroker(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes two minutes
	const fetchTimeout = 20 * time.Second
	controllers, l, decisions := startSickCluster(t, fetchTimeout)
	requireNoFencing(l, controllers, decisions, 7*fetchTimeout/2, faultLogs[hungDisk], func(leader *sickNode) { leader.fault.Store(hungDisk) })
}

// slowest repeats a request for some time, and returns its longest duration.
func slowest(lasts time.Duration, request func()) (longest time.Duration) {
	for end := time.Now().Add(lasts); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		began := time.Now()
		request()
		longest = max(longest, time.Since(began).Round(time.Millisecond))
	}
	return longest
}

// awaitHealthyLeader waits for a leader that all voters have caught up with.
func awaitHealthyLeader(t *testing.T, controllers []*sickNode) (leader *sickNode) {
	eventually(t, "all controllers are healthy", func() bool {
		for _, leader = range controllers {
			q := wire.DescribeQuorumRequest()
			q.SetVersion(2)
			response, err := ask(leader.addr, q)
			if err != nil || wire.FirstError(response) != 0 {
				continue
			}
			p := response.(*kmsg.DescribeQuorumResponse).Topics[0].Partitions[0]
			return !slices.ContainsFunc(p.CurrentVoters, func(v kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
				return v.LogEndOffset < p.HighWatermark
			})
		}
		return false
	})
	return leader
}

// sickNode is a kraftd in this process, whose files and sockets have a fault while the test says so.
type sickNode struct {
	*member
	fault atomic.Int32
	log   launch.Buffer
	ended chan struct{}
}

func (n *sickNode) start(t *testing.T) {
	h, ended := *host.OS, make(chan struct{})
	h.FS = sickDisk{h.FS, n}
	h.Listen = func(addr string) (host.Listener, error) {
		l, err := host.OS.Listen(addr)
		return sickListener{l, n}, err
	}
	h.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		if n.fault.Load() == noDescriptors {
			return nil, syscall.EMFILE
		}
		return host.OS.Dial(ctx, network, addr)
	}
	h.Notify = func(to chan<- os.Signal, signals ...os.Signal) func() {
		if slices.Contains(signals, os.Interrupt) {
			context.AfterFunc(t.Context(), func() { to <- os.Interrupt })
		}
		return func() {}
	}
	cmd, file := program.StartCommand(), n.config(t)
	cmd.SetContext(host.NewContext(context.Background(), &h))
	n.ended = ended
	go func() {
		defer close(ended)
		cmdline.Run(cmd, []string{"--config", file}, io.Discard, &n.log)
	}()
	t.Cleanup(func() {
		n.fault.Store(healthy)
		if <-ended; t.Failed() {
			t.Logf("node %d:\n%s", n.id, lastLines(n.log.String(), 40))
		}
	})
}

func (n *sickNode) damage(t *testing.T) {
	segment, err := os.OpenFile(filepath.Join(n.dir, metadataLogDir, "00000000000000000000.log"), os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = segment.WriteAt(make([]byte, 100), 2000)
	require.NoError(t, errors.Join(err, segment.Close()))
}

// sickListener is a listener that has the faults of its node.
type sickListener struct {
	host.Listener
	n *sickNode
}

func (l sickListener) Accept() (net.Conn, error) {
	if l.n.fault.Load() != noDescriptors {
		return l.Listener.Accept()
	}
	// Like the real listener, it closes a connection that it cannot accept.
	l.SetDeadline(time.Now().Add(time.Millisecond))
	defer l.SetDeadline(time.Time{})
	if conn, err := l.Listener.Accept(); err == nil {
		conn.Close()
	}
	return nil, syscall.EMFILE
}

// sickDisk is a file system that has the faults of its node.
type sickDisk struct {
	fs.FS
	n *sickNode
}

func (d sickDisk) open(name string, open func(string) (fs.File, error)) (fs.File, error) {
	if d.n.fault.Load() == noDescriptors {
		return nil, &os.PathError{Op: "open", Path: name, Err: syscall.EMFILE}
	}
	f, err := open(name)
	if err != nil {
		return nil, err
	}
	return sickFile{f, d.n, strings.HasSuffix(name, ".log")}, nil
}

func (d sickDisk) Create(name string) (fs.File, error) { return d.open(name, d.FS.Create) }

func (d sickDisk) Open(name string) (fs.File, error) { return d.open(name, d.FS.Open) }

// sickFile is an open file of a sickDisk.
type sickFile struct {
	fs.File
	n         *sickNode
	isSegment bool
}

func (f sickFile) WriteAt(p []byte, at int64) (int, error) {
	for f.n.fault.Load() == hungDisk {
		time.Sleep(10 * time.Millisecond)
	}
	if f.n.fault.Load() == fullDisk {
		return 0, syscall.ENOSPC
	}
	return f.File.WriteAt(p, at)
}

func (f sickFile) Sync() error {
	switch fault := f.n.fault.Load(); {
	case fault == slowDisk:
		time.Sleep(700 * time.Millisecond)
	case fault == failedFlush && f.isSegment:
		return syscall.EIO
	}
	return f.File.Sync()
}
