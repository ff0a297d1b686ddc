package supervisor_test

import "testing"

// Such a voter leaves its entry as it is, so readiness must not wait for the second listener to appear there.
func TestVoterWithOnlyWildcardListenersIsReady(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		m := w.members[0]
		m.settings = []string{"controller.listener.names=C", "listeners=C://" + m.name + quorumPort}
		alone(t, w, startKraftd)
		m.process.Kill()
		m.settings = []string{"listeners=C://0.0.0.0" + quorumPort + ",A://0.0.0.0" + adminPort}
		startBriefly(t, startKraftd, m)
		assertVote(t, w, m)
	})
}
