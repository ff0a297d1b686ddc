package supervisor_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestUnusableMetricsPortChangesNoFile(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		m := alone(t, w, startKraftd)
		m.process.Kill()
		remove(t, m, dataDir+"/incarnation") // a repair would restore it
		before := tree(t, m.computer.Disk(), dataDir)
		_, err := m.computer.Start().Host.Listen(httpPort)
		require.NoError(t, err)
		for _, addr := range []string{httpPort, adminPort, m.name + quorumPort} {
			m.settings = []string{"quorate.metrics.listener=" + addr}
			assert.Contains(t, restart(t, m, time.Second), "address already in use", addr)
			assert.Equal(t, before, tree(t, m.computer.Disk(), dataDir), addr)
		}
	})
}
