//go:build interop

package interop

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestMoveControllers replaces the Kafka controllers of a running cluster with kraftd one at a time, and then back,
// reusing each data directory. Clients write and read throughout.
func TestMoveControllers(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes two minutes; TestMixedQuorum and TestBrokers cover parts of it
	const name = "interop-move"
	all := cluster(t, 5)
	controllers, brokers := all[:3], all[3:]
	for _, m := range controllers {
		m.voters = votersOf(controllers)
		m.formatKafka(t, name)
		m.startBusy(t)
	}
	startBrokers(t, name, brokers, controllers)
	l := newLoad(t, brokers, "1")
	l.write("Kafka's controllers", l.inSync(2))
	caughtUp := func() bool {
		s, ok := describe(controllers)
		for _, end := range s.ends {
			ok = ok && end >= s.highWatermark
		}
		return ok && len(s.ends) == len(controllers) && l.inSync(2)()
	}
	for _, begin := range []func(*member){func(m *member) { m.startKraftd(t) }, func(m *member) { m.startBusy(t) }} {
		for _, m := range controllers {
			was := m.kind()
			stop(t, m.process)
			begin(m)
			l.write(fmt.Sprintf("controller %d, which was %s, is %s", m.id, was, m.kind()), caughtUp)
		}
		_, s := awaitLeader(t, controllers)
		t.Logf("all controllers are %s; %d leads epoch %d", controllers[0].kind(), s.leader, s.epoch)
		brokers[0].process.Kill() // the controllers must detect the dead broker
		l.write("a broker was killed", l.inSync(1))
		brokers[0].startBusy(t)
		l.write("it is back", l.inSync(2))
	}
	l.allRead()
	for _, m := range all {
		m.process.Kill()
	}
	validateMetadataLog(t, controllers[0])
}
