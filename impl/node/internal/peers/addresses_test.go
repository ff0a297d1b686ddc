package peers

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/wire"
)

func TestCandidates(t *testing.T) {
	var b AddressBook
	failAll := func(n int) (tried []string) {
		for range n {
			tried = append(tried, b.Addr(1))
			b.failed(1, b.Addr(1), 0)
		}
		return tried
	}
	b.SetVoters(map[core.ReplicaID]string{1: "voter:1"}, false)
	b.AddBootstrap(1, "server:1")
	for _, host := range []string{"forgotten", "announced", "voter"} {
		b.Announce(1, wire.Endpoint{Host: host, Port: 1})
	}
	require.Equal(t, []string{"voter:1", "voter:1"}, failAll(2), "a static voter has one address")

	b.SetVoters(map[core.ReplicaID]string{1: "voter:1"}, true)
	require.Equal(t, []string{"voter:1", "announced:1", "server:1", "voter:1"}, failAll(4),
		"a dynamic voter's addresses are tried in turn, except older announcements")
	require.Equal(t, "voter:1", b.Likeliest(1), "failures alone make no other address likelier")
	b.served(1, "announced:1")
	b.failed(1, "voter:1", 0)
	b.failed(1, "announced:1", time.Hour)
	b.SetVoters(map[core.ReplicaID]string{1: "voter:1", 2: "other:1"}, true)
	require.Equal(t, "announced:1", b.Likeliest(1), "an address that has served outlasts a brief failure, and a change of other voters")

	b.SetVoters(map[core.ReplicaID]string{1: "moved:1"}, true)
	require.Equal(t, "other:1", b.Addr(2), "a removed voter may lead")
	for id := range core.ReplicaID(3 * maxReplicas) {
		b.Announce(id, wire.Endpoint{Host: "invented", Port: 1})
	}
	require.LessOrEqual(t, len(b.replicas), maxReplicas, "announcements cannot fill the memory")
	require.Equal(t, "moved:1", b.Addr(1), "announcements displace no voter's address")
}

// An entry without a candidate would make the next change of the voters panic.
func TestFirstAnnouncementIsEmpty(t *testing.T) {
	var b AddressBook
	b.Announce(1, wire.Endpoint{})
	require.NotPanics(t, func() { b.SetVoters(map[core.ReplicaID]string{1: "voter:1"}, true) })
	require.Equal(t, "voter:1", b.Addr(1))
}
