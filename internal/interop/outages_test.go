//go:build interop

package interop

// This file measures the outages of real quorums of kraftd and of Kafka when their leader fails.

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

var (
	outageQuorums = flag.String("outages.quorums", "kraftd+kraftd+kraftd,kafka+kafka+kafka,kraftd+kraftd+kafka",
		"the quorums of TestOutages; a voter is kraftd, kafka, or the path of another kraftd")
	outageFaults = flag.String("outages.faults", "kill,stop,freeze", "the faults of TestOutages")
	outageRounds = flag.Int("outages.n", 3, "how often TestOutages gives each quorum each fault")
)

var faultSignals = map[string]syscall.Signal{"kill": syscall.SIGKILL, "stop": syscall.SIGTERM, "freeze": syscall.SIGSTOP}

// TestOutages measures the longest time without a commit when the active controller is killed, stopped or frozen. The
// quorums have the default timeouts, and take turns. Each must recover, and the recordings of its kraftd must be accepted.
func TestOutages(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "outages.quorums", "outages.faults", "outages.n")
	faults := strings.Split(*outageFaults, ",")
	for _, fault := range faults {
		require.Contains(t, faultSignals, fault, "-outages.faults")
	}
	var quorums []*failingQuorum
	for voters := range strings.SplitSeq(*outageQuorums, ",") {
		quorums = append(quorums, startFailingQuorum(t, voters))
	}
	for _, q := range quorums { // no JVM may still be starting during another quorum's turn
		q.settle(t)
	}
	outages := map[string][]int64{}
	for _, fault := range faults { // if faults alternated as leaders do, each would meet only one kind of leader
		for range *outageRounds {
			for _, i := range rand.Perm(len(quorums)) {
				q := quorums[i]
				leader, outage := q.failOver(t, fault)
				row := fmt.Sprintf("| %s | %s | %s |", fault, q.name, q.programs[leader])
				outages[row] = append(outages[row], outage.Milliseconds())
			}
		}
	}
	table := "| fault | voters | leader | runs | median ms | least | most |\n|---|---|---|--:|--:|--:|--:|\n"
	for _, row := range slices.Sorted(maps.Keys(outages)) {
		ms := slices.Sorted(slices.Values(outages[row]))
		n := len(ms)
		table += fmt.Sprintf("%s %d | %d | %d | %d |\n", row, n, (ms[(n-1)/2]+ms[n/2])/2, ms[0], ms[n-1])
	}
	t.Log("\n" + table)
	for _, q := range quorums {
		q.validate(t)
	}
}

// TestFailoversFenceNoBroker kills, stops and freezes the active controller in turn, under Kafka's brokers with their
// default timeouts.
func TestFailoversFenceNoBroker(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes three minutes
	const failovers = 20
	// A new leader restarts the sessions. Some leaders must outlast one, or they could not fence a broker.
	const longerThanSession = 15 * time.Second
	q := startFailingQuorum(t, "kraftd+kraftd+kraftd")
	brokers := cluster(t, 5)[3:]
	for _, m := range brokers {
		m.settings["broker.heartbeat.interval.ms"] = "2000"
	}
	startBrokers(t, outageCluster, brokers, q.members)
	l := newLoad(t, brokers, "2")
	l.write("all are there", l.inSync(2))
	stopWriting := l.keepWriting()
	faults := slices.Sorted(maps.Keys(faultSignals))
	for i := 1; i <= failovers; i++ {
		q.failOver(t, faults[i%len(faults)])
		if i%4 == 0 {
			time.Sleep(longerThanSession)
		}
	}
	stopWriting()
	l.write("all are still there", l.inSync(2))
	l.allRead()
	require.False(t, q.hasFenced(), "a broker was fenced")

	brokers[0].process.Kill()
	eventually(t, "a dead broker is fenced", q.hasFenced)
	q.validate(t)
}

const outageCluster = "interop-outages"

// failingQuorum is a static quorum that loses its leader repeatedly. Its kraftd record their steps.
type failingQuorum struct {
	name      string
	members   []*member
	programs  map[*member]string // as in -outages.quorums
	processes []*launch.Process  // including those that have ended
	traces    string
}

func startFailingQuorum(t *testing.T, voters string) *failingQuorum {
	programs := strings.Split(voters, "+")
	q := &failingQuorum{name: voters, members: cluster(t, len(programs)), programs: map[*member]string{}, traces: t.TempDir()}
	key := writeFile(t, t.TempDir(), "trace.key", strings.Repeat("0123456789abcdef", 4))
	for i, m := range q.members {
		q.programs[m] = programs[i]
		m.settings["quorate.trace.file"] = filepath.Join(q.traces, fmt.Sprintf("node-%d.events", m.id))
		m.settings["quorate.trace.key.file"] = key
		m.formatKraftd(t, outageCluster)
		q.start(t, m)
	}
	return q
}

func (q *failingQuorum) start(t *testing.T, m *member) {
	switch program := q.programs[m]; program {
	case "kafka":
		m.startBusy(t)
	case "kraftd":
		m.startKraftd(t)
	default:
		m.startProgram(t, program)
	}
	q.processes = append(q.processes, m.process)
}

// settle waits until all voters have started and caught up.
func (q *failingQuorum) settle(t *testing.T) (s status) {
	for _, m := range q.members {
		m.awaitRegistered(t)
	}
	eventually(t, "all voters have caught up", func() (ok bool) {
		s, ok = describe(q.members)
		return ok && slices.Min(slices.Collect(maps.Values(s.ends))) >= s.highWatermark
	})
	return s
}

// failOver gives the leader a fault, measures the outage, and brings the node back.
func (q *failingQuorum) failOver(t *testing.T, fault string) (leader *member, outage time.Duration) {
	before := q.settle(t)
	leader, outage = q.measure(t, faultSignals[fault])
	if fault == "freeze" {
		require.NoError(t, leader.process.Process.Signal(syscall.SIGCONT))
	} else {
		require.NoError(t, leader.process.WaitWithin(waitTimeout))
		q.start(t, leader)
	}
	after := q.settle(t)
	t.Logf("%s: %s of node %d in epoch %d: no commit for %d ms; node %d leads epoch %d",
		q.name, fault, leader.id, before.epoch, outage.Milliseconds(), after.leader, after.epoch)
	return leader, outage
}

// commit is a change that a controller has acknowledged.
type commit struct {
	by *member
	at time.Time
}

// measure signals the leader while a client writes at each voter, and returns the longest time without a commit.
func (q *failingQuorum) measure(t *testing.T, fault syscall.Signal) (leader *member, longest time.Duration) {
	const steady = 500 * time.Millisecond // of writes before the fault, and after the new leader's first
	var writers sync.WaitGroup
	defer writers.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	commits := make(chan commit)
	for _, m := range q.members {
		writers.Go(func() { m.keepChanging(ctx, commits) })
	}
	var last commit
	await := func(what string, done func() bool) {
		for !done() {
			select {
			case c := <-commits:
				longest = max(longest, c.at.Sub(last.at))
				last = c
			case <-ctx.Done():
				t.Fatalf("%s: not within %v: %s", q.name, waitTimeout, what)
			}
		}
	}
	due := time.Now().Add(steady + rand.N(steady))
	await("the leader commits", func() bool { return last.at.After(due) })
	leader, longest = last.by, 0
	require.NoError(t, leader.process.Process.Signal(fault))
	await("a new leader commits", func() bool { return last.by != leader })
	due = last.at.Add(steady)
	await("the commits continue", func() bool { return last.at.After(due) })
	return leader, longest
}

// keepChanging requests changes of a configuration until the connection or the context ends. Only a leader commits them.
func (m *member) keepChanging(ctx context.Context, commits chan<- commit) {
	const pause = 5 * time.Millisecond
	conn, err := client.Dialer{ClientID: "interop"}.DialContext(ctx, m.addr)
	if err != nil {
		return
	}
	defer conn.Close()
	for ; ; time.Sleep(pause) {
		newValue := fmt.Sprint(time.Now().UnixMilli()) // an unchanged one might need no record
		response, err := conn.Ask(setConfigRequest("log.cleaner.backoff.ms", newValue))
		if err != nil {
			return
		}
		if response.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode != 0 {
			continue
		}
		select {
		case commits <- commit{m, time.Now()}:
		case <-ctx.Done():
		}
	}
}

// hasFenced reports whether any kraftd has logged that it fences a broker.
func (q *failingQuorum) hasFenced() bool {
	return slices.ContainsFunc(q.processes, func(p *launch.Process) bool { return strings.Contains(p.Output(), "fencing a broker") })
}

// validate ends the quorum, and checks its recordings if it has a kraftd.
func (q *failingQuorum) validate(t *testing.T) {
	isRecorded := false
	var args []string
	for _, m := range q.members {
		if m.java {
			m.process.Kill()
			args = append(args, "-without", fmt.Sprint(m.id)) // Kafka writes no recording
		} else {
			stop(t, m.process)
			isRecorded = true
		}
	}
	if !isRecorded {
		return
	}
	t.Run("recording", func(t *testing.T) {
		keepRecording(t, q.traces)
		check := startTraceCheck(t, append(args, q.traces)...)
		assert.NoError(t, check.Wait())
		t.Logf("%s:\n%s", q.name, check.Output())
	})
}
