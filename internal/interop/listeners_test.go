//go:build interop

package interop

import (
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestMixedQuorumMovesToTLS follows KIP-853: all voters add a listener, then put it first, and then remove the old one.
// In between, a kraftd that still prefers the old listener is elected beside a Kafka voter that prefers the new one.
func TestMixedQuorumMovesToTLS(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it starts four JVMs in a row
	q := startMovingQuorum(t)
	for _, m := range q.members {
		q.restart(m, "CONTROLLER", "SECURE")
	}
	q.awaitEndpoints(3, 3)

	q.restart(q.java, "SECURE", "CONTROLLER")
	leader, _ := awaitLeader(t, q.members)
	for isElected := false; !isElected; isElected = !leader.java {
		stop(t, leader.process)
		former := leader
		leader, _ = awaitLeader(t, q.members)
		q.start(former)
	}
	q.awaitCommitByAll()

	for _, m := range q.members[:2] {
		q.restart(m, "SECURE", "CONTROLLER")
	}
	for _, m := range q.members {
		q.restart(m, "SECURE")
	}
	q.awaitEndpoints(0, 3)
	q.awaitCommitByAll()
}

// movingQuorum is a dynamic quorum of two kraftd and one Kafka controller.
type movingQuorum struct {
	t       *testing.T
	members []*member
	java    *member
	addrs   map[string][]string // by listener, in the order of the members
	client  string              // a file with a client's TLS settings
}

func startMovingQuorum(t *testing.T) *movingQuorum {
	keys, client := controllerTLS(t)
	keys["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,SECURE:SSL"
	members := dynamicMembers(t, 3)
	q := &movingQuorum{t: t, members: members, java: members[2], addrs: map[string][]string{}, client: client}
	var voters []string
	for _, m := range members {
		maps.Copy(m.settings, keys)
		q.addrs["CONTROLLER"] = append(q.addrs["CONTROLLER"], m.addr)
		q.addrs["SECURE"] = append(q.addrs["SECURE"], loopback.Addr(t))
		voters = append(voters, fmt.Sprintf("%d@%s:%v", m.id, m.addr, metaprops.NewDirectoryID()))
	}
	for _, m := range members {
		kraftdRun(t, "format", "-c", m.config(t), "-t", "interop-listeners", "-initial-controllers", strings.Join(voters, ","))
		q.start(m)
	}
	return q
}

func (q *movingQuorum) start(m *member) {
	if m == q.java {
		m.startKafka(q.t)
	} else {
		m.startKraftd(q.t)
	}
}

func (q *movingQuorum) restart(m *member, names ...string) {
	require.True(q.t, m.process.Running(), "node %d has exited", m.id)
	stop(q.t, m.process)
	var listeners []string
	for _, name := range names {
		listeners = append(listeners, name+"://"+q.addrs[name][m.id-1])
	}
	m.settings["controller.listener.names"] = strings.Join(names, ",")
	m.settings["listeners"] = strings.Join(listeners, ",")
	m.settings["advertised.listeners"] = m.settings["listeners"]
	m.settings["controller.quorum.bootstrap.servers"] = strings.Join(q.addrs[names[0]], ",")
	q.start(m)
	m.awaitRegistered(q.t)
}

// describe asks over TLS, and returns "" while no leader answers.
func (q *movingQuorum) describe(what string) string {
	bootstrap := strings.Join(q.addrs["SECURE"], ",")
	out, _ := exec.Command(kraftd, "quorum", "describe", what, "-bootstrap-controller", bootstrap, "-command-config", q.client).Output()
	return string(out)
}

func (q *movingQuorum) awaitEndpoints(plain, secure int) {
	eventually(q.t, fmt.Sprintf("the voters have %d old and %d new endpoints", plain, secure), func() bool {
		status := q.describe("-status")
		return strings.Count(status, "CONTROLLER://") == plain && strings.Count(status, "SECURE://") == secure
	})
}

// awaitCommitByAll waits until each voter has a record that none had at first. An idle leader writes twice a second.
func (q *movingQuorum) awaitCommitByAll() {
	logEnd := regexp.MustCompile(`(?m)^\d\s+\S+\s+(\d+)\s.*(Leader|Follower)`)
	before := 0
	eventually(q.t, "all voters replicate", func() bool {
		ahead := 0
		for _, row := range logEnd.FindAllStringSubmatch(q.describe("-replication"), -1) {
			end, _ := strconv.Atoi(row[1])
			if before == 0 { // the first row is the leader's
				before = end
			}
			if end > before {
				ahead++
			}
		}
		return ahead == len(q.members)
	})
}
