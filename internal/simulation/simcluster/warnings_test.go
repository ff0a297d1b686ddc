package simcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

func TestAnImpairmentExplainsUntilItEnds(t *testing.T) {
	const impaired = `level=WARN msg="the node is impaired" node=1 cause=disk-full why="no space"` + "\n"
	c, p := &Cluster{warnings: map[*simhost.Process][]warning{}}, new(simhost.Process)
	c.noteWarning(p, []byte(`level=WARN msg="cannot connect"`))
	c.noteWarning(p, []byte(impaired))
	c.warnings[p][0].at, c.warnings[p][1].at = 0, 0
	const later = time.Second
	c.noteWarning(p, []byte(`level=INFO msg="the node has recovered" node=1 cause=slow-disk`))
	require.Equal(t, impaired, c.warningsSince(p, later))
	c.noteWarning(p, []byte(`level=INFO msg="the node has recovered" node=1 cause=disk-full`+"\n"))
	require.Empty(t, c.warningsSince(p, later))
}
