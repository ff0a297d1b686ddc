package differential

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestRaceWithFailovers compares three kraftd with the recorded result of Kafka. While the clients' decisions are in
// flight, the active controller is first paused until it is deposed, and later killed.
func TestRaceWithFailovers(t *testing.T) {
	kafka, err := os.ReadFile("testdata/race.txt")
	require.NoError(t, err)
	addrs := []string{loopback.Addr(t), loopback.Addr(t), loopback.Addr(t)}
	settings := RaceProfile.Settings()
	settings["controller.quorum.election.timeout.ms"], settings["controller.quorum.fetch.timeout.ms"] = "300", "600"
	settings["controller.quorum.append.linger.ms"] = "3" // decisions accumulate behind each commit
	var dirs []string
	var processes []*os.Process
	for i := range addrs {
		dir, process := start(t, i+1, addrs, RaceProfile, settings)
		dirs, processes = append(dirs, dir), append(processes, process)
	}
	active := func(except int) int {
		for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); time.Sleep(5 * time.Millisecond) {
			for i, addr := range addrs {
				if i == except {
					continue
				}
				s := Side{addr: addr}
				resp, err := s.exchange(call{q: &kmsg.UnregisterBrokerRequest{BrokerID: 1000}})
				if s.hangUp(); err == nil && errorCodes(resp)[0] == kerr.BrokerIDNotRegistered.Code {
					return i
				}
			}
		}
		t.Error("no controller became active")
		return 0
	}
	leader := active(-1)
	registered, err := Open(RaceProfile, addrs[leader], dirs[leader], false) // waits for node 1, which may be killed
	require.NoError(t, err)
	registered.Close()
	race := &Race{Addrs: addrs, Round: func(n int) {
		switch n {
		case 1:
			paused := processes[leader]
			paused.Signal(syscall.SIGSTOP)
			leader = active(leader)
			paused.Signal(syscall.SIGCONT)
		case 4:
			processes[leader].Kill()
		}
	}}
	require.NoError(t, race.Run())
	leader = active(-1)
	side, err := Open(RaceProfile, addrs[leader], dirs[leader], false)
	require.NoError(t, err)
	defer side.Close()
	require.Equal(t, strings.Split(strings.TrimSuffix(string(kafka), "\n"), "\n"), race.Result(side))
	t.Logf("%d requests had an attempt with an unknown outcome", race.Unknown())
}
