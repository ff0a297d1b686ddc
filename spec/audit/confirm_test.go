package audit

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
)

// gonum's components confirm a verdict of either kind, and object to its opposite.
func TestConfirm(t *testing.T) {
	m := replication()
	l, ok := module.Named(m.Lives, func(l *module.Live) bool { return l.Name == "live-parked" })
	require.True(t, ok)
	for mutation, opposite := range map[string]string{"": "violated", "high-watermark-not-told": "holds"} {
		r, err := m.RunLive(l, mutation, checker.Options{})
		require.NoError(t, err)
		require.Equal(t, mutation != "", len(r.Violations) > 0)
		confirmed, err := gate.Confirm(r)
		require.NoError(t, err)
		assert.Equal(t, len(r.Properties), confirmed)

		for i := range r.Properties {
			r.Properties[i].Verdict = opposite
		}
		_, err = gate.Confirm(r)
		assert.ErrorContains(t, err, "differs from that of gonum's components")
	}
}
