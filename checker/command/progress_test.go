package command

import (
	"bytes"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
)

// A log is not flooded by a long simulation.
func TestSimulateReportsSeldomOffTerminal(t *testing.T) {
	cmd := new(cobra.Command)
	cmd.SetErr(new(bytes.Buffer))
	f := simulateFlags{variant: runFlags{program: new(Program)}}
	f.variant.output.Register(cmd)
	f.opt.Depth = 1
	require.NoError(t, f.options(cmd))
	require.Equal(t, time.Minute, f.opt.ProgressEvery)
}
