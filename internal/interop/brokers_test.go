//go:build interop

package interop

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestBrokers runs three Kafka brokers on a quorum of three kraftd nodes. A producer and a consumer group keep
// working and lose no messages while a broker and the active controller are killed.
func TestBrokers(t *testing.T) {
	const name = "interop-brokers"
	all := cluster(t, 6)
	controllers, brokers := all[:3], all[3:]
	for _, m := range controllers {
		m.voters = votersOf(controllers)
		m.settings = map[string]string{"broker.session.timeout.ms": "6000", between: "20000"}
		m.formatKraftd(t, name)
		m.startKraftd(t)
	}
	startBrokers(t, name, brokers, controllers)
	l := newLoad(t, brokers, "1")
	l.write("all are there", l.inSync(3))
	brokers[0].process.Kill()
	leader, before := awaitLeader(t, controllers)
	l.write("a broker was killed", l.inSync(2))
	leader.process.Kill()
	l.write("the controller was killed", l.inSync(2))
	next, after := awaitLeader(t, controllers)
	require.Greater(t, after.epoch, before.epoch)
	if testlevel.AtLeast(testlevel.Release) {
		leader.startKraftd(t)
		brokers[0].startBusy(t)
		l.write("the broker is back", l.inSync(3))
		// Two sessions expire within half a second. The changes for one broker must not undo the changes for the
		// other.
		brokers[0].process.Kill()
		brokers[1].process.Kill()
		l.write("two brokers were killed", l.inSync(1))
	}
	l.allRead()
	for _, m := range all {
		m.process.Kill()
	}
	validateMetadataLog(t, next)
}
